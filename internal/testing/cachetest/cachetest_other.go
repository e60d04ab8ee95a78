//go:build !linux || portable

// Package cachetest tells tests how much of a file Linux has in its page cache.
package cachetest

import "testing"

// Pages skips the test.
func Pages(t testing.TB, _ string) uint64 {
	t.Helper()
	t.Skip("Ballast manages the page cache only with Linux's kernel")
	return 0
}
