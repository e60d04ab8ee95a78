// Package sums adds up the journal for reports, past balances and usage.
//
// column.go says under which column an entry counts, and codes.go under which code. Everything else
// reads entries and passes them through these two. A report of a ledger reads the journal forward
// (report.go). The sums of one account follow its entries back (account.go), and take long runs of
// them from summary files (summary.go), which are written in the background (summarize.go).
// The revenue report reads the journal backward (revenue.go), and values each entry (valuation.go).
//
// Past balances are the present ones less what came later, so a period needs no entry from before
// it. docs/internals/sums.md has the design and the file format.
package sums
