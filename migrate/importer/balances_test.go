package importer

import (
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/migrate/reconcile"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// elsewhere has what another system says that accounts have.
type elsewhere map[string]string

func (e elsewhere) Form() string { return "another system" }

func (e elsewhere) Warnings() []string { return nil }

func (e elsewhere) Rows(context.Context) iter.Seq2[reconcile.Row, error] {
	return func(yield func(reconcile.Row, error) bool) {
		for _, account := range slices.Sorted(maps.Keys(e)) {
			if !yield(reconcile.Row{Account: account, Balance: e[account], Place: "key " + account}, nil) {
				return
			}
		}
	}
}

func importBalances(t *testing.T, store *fakeStore, from Balances, change func(*Options)) (*Report, error) {
	t.Helper()
	o := Options{
		File: "redis", Balances: from, Ledger: "czk", CreateAccounts: true, StallTimeout: 10 * time.Second, Classify: classify,
		firstPause: time.Millisecond, Mapping: DefaultMapping(),
	}
	if change != nil {
		change(&o)
	}
	return Run(t.Context(), store, o)
}

func (s *fakeStore) has(t *testing.T, want elsewhere) {
	t.Helper()
	got := elsewhere{}
	for id, a := range s.accounts {
		got[id] = amount.Format(a.GetPosted(), 2)
	}
	if !maps.Equal(got, want) {
		t.Errorf("the accounts have %v, want %v", got, want)
	}
}

// TestBalancesAreBroughtOnce: equal balances stay, and differences are reported. They are corrected
// on request, unless money has moved here.
func TestBalancesAreBroughtOnce(t *testing.T) {
	store := newFakeStore()
	store.accounts["open"] = &ballastv1.Account{Id: "open", Ledger: "czk", Version: 1}
	there := elsewhere{"a": "12.50", "b": "3.00", "c": "-1.00", "open": "7.00", "zero": "0"}
	lower := func(o *Options) { o.Floor = "-5.00" }
	first, err := importBalances(t, store, there, lower)
	if err != nil || !first.Clean() || first.Applied != 4 || first.AccountsCreated != 4 {
		t.Fatalf("%+v, %v", first, err)
	}
	store.has(t, elsewhere{"a": "12.50", "b": "3.00", "c": "-1.00", "open": "7.00", "zero": "0.00"})

	again, err := importBalances(t, store, there, lower)
	if err != nil || !again.Clean() || again.Applied != 0 || again.AlreadyApplied != 5 || again.Rows != 5 {
		t.Fatalf("again: %+v, %v", again, err)
	}

	there["a"], there["b"], there["new"] = "10.00", "4.00", "1.00"
	store.apply(&ballastv1.Operation{Id: "usage", Kind: &ballastv1.Operation_Debit{Debit: &ballastv1.Debit{Account: "b", Amount: 100}}})
	kept, err := importBalances(t, store, there, lower)
	if err != nil || kept.Differing != 2 || kept.Applied != 1 || kept.Clean() || kept.DifferingRows[0].Difference != "2.50" {
		t.Fatalf("changed there: %+v, %v", kept, err)
	}
	if text := kept.Summary.Text(); !strings.Contains(text,
		"which is kept: 2 accounts, such as a 12.50 (expected 10.00), b 2.00 (expected 4.00)") {
		t.Errorf("summary:\n%s", text)
	}
	updated, err := importBalances(t, store, there, func(o *Options) { lower(o); o.Update = true })
	if err != nil || updated.Differing != 1 || updated.Applied != 1 || updated.DifferingRows[0].Account != "b" {
		t.Fatalf("update: %+v, %v", updated, err)
	}
	store.has(t, elsewhere{"a": "10.00", "b": "2.00", "c": "-1.00", "open": "7.00", "zero": "0.00", "new": "1.00"})
}

// TestSettingsAreNoUse: an account that was only set up gets its balance, and one whose history is
// gone keeps its own.
func TestSettingsAreNoUse(t *testing.T) {
	store := newFakeStore()
	for _, id := range []string{"set", "old"} {
		store.apply(&ballastv1.Operation{
			Id: id, Kind: &ballastv1.Operation_CreateAccount{CreateAccount: &ballastv1.CreateAccount{Account: id, Ledger: "czk"}},
		})
		store.accounts[id].Version = 5
	}
	delete(store.entries, "old")
	report, err := importBalances(t, store, elsewhere{"set": "1.00", "old": "1.00"}, func(o *Options) { o.Update = true })
	if err != nil || report.Applied != 1 || report.Differing != 1 {
		t.Errorf("%+v, %v", report, err)
	}
	store.has(t, elsewhere{"set": "1.00", "old": "0.00"})
}

// TestBalancesAndFaults: whatever calls fail, and wherever a run ends, each account ends with the
// balance.
func TestBalancesAndFaults(t *testing.T) {
	long.Sweep(t)
	for seed := range int64(5) {
		store, there := newFakeStore(), elsewhere{}
		for i := range 2000 {
			there["a"+amount.Format(int64(i), 0)] = amount.Format(int64(i+1), 2)
		}
		store.fault = randomFaults(seed, 0.2)
		ctx, cancel := context.WithCancel(t.Context())
		random := store.fault
		store.fault = func(call int, applied bool) error {
			if call == 30 && applied {
				cancel()
				return context.Canceled
			}
			return random(call, applied)
		}
		_, err := Run(ctx, store, Options{
			File: "redis", Balances: there, Ledger: "czk", CreateAccounts: true, StallTimeout: 10 * time.Second, Classify: classify,
			firstPause: time.Millisecond, Mapping: DefaultMapping(),
		})
		if err != nil && !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		cancel()
		store.fault = random
		if report, err := importBalances(t, store, there, nil); err != nil || !report.Clean() {
			t.Fatalf("seed %d: %+v, %v", seed, report, err)
		}
		store.has(t, there)
	}
}

// TestBadBalances: nothing is sent while one cannot be read, and each is named.
func TestBadBalances(t *testing.T) {
	store := newFakeStore()
	store.accounts["yen"] = &ballastv1.Account{Id: "yen", Ledger: "jpy", Version: 1}
	there := elsewhere{"a": "1.00", "comma": "1,00", "text": "abc", "fine": "1.001", "yen": "5", "@x": "1"}
	report, err := importBalances(t, store, there, nil)
	var bad *BadRowsError
	if !errors.As(err, &bad) || bad.Count != 5 || len(store.order) != 0 || report.Skipped != 5 || report.NotSent != 1 {
		t.Fatalf("%+v, %v", report, err)
	}
	for _, want := range []string{
		"\n  key text: not a decimal number", "key fine: too many decimals", `key yen: account "yen" belongs to ledger "jpy"`,
		"key comma: ", "key @x: account",
	} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%v: want %q", err, want)
		}
	}
	if report, err = importBalances(t, store, there, func(o *Options) {
		o.SkipBad = true
	}); err != nil || report.Applied != 1 || report.Skipped != 5 {
		t.Errorf("%+v, %v", report, err)
	}
}
