// Package long marks the tests that `make test` leaves to `make test-all`. `go test -short` skips
// them too. tests/README.md describes the tiers.
package long

import (
	"os"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

// QuickVariable is set while only the quick tests run. `make test` does not use -short, which also
// makes property tests try fewer cases.
const QuickVariable = "QUICK_TESTS"

// Reason is what a marked test says when it is skipped.
const Reason = "it is no quick test: run make test-all"

func isQuick() bool { return os.Getenv(QuickVariable) != "" }

// Test marks a test that takes several seconds, or needs more than Go. The race detector runs with
// -short, so only the slow tier races such a test.
func Test(t testing.TB) {
	t.Helper()
	if isQuick() || testing.Short() && !slow.Enabled() {
		t.Skip(Reason)
	}
}

// Sweep marks a test that tries thousands of cases in one goroutine, or measures sizes. No tier
// races it, because the race detector would find nothing, and take ten times as long.
func Sweep(t testing.TB) {
	t.Helper()
	if isQuick() || testing.Short() {
		t.Skip(Reason)
	}
}
