// Package fsm is the state machine that raft drives. It applies committed proposals to the books,
// writes the journal, and takes and restores snapshots.
//
//	raft ── ApplyBatch ── proposal.Decoder ── state ── ledger.State   accounts, ids, settings
//	     │                                     │    ├─ roster         members' addresses
//	     │                                     │    ├─ cluster        cluster version, marker
//	     │                                     │    └─ checkpoints    digests of the whole state
//	     │                                     └── journal.Journal    entries
//	     ├─ Snapshot ── Persist: writes changed pages to a PageSink (snapshots/README.md)
//	     └─ Restore ── verifies, then swaps in a state from a PageSource or a Receiver
//
// The whole state is stored in the pages of one page.Space, so one digest covers all of it. At the
// same log index every member has the same bytes in these pages.
//
// A proposal is never half applied: if this program does not know it or cannot read it, the process
// stops before it applies any part (Config.Fatal).
//
// The package does not depend on gRPC, the transport, or which member leads.
package fsm
