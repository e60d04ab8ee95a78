package census

import (
	"fmt"
	"strings"
)

// noteVerdict puts into the status what an operator should know about a verdict with which this
// member keeps running. It logs each new note once.
func (ct *Taker) noteVerdict(v Verdict, log Log, answers []Answer) {
	note, level := ct.verdictNote(v, log), ct.cfg.Logger.Warn
	for _, a := range answers {
		if a.Epoch != ct.cfg.Identity.Epoch && !log.Empty && !ct.rules.Findings().Superseded() {
			level = ct.cfg.Logger.Error
			note = fmt.Sprintf("%s at %s has recovery epoch %d, this member has %d: the cluster was restored or recovered without "+
				"one of them (docs/runbooks/two-histories.md)", a.ID, a.Address, a.Epoch, ct.cfg.Identity.Epoch)
		}
	}
	if before := ct.advice.Swap(&note); note != "" && (before == nil || *before != note) {
		level("the other members disagree with this member's data directory", "found", note)
	}
}

// verdictNote says why a member waits, or returns "" if there is nothing to explain.
func (ct *Taker) verdictNote(v Verdict, log Log) string {
	const waits = ", but no leader has confirmed that, so it waits: start the other members, and do not move its data away"
	by := strings.Join(v.By, ", ")
	switch {
	case v.Status == Unconfirmed && v.Other.ID != "":
		return fmt.Sprintf("the member list of %s has %s in its place%s", by, v.Other.ID, waits)
	case v.Status == Unconfirmed && !log.Empty:
		return fmt.Sprintf("it is not in the member list of %s%s", by, waits)
	case v.Status == NotAdded && !log.Empty:
		return fmt.Sprintf("the leader %s does not list it: stop it if it was removed, or add it: ballast members add %s",
			by, ct.cfg.OperatorAddress)
	case v.Status == Listed && v.Other.ID != "":
		return fmt.Sprintf("%s lists its member_address %s as that of %s: unless both have moved, correct the address and restart it",
			by, ct.cfg.MemberAddress, Name(v.Other.ID))
	}
	return ""
}

// Note returns what an operator should know about the last verdict, or "".
func (ct *Taker) Note() string {
	if note := ct.advice.Load(); note != nil {
		return *note
	}
	return ""
}
