// Package slow marks the tests of the slow tier, which `make test-slow` and the nightly workflow
// run. tests/README.md describes the tiers.
package slow

import (
	"os"
	"testing"
)

// Enabled reports whether the slow tier runs. A test can use it to choose its size.
func Enabled() bool { return os.Getenv("BALLAST_SLOW") != "" }

// Test skips the test unless the slow tier runs.
func Test(t testing.TB) {
	t.Helper()
	if !Enabled() {
		t.Skip("it belongs to the slow tier: set BALLAST_SLOW=1, or run make test-slow")
	}
}
