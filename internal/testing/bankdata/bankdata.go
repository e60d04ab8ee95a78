// Package bankdata finds the transactions of a real bank, which are not part of the repository.
// tests/README.md says where they come from.
package bankdata

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
)

const variable = "BALLAST_BANK_DATA"

// Dir returns the directory with transactions.csv and final_balances.csv. It skips the test if the
// environment names none, and fails it if the files are not there.
func Dir(t testing.TB) string {
	t.Helper()
	long.Test(t)
	dir := os.Getenv(variable)
	if dir == "" {
		t.Skipf("set %s to the directory with the bank's transactions: see tests/README.md", variable)
	}
	for _, name := range []string{"transactions.csv", "final_balances.csv"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			t.Fatalf("%s must be the absolute path of the bank's data: %v", variable, err)
		}
	}
	return dir
}
