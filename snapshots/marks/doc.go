// Package marks takes snapshots at the same log indexes on all members.
//
// The leader commits snapshot marks, depending on how much has changed (Cadence). When a member
// applies the mark at index M, it pins its state at exactly M, in constant time. Its Snapshotter
// then writes what has changed since the previous snapshot, while further batches are applied.
// Finally it asks raft for a snapshot, which only publishes what is already on disk.
//
//	leader    Cadence ── proposal "mark" ── raft log
//	                                          │ M
//	member    fsm: pin ─ Marks ─ Snapshotter: Prepare,
//	                                          │   Write (pages, journal fsync),
//	                                          │   Seal (pack fsync), Offer
//	                                          │
//	          raft.Snapshot: fsm.Snapshot returns the mark ─ Create ─ Persist ─
//	                                          │   Sink.Publish (manifest: the commit point)
//	                                          │
//	          raft notes its own index N >= M; the log store keeps everything from M on
//
// # Why the snapshot is written before raft is asked
//
// Raft records, as the snapshot's index, the index that it had applied when it asked. To make this
// the mark's index, the state machine would have to refuse whenever an entry follows the mark,
// which is nearly always the case. So the snapshot itself records M, and the log store keeps
// everything after M. Raft assumes N and never misses an entry.
//
// If no snapshot is prepared, fsm.Snapshot fails. After a success without a newer snapshot, raft
// would assume that it can remove entries that no snapshot covers. Raft's own snapshot timer is
// off.
//
// # When the next mark comes
//
// A member that is still writing skips the next mark, and then lacks the leader's newest snapshot.
// If every page changes from mark to mark, it has no pages for members that catch up, and the
// leader must send all of them. So each member reports, with its answers to appends, up to which
// mark it has finished. Finished means that the snapshot was published, given up or skipped, and
// that nothing is being written (fsm.Settled). A due mark waits until a majority of the voters has
// finished the previous one. It waits only for members that respond and whose log has that mark,
// and for at most a minute.
//
// The log grows during the wait, as it does while the leader itself is writing. A limit in bytes,
// such as twice SnapshotMaxLogBytes, would end the wait exactly when callers write much, and that
// is when every page changes. Keeping the last two snapshots would not help, because a member that
// skipped a mark has no snapshot of it at all. To offer an older snapshot that other members have
// too, the leader would have to keep it, and the log after it.
//
// A mark also comes, even if none is due, when a member reports that its newest snapshot is damaged
// on disk. Only a newer snapshot repairs that, and without load no mark would become due. There is
// one such mark for each damaged snapshot. If it does not come or does not help, the member takes a
// snapshot without a mark. That needs no majority, and its memory may have the only good copy.
//
// A member asks for a mark in the same way if it must write all pages anew, to get rid of erased
// values (TakeWhole). Whether pages are reused is a matter of the member's own packs, so its
// snapshot still equals those of the others.
//
// # What ends a mark
//
// A member skips a mark if it is still writing the previous one, or if another member's snapshot is
// being installed. It then has no snapshot of that mark, and takes the next one. Before an install,
// the member stops writing its own snapshot and waits until that has ended (fsm.PauseSnapshots). If
// the older snapshot were published after the install, raft would move its last index back. A
// shutdown also ends a mark, so it never waits for a long snapshot.
//
// # When the configuration changes after a mark
//
// Raft passes its newest configuration to every new snapshot. Recorded with the older state of the
// mark, it would go back during replay. So the state machine remembers the configuration at the
// mark, and the snapshot records that one. Members that join or leave neither need a new mark nor
// end one. Otherwise four members that join together would cost every voter several snapshots.
//
// # Recovery
//
// The rename of the manifest is the commit point. After a crash before it, the next start removes
// what was written. After a crash after it, the snapshot counts, whatever raft has noted. The next
// start loads it, and finds the log from M+1 on.
//
// # What must not use marks
//
// Recovery from a lost majority (raft.RecoverCluster) and raft.Restore empty the log up to their
// own index. A snapshot that records an earlier mark would lose the entries in between. They must
// record the exact index: see fsm.PinExact.
//
// # Trade-offs
//
// A member that writes slowly has snapshots of fewer marks than the others, and can serve fewer
// pages to members that catch up. A mark costs one log entry. If SnapshotMaxLogBytes of log change
// more of the state than usual (a few large tables, written at random), snapshots write more than
// their usual multiple of the log. The limit keeps restarts short.
package marks
