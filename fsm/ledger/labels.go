package ledger

import (
	"bytes"

	"github.com/ballastdb/ballast/fsm/format"
)

// No rule about money reads a label. A label's value is only in the table of labels and in the
// proposals that carried it, so that it can be erased.
//
// An *erasure* is a log entry after which a member's files may have a value that the state does
// not. Such an entry has removed or replaced a value, or has carried one without storing it, as a
// refused or repeated operation does. The state notes only the newest. Each member then cleans its
// own files.

// labelDraft is the unit's working copy of an account's labels.
type labelDraft struct {
	account uint32
	labels  format.Labels
	// erased means that the unit has removed or replaced a value.
	erased bool
}

// labelsOf returns the labels that an account has so far in the unit.
func (u *unit) labelsOf(t *accountDraft) format.Labels {
	if t.labels != nil {
		return t.labels.labels
	}
	return u.state.labels.appendOf(nil, t.slot)
}

// setLabels gives an account other labels.
func (u *unit) setLabels(t *accountDraft, labels format.Labels) {
	erased := !labels.Includes(u.labelsOf(t))
	if t.labels == nil {
		t.labels = reuse(&u.labels)
		*t.labels = labelDraft{account: t.slot}
	}
	t.labels.labels = labels
	t.labels.erased = t.labels.erased || erased
}

func (u *unit) evaluateSetLabels(r *request) {
	t := u.openNamed(r, format.SideCredit)
	if t == nil || !u.checkConditions(r, t, format.SideCredit) {
		return
	}
	terms, was := r.op.GetTerms(), u.labelsOf(t)
	labels := was.Merge(terms.Labels, terms.RemovedLabels)
	if labels.Len() > format.MaxLabels {
		r.refuse(format.CodeTooManyLabels, format.SideCredit)
		return
	}
	u.acceptChange(r, format.EntryLabelsSet, t).extend().Terms = &format.Terms{
		Labels: terms.Labels.Keys(), RemovedLabels: terms.RemovedLabels,
	}
	if bytes.Equal(labels, was) {
		u.effectOf(r.res).Unchanged = true
	} else {
		u.setLabels(t, labels)
	}
}

// checkLabels checks the operation's condition on an account's labels.
func (u *unit) checkLabels(r *request, t *accountDraft, side format.Side) bool {
	holds := !r.op.HasLabelCondition() || u.labelsOf(t).Includes(r.op.IfLabels)
	if !holds {
		r.refuse(format.CodeLabelMismatch, side)
	}
	return holds
}

func (s *State) commitLabels(u *unit) {
	for _, d := range u.labels {
		s.labels.replace(d.account, d.labels, s.index)
		if d.erased {
			s.noteErasure()
		}
	}
}

// noteStrayValues notes an erasure if a unit carried values and has not taken effect now. So does
// every request for a removal, because a former leader's files may have a value that was never
// committed.
func (s *State) noteStrayValues(ops []format.Operation, results []format.Result) {
	for i := range ops {
		stray := ops[i].HasLabelValues() && (results[i].Code != format.CodeApplied || results[i].Replayed)
		if stray || len(ops[i].GetTerms().RemovedLabels) > 0 {
			s.noteErasure()
			return
		}
	}
}

func (s *State) noteErasure() {
	t := s.labels.erasures
	if t.Len() == 0 {
		t.Append(s.index)
	} else {
		t.Begin(0)
	}
	t.End(0, s.index)
}

// NewestErasure returns the log index of the newest erasure, or 0 if there was none. Older
// snapshots, and the log up to that index, may have values of labels that the state does not.
func (s *State) NewestErasure() uint64 {
	if s.labels.erasures.Len() == 0 {
		return 0
	}
	return le.Uint64(s.labels.erasures.Get(0))
}
