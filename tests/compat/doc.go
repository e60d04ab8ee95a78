// Package compat checks that what was released keeps working: what docs/compatibility.md promises.
// It compares this tree with each released commit, whose files are in testdata. `make compat` runs
// it; it needs the clone's history, to build the released programs.
package compat
