// Package leader has the duties that a leader performs by itself, each in its own goroutine:
//
//	duties.go             commits a marker when its term begins, lets due items expire, and
//	                      records checkpoints
//	clock.go              stamps proposals with the median of the voters' clocks; clock_mend.go
//	                      moves log time forward for an operator
//	promotion.go          makes non-voters that keep up voters
//	handovers.go          decides when it should hand leadership over; preference.go is one reason
//	successor.go          chooses the next leader, and transfer.go hands leadership to that voter
//	disks.go              refuses writes if no majority has room
//	memory.go             keeps the state small enough for the smallest voter
//	snapshot_checker.go   finds out whether it can read its snapshot
//
// In digests.go, every member compares its state with the others' at each checkpoint, whether it
// leads or not. A member that the majority outvotes stops serving. server/integrity/README.md
// describes how it recovers.
package leader
