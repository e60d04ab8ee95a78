package money

import (
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/server/outcome"
)

// This file finds the ledger of what a request names.

// nouns has the classes that ownerOf knows.
var nouns = map[opinfo.Field]string{
	opinfo.Account: "account", opinfo.Hold: "hold", opinfo.Grant: "grant", opinfo.TopUp: "top-up",
	opinfo.Charge: "charge", opinfo.Payment: "payment", opinfo.Entry: "entry",
}

// describe returns a name as messages show it.
func describe(name opinfo.Name) string {
	if name.Class() == opinfo.Entry {
		return fmt.Sprintf("entry %d", name.Sequence)
	}
	return fmt.Sprintf("%s %q", nouns[name.Class()], outcome.Clip(name.ID))
}

// ownerOf returns the ledger of a name, or "" if nothing has that name. It fails if history cannot
// be read.
func ownerOf(ctx context.Context, store Store, name opinfo.Name) (owner string, _ error) {
	id := []byte(name.ID)
	store.ReadIndexed(func(s *ledger.State, _ uint64) {
		switch name.Class() {
		case opinfo.Account:
			owner = s.LedgerOf(id)
		case opinfo.Hold:
			h, _ := s.Hold(id)
			owner = h.Ledger
		case opinfo.Grant:
			owner, _, _ = s.GrantOrigin(id)
		case opinfo.TopUp:
			t, _ := s.TopUp(id)
			owner = t.Ledger
		}
	})
	if owner != "" {
		return owner, nil
	}
	ctx, cancel := context.WithTimeout(ctx, defaultTimeout) // a stream has no deadline
	defer cancel()
	return ownerInHistory(ctx, store, name)
}

func ownerInHistory(ctx context.Context, store Store, name opinfo.Name) (string, error) {
	switch name.Class() {
	case opinfo.Entry:
		e, err := store.Entry(name.Sequence)
		if err == nil {
			return ledgerOfEntry(store, &e), nil
		}
		if !errors.Is(err, fsm.ErrUnknownEntry) && !errors.Is(err, fsm.ErrExpired) {
			return "", err
		}
	case opinfo.Charge:
		e, err := entryUnder(ctx, store, name.ID)
		if e == nil {
			return "", err
		}
		return ledgerOfEntry(store, e), nil
	case opinfo.Payment:
		_, owner, err := findPayment(ctx, store, []byte(name.ID))
		return owner, err
	case opinfo.Hold:
		h, _, err := store.Hold(ctx, []byte(name.ID))
		return h.Ledger, err
	}
	return "", nil
}

func ledgerOfEntry(store Store, e *format.Entry) (name string) {
	slot := e.CreditSlot
	if e.HasDebit {
		slot = e.DebitSlot
	}
	store.ReadIndexed(func(s *ledger.State, _ uint64) { _, name, _, _ = s.AccountNames(slot) })
	return name
}
