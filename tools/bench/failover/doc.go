// Package failover measures what callers notice when the leader changes: `make bench-failover`. It
// runs three real ballastd processes on loopback with default settings. Each change starts when the
// last one is over and the cluster is healthy again.
//
// A new write starts every few milliseconds through the client library, whatever happened to the
// earlier ones. So the time until writes are acknowledged again is known to that interval, and does
// not depend on a single waiting write.
//
//   - Killed: the leader's process gets SIGKILL, and is restarted after the same delay as in the
//     service unit. What counts is the time from the signal to the first answer to a write that
//     started after the process was gone. Answers that the dead leader had already sent do not
//     count.
//   - Handed over: leadership is transferred. The slowest write in the seconds around each transfer
//     is compared with the slowest in the same time before it.
//   - Other faults: the leader is slow, its disk stalls, links are reset or cut in one direction, or
//     its machine vanishes. What counts is the number of elections.
//
// No call may fail, and at the end every account must have what was acknowledged.
//
// SickLeader measures faults that never end, each on a new cluster, and beside etcd.
package failover
