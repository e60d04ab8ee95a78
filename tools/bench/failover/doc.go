// Package failover measures what callers notice when members fail. It runs three real ballastd
// processes on loopback with default settings. Each fault starts when the last one is over and the
// cluster is healthy again.
//
// A new write starts every few milliseconds through the client library, whatever happened to the
// earlier ones. No call may fail, and at the end the accounts must have what was acknowledged.
//
//   - Command times each kind of caller after a member was killed, frozen or unplugged.
//   - Elections counts the elections after lesser faults and under full load.
//   - SickLeader measures faults that never end, each on a new cluster.
package failover
