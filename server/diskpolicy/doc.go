// Package diskpolicy decides what a running member keeps on its disk: what may still be written
// when room is short, how long the raft log and the journal are kept, and which of a leader's
// snapshots are installed. It also reads the disk for a backup.
package diskpolicy
