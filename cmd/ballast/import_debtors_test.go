package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/fsm"
)

func TestAListOfDebtorsIsImportedAsDebtAndOnlyOnce(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	load := func(debt, flags string, texts ...string) {
		t.Helper()
		file := filepath.Join(t.TempDir(), "debtors.csv")
		if err := os.WriteFile(file, []byte("account,debt\ned,"+debt+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		s.says("import "+file+" --ledger usd --create-accounts --opening-balances --id account --amount debt --signed "+flags, texts...)
	}
	const asDebts = "--kind-is debit --accept debts --id-prefix "
	load("45.10", "--id-prefix a-", "give --kind-is debit")
	load("45.10", asDebts+"a-", "ed owes 45.10")
	load("45.10", asDebts+"b-", "1 opening balance was imported already")
	load("46.10", asDebts+"b-", "1 opening balance does not match")
	s.says("account get ed -o json", `"posted": "-45.10"`)
}
