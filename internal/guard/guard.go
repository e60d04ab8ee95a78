// Package guard names our workarounds for known faults of the libraries that we use. Each one can
// be turned off in a build, to show that its test then fails.
//
// In a normal build, On is the constant true, and the compiler removes the check. With the build
// tag "unguarded", the guard that BALLAST_UNGUARD names is off. `make guards` does this for each
// test that names a guard in its comment (tests/README.md).
package guard

// Name is the name of a guard: words with hyphens between them.
type Name string
