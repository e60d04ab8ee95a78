package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// entryDraft is an entry that the unit will write. Only accept, post and addNotice return one. So a
// rule that adds to an entry, such as draw, cannot run before the entry exists.
type entryDraft struct {
	Draft
	sequence uint64

	// The memory that the pointers of Draft lead to, if they are set.
	details   Details
	extension Extension
	grant     GrantChange
}

// newestSequence returns the sequence number of the unit's newest entry.
func (u *unit) newestSequence() uint64 { return u.state.meta.sequence + uint64(len(u.entries)) }

// entryAt returns one of the unit's entries.
func (u *unit) entryAt(sequence uint64) *entryDraft {
	return u.entries[sequence-u.state.meta.sequence-1]
}

// hasChanged reports whether one of the unit's entries concerns the account.
func (u *unit) hasChanged(t *accountDraft) bool { return t.last > u.state.meta.sequence }

// addEntry adds an entry that has an account on its credit side.
func (u *unit) addEntry(op *Operation, kind EntryKind, t *accountDraft) *entryDraft {
	e := reuse(&u.entries)
	e.Draft = Draft{Op: op, Kind: kind, HasCredit: true, CreditSlot: t.slot, PrevCredit: t.last, CreditPosted: t.posted}
	e.sequence = u.newestSequence()
	e.noteRestricted(t)
	return e
}

// accept accepts a request that changes an account, and returns its entry.
func (u *unit) accept(r *request, kind EntryKind, t *accountDraft) *entryDraft {
	e := u.addEntry(r.op, kind, t)
	t.changedBy(e)
	if u.due != 0 {
		e.extend().Due = u.due
	}
	r.res.Code = CodeApplied
	r.res.Sequence = e.sequence
	return e
}

// changedBy makes an entry the account's newest, and gives the account its next version.
func (t *accountDraft) changedBy(e *entryDraft) {
	t.version++
	t.last = e.sequence
}

// addNotice adds an entry that reports something about an account which the unit has changed. The
// entry is part of the account's statement, and carries the operation of the last change. It does
// not change the account, so the version stays.
func (u *unit) addNotice(t *accountDraft, kind EntryKind) *entryDraft {
	return u.addNoticeFor(t, kind, nil)
}

// addNoticeFor does the same for a rule that only some operations of a group concern. The entry
// carries cause, unless that is nil.
func (u *unit) addNoticeFor(t *accountDraft, kind EntryKind, cause *Operation) *entryDraft {
	switch {
	case cause != nil:
	case u.hasChanged(t):
		cause = u.entryAt(t.last).Op
	default: // an earlier step of a catch-up has made the change
		cause = u.automatic(derivedID("notice", t.id, int64(u.newestSequence()))).op
	}
	e := u.addEntry(cause, kind, t)
	t.last = e.sequence
	return e
}

// extend returns the entry's Extension, and makes one if it has none.
func (e *entryDraft) extend() *Extension {
	if e.Extension == nil {
		e.extension = Extension{Parts: e.extension.Parts[:0], Levels: e.extension.Levels[:0]}
		e.Extension = &e.extension
	}
	return e.Extension
}

// describe returns the entry's Details, and makes them if it has none.
func (e *entryDraft) describe() *Details {
	if e.Details == nil {
		e.details = Details{}
		e.Details = &e.details
	}
	return e.Details
}

// describeAccount records an account's limits and freezes, as they are now.
func (e *entryDraft) describeAccount(t *accountDraft) {
	*e.describe() = Details{
		Ledger: t.ledger, Floor: t.floor, Ceiling: t.ceiling,
		HasCeiling: t.flags&flagCeiling != 0, Frozen: t.flags&flagsStopped != 0, FrozenCredits: t.flags&flagFrozenCredits != 0,
		Suspended: t.flags&flagSuspended != 0,
	}
}
