// Package ids gives each operation id at most one effect, and keeps every answer final. It knows no
// rule about money. docs/concepts/ids.md has the caller's view.
//
// The problem. A caller that gets no answer sends its call again, and the network may deliver a
// copy at any later time. No copy may move money a second time, and none may take effect after the
// caller was told that the call was refused. The state cannot remember every id for ever.
//
// The invariants:
//
//  1. An id takes effect at most once. The state remembers recent ids, and the journal has the
//     older ones: see historylookup.go.
//  2. An id has at most one *normal* record. It holds the answer to the newest attempt, and binds
//     the id to one content.
//  3. Some refusals must not bind the id: a conflict, because the id is already bound, and
//     TOO_EARLY, because that time may never come. They go into an *exact* record, which answers
//     only copies of the same call. For some refusals of a charge, see job.go.
//  4. A record has a *keep time*, which is at least the issued_at of its call. A *horizon* is a
//     time that never goes back. A refusal is forgotten only once its keep time lies before a
//     horizon that every copy of the call meets. Such a copy then gets TOO_OLD. The id window moves
//     the horizon of all calls, and the id budget moves those of single accounts: see horizons.go.
//  5. No answer depends on when a forgotten record is removed from its queue.
//
// An example. A debit with the id "inv" is issued on Monday and refused for lack of money. The
// customer pays on Tuesday. A copy of the debit that arrives on Wednesday finds the record and gets
// the same refusal. A week later the record is forgotten, and a copy gets TOO_OLD, because Monday
// lies before the horizon. Only a deliberate new attempt, or a new call, can take the money.
//
// Records live in queues. Those of operations that took effect are in Store.done. Refusals are in
// one of 64 buckets, which a hash of an account's id chooses: see remember.go.
//
// The way of an operation:
//
//	LookAhead ─┬─ IsNew ── (it takes effect) ── RememberNew             the fast path
//	           └─ Begin ─┬─ nil: it is answered already
//	                     └─ Unit ── (evaluate, Review each) ── Accept or Refuse
//
// The owner calls SetLog before that and Flush after it, and does the locking.
package ids
