package importer

import (
	"strings"
	"testing"
)

// Without its history, nobody can tell whether an account already has an opening balance.
func TestAListIsNotAddedToExpiredHistory(t *testing.T) {
	store := newFakeStore()
	load := func(rows string, isList bool) error {
		options := optionsFor(writeFile(t, "id,account,kind,amount\n"+rows))
		options.Mapping = Mapping{ID: "id", Account: "account", Kind: "kind", Amount: "amount"}
		options.OpeningBalances = isList
		_, err := Run(t.Context(), store, options)
		return err
	}
	if err := load("old,ann,credit,50.00\nsale,ann,debit,1.00\n", false); err != nil {
		t.Fatal(err)
	}
	store.entries["ann"] = store.entries["ann"][2:] // only the sale is left

	err := load("new,ann,credit,45.00\n", true)
	if err == nil || !strings.Contains(err.Error(), "not match what was booked before") || store.accounts["ann"].GetPosted() != 4900 {
		t.Errorf("ann has %d: %v", store.accounts["ann"].GetPosted(), err)
	}
}
