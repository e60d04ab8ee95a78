// Package sums adds up the journal for reports, past balances and usage, and keeps the journal's
// index by account.
//
// column.go says under which column an entry counts, codes.go under which code, and valuation.go
// what it is worth. record.go joins these into records. Summary files have the records sorted by
// account (summary.go), and are written in the background (summarize.go). The sums of one account
// follow its records back (account.go), and a report reads those of all accounts (sweep.go). Both
// read the journal where a summary is missing. The revenue report reads its period from the
// journal, backward (revenue.go). Totals by reference read the entry of each charge
// (references.go).
//
// Past balances are the present ones less what came later, so a period needs no entry from before
// it. fsm/sums/README.md has the design and the file format.
package sums
