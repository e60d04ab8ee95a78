package money

import (
	"cmp"
	"errors"
	"slices"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// Limits of a filter.
const (
	MaxWatchAccounts = 100
	MaxWatchCodes    = 100
)

// watchFilter selects the entries of a watch.
type watchFilter struct {
	passes func(*fsm.StatementEntry) bool // all but the code
	codes  map[uint32]bool
	// accounts and kinds say what to look up in the index by account.
	accounts []string
	kinds    fsm.Kinds
}

// newWatchFilter returns a filter that also keeps to the ledgers that the caller is limited to. No
// ledgers: all.
func newWatchFilter(f *ballastv1.WatchFilter, ledgers []string) (*watchFilter, *outcome.Failure) {
	if name := f.GetLedger(); name != "" && !format.ValidLedgerName([]byte(name)) {
		return nil, outcome.Invalid("filter.ledger: want 1 to %d characters from a-z, 0-9, '-', '_', '.', found %q",
			format.MaxLedgerLen, outcome.Clip(name))
	}
	if n := len(f.GetAccounts()); n > MaxWatchAccounts {
		return nil, outcome.Invalid("filter.accounts: want at most %d, found %d", MaxWatchAccounts, n)
	}
	if n := len(f.GetCodes()); n > MaxWatchCodes {
		return nil, outcome.Invalid("filter.codes: want at most %d, found %d", MaxWatchCodes, n)
	}
	kinds, failure := kindsOf("filter.kinds", f.GetKinds())
	if failure != nil {
		return nil, failure
	}
	accounts, codes := map[string]bool{}, map[uint32]bool{}
	for i, id := range f.GetAccounts() {
		if n := len(id); n < 1 || n > format.MaxAccountLen {
			return nil, outcome.Invalid("filter.accounts[%d]: want 1 to %d bytes, found %d", i, format.MaxAccountLen, n)
		}
		accounts[id] = true
	}
	for _, code := range f.GetCodes() {
		codes[code] = true
	}
	isWatched := func(account string) bool { return accounts[account] }
	passes := func(e *fsm.StatementEntry) bool {
		allowed := len(ledgers) == 0 || slices.Contains(ledgers, e.LedgerName)
		ofLedger := f.GetLedger() == "" || e.LedgerName == f.GetLedger()
		ofKind := kinds.Selects(fsm.KindOf(e.Kind))
		if !allowed || !ofLedger || !ofKind {
			return false
		}
		return len(accounts) == 0 || accounts[e.DebitAccount] || accounts[e.CreditAccount] || slices.ContainsFunc(e.Spenders, isWatched)
	}
	return &watchFilter{passes: passes, codes: codes, accounts: f.GetAccounts(), kinds: kinds}, nil
}

// kindsOf checks the kinds of entries in a field of a filter. An empty list means all kinds.
func kindsOf(field string, list []ballastv1.EntryKind) (kinds fsm.Kinds, _ *outcome.Failure) {
	for i, kind := range list {
		if kind < 1 || kind > ballastv1.EntryKind(format.EntryNewest) {
			return 0, outcome.Invalid("%s[%d]: want a kind of entry that this version knows, found %d", field, i, kind)
		}
		kinds |= fsm.KindOf(format.EntryKind(kind))
	}
	return cmp.Or(kinds, fsm.AllKinds), nil
}

// apply removes the entries that do not match. A code selects what usage counts under it, as in a
// statement, so apply may read the hold of a capture, and the charge of a refund.
func (f *watchFilter) apply(store Store, entries []fsm.StatementEntry) (_ []fsm.StatementEntry, err error) {
	reader := store.OpenReader()
	defer func() { err = errors.Join(err, reader.Close()) }()
	codes := codesIn(store, reader)
	matches := entries[:0]
	for i := range entries {
		e := &entries[i]
		wanted := f.passes(e)
		if wanted && len(f.codes) > 0 {
			code, _, err := codes.Of(&e.Entry)
			if err != nil {
				return nil, err
			}
			wanted = f.codes[code]
		}
		if wanted {
			matches = append(matches, *e)
		}
	}
	return matches, nil
}
