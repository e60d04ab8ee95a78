package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// This file has the rules for conditions on a version. internal/ids/optimistic.go says what a
// failed condition means for the operation's id.

// checkConditions checks what the operation requires of an account.
func (u *unit) checkConditions(r *request, t *accountDraft, side Side) bool {
	return u.checkVersion(r, t, side) && u.checkLabels(r, t, side)
}

// checkVersion checks the operation's condition on an account's version.
func (u *unit) checkVersion(r *request, t *accountDraft, side Side) bool {
	if r.op.IfVersion == 0 {
		return true
	}
	version := t.version + u.inheritedVersion(t)
	if r.op.IfVersion != version {
		r.refuse(CodeVersionMismatch, side)
		r.res.Version = version
	}
	return r.op.IfVersion == version
}

// inheritedVersion returns the sum of the versions that an account's ancestors had before the unit.
// What an account with a parent can spend depends on all of them. Changes within the unit are left
// out, so that a group can have conditions on two children of one parent.
func (u *unit) inheritedVersion(t *accountDraft) (sum uint64) {
	if !u.follows(versionsIncludeAncestors) {
		return 0
	}
	for _, ancestor := range u.levelsOf(t)[1:] { // opened, so that a root that is due is caught up
		if !ancestor.created {
			sum += u.state.storedAccount(ancestor.slot).version
		}
	}
	return sum
}
