// Package census decides whether a member may take part in its cluster with the data directory that
// it has. A Census only decides. A Taker sends the questions and writes to disk.
//
// # The problem
//
// Raft assumes that a disk never forgets. If an operator puts back an older copy of a disk, the
// member has forgotten votes and entries that it confirmed, and its next vote can elect a leader
// that lacks acknowledged writes. The member cannot see this by itself, but the others can.
//
// A member that was removed, or whose disk was wiped, is a smaller problem. Raft does not count the
// vote of a removed member, and a wiped disk has a new server id. Such a member should still stop
// and tell the operator what to do.
//
// So each member regularly sends a [Report] to all others, and each of them sends back an [Answer].
//
// # Invariants
//
// A wrong refusal can take the majority away and stop the cluster. So a member is refused only on
// evidence that cannot be out of date:
//
//  1. It was rolled back if another member remembers more of it than its disk had at this start.
//     A member reports only what is on its disk, so one witness is proof.
//  2. It was removed or replaced only if the leader says so, after a quorum has confirmed that it
//     still leads. Any other member list may be old. After a restart of all members, for example,
//     each of them knows only the list in its snapshot to be committed.
//  3. It was left behind by a recovery if a majority of a later recovery epoch answers, and no
//     majority of its own epoch does.
//  4. It is a duplicate if another process answers under its id at its recorded address, after
//     this start. The others then do not remember its reports, which would count against the
//     original.
//
// In all other cases the member keeps running, says why it waits, and asks again.
//
// One more rule closes the time between a start and the first answers: a member neither votes for
// another member nor asks for its vote until that one has answered. See [Census.MayVoteWith].
//
// # Two histories
//
// Two more rules protect money where raft cannot. Their proof is in [Findings], which outlast a
// restart:
//
//  1. A member takes nothing from a leader that has lost committed entries. See [Census.Admit].
//  2. A member that finds a later recovery epoch at an address of its own cluster stops writing,
//     until an operator gives that recovery up. See [Census.Supersede].
//
// # Example
//
// n1 takes a snapshot while it is the only member. Then n2 and n3 are added, and the power fails.
// n1 and n2 start again. The only member list that n1 knows to be committed lacks n2. But n1 does
// not lead, so its answer cannot stop n2. The two elect a leader, which lists all three.
//
// server/census/README.md has the limits, and model_test.go checks the invariants.
package census
