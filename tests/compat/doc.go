// Package compat checks that released behaviour keeps working, as docs/compatibility.md promises.
// It compares this tree with each released commit, whose files are in testdata. `make compat` runs
// it. It needs the clone's history to build the released programs.
package compat
