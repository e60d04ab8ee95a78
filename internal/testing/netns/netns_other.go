//go:build !linux

// Package netns runs a test in a network of its own, which only Linux offers.
package netns

import (
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
)

// Enter skips the test.
func Enter(t *testing.T) bool {
	t.Helper()
	long.Test(t)
	t.Skip("only Linux's kernel gives a test a network of its own")
	return false
}

// EnterWithMounts skips the test.
func EnterWithMounts(t *testing.T) bool {
	t.Helper()
	return Enter(t)
}

// EnterWithResolver skips the test.
func EnterWithResolver(t *testing.T, _ string) bool {
	t.Helper()
	return Enter(t)
}
