// Package testcheck has the checks that the tests of most packages need. To wait for a condition
// that asks a member and can fail, use testcluster.Until.
package testcheck

import (
	"bytes"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/panics"
)

// Must ends the test if there is an error.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Within is the time for which a test waits.
type Within time.Duration

// Eventually waits until a condition holds, and ends the test if the time runs out. The longer it
// has waited, the less often it checks.
func (limit Within) Eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); {
		waited := time.Since(began)
		if waited > time.Duration(limit) {
			t.Fatalf("waited %v in vain: %s", time.Duration(limit), what)
		}
		time.Sleep(min(time.Millisecond+waited/20, 20*time.Millisecond))
	}
}

// NoPanic returns an error if a member's log has a panic that the member has survived.
func NoPanic(logPath string) error {
	log, _ := os.ReadFile(logPath) // a member that has never run has no log
	if _, rest, found := bytes.Cut(log, []byte(panics.Message)); found {
		return fmt.Errorf("%s has a panic%s", logPath, rest[:min(len(rest), 4000)])
	}
	return nil
}
