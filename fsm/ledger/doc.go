// Package ledger does Ballast's accounting: state + operation + time -> state + result, and nothing
// else.
//
//	operation ── check its id ── evaluate ───────── commit ───────────── result
//	(format)     (internal/ids)  (unit: the rules)  (State: pages, entries)
//
// Read unit.go first, and then movement.go for the way of a debit. The words of package format,
// such as Operation and CodeApplied, appear here without its name.
//
// It is deterministic. It uses no clock (every call brings the time), no disk, no goroutines and no
// map order. Two States that received the same calls have the same bytes in every page. All state
// is in records on pages (package page, fsm/ledger/README.md). Rebuild derives the indexes that
// lead from an id to its record.
//
// The caller does the locking: changing a State needs exclusive access, reading it needs shared
// access. Results of methods do not alias the pages, unless the method says so.
package ledger
