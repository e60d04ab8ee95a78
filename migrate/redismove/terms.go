package redismove

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// termsOf names what an account has beyond a number, or returns "".
func (m *mover) termsOf(a *ballastv1.Account) string {
	var terms []string
	if a.GetHeld() != 0 {
		terms = append(terms, m.format(a.GetHeld())+" in open holds")
	}
	if granted := a.GetGranted() + a.GetRestricted(); granted != 0 {
		terms = append(terms, m.format(granted)+" in grants")
	}
	if a.GetParent() != "" {
		terms = append(terms, "the parent "+a.GetParent())
	}
	if a.GetSuspended() {
		terms = append(terms, "a suspension")
	} else if a.GetFrozen() {
		terms = append(terms, "a freeze")
	}
	if hasCaps(a) {
		terms = append(terms, "caps")
	}
	if m.feed.hasOpenTopUp(a.GetId()) {
		terms = append(terms, "an open top-up")
	}
	return strings.Join(terms, ", ")
}

func hasCaps(a *ballastv1.Account) bool {
	return len(a.GetCaps())+len(a.GetCalendarCaps())+len(a.GetCodeCaps()) > 0
}

// seeTerms notes what a read of the account does not tell.
func (n *feedNotes) seeTerms(e *ballastv1.Entry, account string) {
	switch kind := e.GetKind(); kind {
	case ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED, ballastv1.EntryKind_ENTRY_KIND_LIMITS_SET:
		if e.GetReference() != limits.StandbyReference {
			setOrDelete(n.DebtLimits, account, e.GetLimits().GetDebtLimit())
		}
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED:
		n.TopUps[account] = true
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED: // the other account is its source
		delete(n.TopUps, e.GetCreditAccount())
	case ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED, ballastv1.EntryKind_ENTRY_KIND_TOP_UP_CANCELLED:
		delete(n.TopUps, account)
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED, ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED,
		ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_SET:
		if n.Phase == Rehearsing {
			n.Rehearsed[account] = n.Rehearsed[account] || kind == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_SET
		}
	default:
	}
}

func (f *feed) hasOpenTopUp(account string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.notes.TopUps[account]
}

func (f *feed) openTopUps() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.notes.TopUps)
}

func (f *feed) ownDebtLimit(account string) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.notes.DebtLimits[account]
}

func (f *feed) rehearsed() map[string]bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.notes.Rehearsed)
}

func holdsOrGrants(a *ballastv1.Account) bool {
	return a.GetHeld() != 0 || a.GetGranted() != 0 || a.GetRestricted() != 0
}

// checkRehearsal refuses a switch that would make a rehearsal real. Accepting its charges puts only
// the posted balances back.
func (m *mover) checkRehearsal(ctx context.Context, accepted []string) error {
	if m.phase == Rehearsing {
		return refusef("a rehearsal is open, and after the switch its charges would be real. " +
			"Stop the programs that take part in the rehearsal, then run: ballast redis move rehearse --end")
	}
	if slices.Contains(accepted, riskRehearsal) {
		return nil
	}
	left, err := m.leftovers(ctx)
	if err != nil || len(left) == 0 {
		return err
	}
	return refusef("a rehearsal has left terms on %s, such as %s. End those terms in another rehearsal, or keep them with --accept %s",
		render.Count(len(left), "account", "accounts"), strings.Join(left[:min(len(left), loggedDifferences)], ", "), riskRehearsal)
}

// leftovers describes each account that may still have terms from a rehearsal.
func (m *mover) leftovers(ctx context.Context) (left []string, err error) {
	rehearsed := m.feed.rehearsed()
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(rehearsed)), batchAccounts) {
		accounts, err := m.readAccounts(ctx, ids)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			renews := false
			if rehearsed[id] {
				renews, err = m.hasAllowance(ctx, id)
			}
			switch {
			case err != nil:
				return nil, err
			case renews:
				left = append(left, fmt.Sprintf("%q (an allowance)", id))
			case holdsOrGrants(accounts[id]):
				left = append(left, fmt.Sprintf("%q (%s)", id, m.termsOf(accounts[id])))
			}
		}
	}
	return left, nil
}

func (m *mover) hasAllowance(ctx context.Context, account string) (has bool, err error) {
	err = m.retry(ctx, func() error {
		all, err := m.client.ListAllowances(ctx, account)
		has = slices.ContainsFunc(all, func(a *ballastv1.GetAllowanceResponse) bool { return !a.GetAllowance().GetOff() })
		return err
	})
	return has, err
}
