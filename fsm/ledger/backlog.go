package ledger

import "github.com/ballastdb/ballast/fsm/format"

// backlog is what the earlier steps of a catch-up leave for its last step. Only that step decides
// top-ups and alerts, as if all steps were one unit. It is the zero value at any other time.
type backlog struct {
	begun bool
	// wasLow and wasBelow compare the balance before the first step with the thresholds for a low
	// balance and for a top-up.
	wasLow, wasBelow bool
	// hasExpired means that credit has expired in an earlier step, and hasReturned that a hold has
	// given credit back.
	hasExpired, hasReturned bool
	// hasWarned means that the warnings of the instant at which the catch-up resumes are written.
	hasWarned bool
	// hasGranted means that a renewal or a scheduled grant has brought credit, in this step or an
	// earlier one.
	hasGranted bool
}

const offWalletBacklog = 111

func decodeBacklog(b byte) backlog {
	return backlog{b&1 != 0, b&2 != 0, b&4 != 0, b&8 != 0, b&16 != 0, b&32 != 0, b&64 != 0}
}

func (b backlog) encode() byte {
	return bit(b.begun) | bit(b.wasLow)<<1 | bit(b.wasBelow)<<2 | bit(b.hasExpired)<<3 | bit(b.hasReturned)<<4 |
		bit(b.hasWarned)<<5 | bit(b.hasGranted)<<6
}

// pause leaves a wallet due at an instant. A later step then settles what holds have given back.
func (u *unit) pause(d *walletDraft, at int64) {
	u.paused, u.resumesAt = d, at
	d.backlog.hasReturned = u.returnedTo != nil
	u.returnedTo, u.debtors = nil, u.debtors[:0]
}

// resume takes up what pause has left. It does nothing in the first step of a catch-up.
func (u *unit) resume(d *walletDraft) {
	d.owner.expired = d.owner.expired || d.backlog.hasExpired
	if d.backlog.hasReturned {
		u.returnedTo = d
	}
}

// backlog returns the account's backlog. An account that has one is due, so its wallet is open.
func (t *accountDraft) backlog() backlog {
	if t.wallet == nil {
		return backlog{}
	}
	return t.wallet.backlog
}

// keepBacklog takes the place of top-ups and alerts in a step that leaves its account due.
func (u *unit) keepBacklog(d *walletDraft) {
	t := d.owner
	d.backlog.wasLow = u.state.wasLow(t, u.thresholdOf(t))
	d.backlog.wasBelow = t.flags&flagTopUp != 0 && u.state.wasBelow(t, u.openPolicy(t))
	d.backlog.hasExpired = t.expired
	d.backlog.begun = true
	for _, a := range d.allowances {
		if a.alerts != (format.Alerts{}) && u.lastChangeOf(a) != nil {
			a.unchecked = true
		}
	}
}

// wasLow reports whether the account was low before the unit, or before the whole catch-up.
func (s *State) wasLow(t *accountDraft, threshold int64) bool {
	if b := t.backlog(); b.begun {
		return b.wasLow
	}
	return !t.created && new(s.storedGeneral(t.slot)).isLow(threshold)
}

// wasBelow does the same as wasLow for the threshold of a top-up policy.
func (s *State) wasBelow(t *accountDraft, p *policyDraft) bool {
	if b := t.backlog(); b.begun {
		return b.wasBelow
	}
	return p.isBelow(new(s.storedGeneral(t.slot)))
}
