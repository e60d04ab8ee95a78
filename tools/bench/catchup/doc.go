// Package catchup measures the cost when members of a cluster catch up. It has the cases of `make
// bench-catchup`. Each runs real ballastd processes on loopback, with a new cluster, load and
// faults. RunTails, which is `make bench-tails`, uses the same rig to measure the slowest calls
// beside Redis.
//
// A case ends with a Report: rows of figures, some with a bar, and tables. All measurements
// are made outside the processes. Latency comes from callers through the client library, traffic
// from the connections' own counts (internal/faults), memory and disk traffic from /proc. A member
// that should be away is cut off: its connections stall in both directions while its process runs.
//
// Members, callers and everything else on the machine share its processors and its disk. So figures
// are comparable only within a run, and bars on latency are ratios within a run.
package catchup
