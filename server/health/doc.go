// Package health finds out whether members work. A member checks whether its own process hangs
// (pulse.go, liveness.go) and whether its disk can be written (disk_probe.go), and examines itself
// when an operator asks (examine.go). Package status reports the results.
//
// Members also check each other's fitness: whether work gets done, whatever the cause.
//
//	trial.go     each member times a dry run of a write, again and again
//	load.go      and says whether load explains that time
//	monitor.go   it asks every voter for these times, at the address that callers use
//	judge.go     it keeps a record of each voter
//	check.go     it complains about a voter that stays much slower than a majority
//	distance.go  or whose disk, link or process is slow, although distance hides that
//	stalls.go    or about one that stalls again and again, or cannot read its history
//	excuses.go   unless another leader would not help
//	verdict.go   a voter is unwell if a majority complains
//
// The transport drops the appends of an unwell leader, and an unwell candidate's requests for
// pre-votes. To raft that is a loss of messages, so a wrong verdict can cost an election but no
// data. server/leader/README.md has the rules.
package health
