package census

import (
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
)

// noteVerdict puts into the status what an operator should know about a verdict with which this
// member keeps running. It logs each new note once.
func (ct *Taker) noteVerdict(v Verdict, log Log, answers []Answer) {
	note, level := ct.verdictNote(v, log), ct.cfg.Logger.Warn
	for _, a := range answers {
		if a.Epoch != ct.cfg.Identity.Epoch && !log.Empty && !ct.rules.Findings().Superseded() {
			level = ct.cfg.Logger.Error
			note = conditions.TwoHistories.New("%s at %s has recovery epoch %d, this member has %d: the cluster was restored or "+
				"recovered without one of them", a.ID, a.Address, a.Epoch, ct.cfg.Identity.Epoch)
		}
	}
	if before := ct.advice.Swap(&note); note.What != "" && (before == nil || *before != note) {
		level("the other members disagree with this member's data directory", "found", note.String())
	}
}

// verdictNote says why a member waits. It returns the zero value if there is nothing to explain.
func (ct *Taker) verdictNote(v Verdict, log Log) conditions.Condition {
	const waits = ", but no leader has confirmed that, so it waits"
	by, unclear := strings.Join(v.By, ", "), conditions.MembershipUnclear
	switch {
	case v.Status == Unconfirmed && v.Other.ID != "":
		return unclear.New("the member list of %s has %s in place of this member%s", by, v.Other.ID, waits)
	case v.Status == Unconfirmed && !log.Empty:
		return unclear.New("it is not in the member list of %s%s", by, waits)
	case v.Status == NotAdded && !log.Empty:
		return unclear.New("the leader %s does not list it", by).
			Advise("stop it if it was removed, or add it: ballast members add %s", ct.cfg.OperatorAddress)
	case v.Status == Listed && v.Other.ID != "":
		return unclear.New("%s lists this member's member_address %s as the address of %s", by, ct.cfg.MemberAddress, Name(v.Other.ID)).
			Advise("unless both members have moved, correct the address and restart this member")
	}
	return conditions.Condition{}
}

// Conditions returns what an operator should know about the last verdict.
func (ct *Taker) Conditions() []conditions.Condition {
	if note := ct.advice.Load(); note != nil && note.What != "" {
		return []conditions.Condition{*note}
	}
	return nil
}
