// Package format defines what goes into the ledger and what comes out of it: operations, results
// and entries, with their limits, checks and encodings. It knows no state, so code that only builds
// operations or reads entries imports it and not the rules (package ledger).
//
//	Operation ── Validate ── [ledger] ──┬── Result
//	                                    └── Draft ── AppendEntry ── bytes ── DecodeEntry ── Entry
//
// Its numbers and encodings are stored, and travel between members of different releases. So they
// only grow, and never change. fsm/format/README.md and fsm/proposal/README.md have the tables.
package format
