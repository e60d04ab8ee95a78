package census

import (
	"errors"
	"fmt"
	"strings"
	"uuid"

	"github.com/ballastdb/ballast/internal/runas"
	"github.com/ballastdb/ballast/server/datadir"
)

// refuse returns the refusal. If the disk is a copy, this start is not counted on it.
// Otherwise, after enough starts, the count would reach the one that the others remember.
func (ct *Taker) refuse(v Verdict, self Report) error {
	if v.Status == RolledBack || v.Status == Duplicate {
		return errors.Join(ct.refusal(v, ct.rules.Opening()), ct.cfg.Dir.Uncount())
	}
	return ct.refusal(v, self)
}

// refusal says why a member must not take part, and with which commands to solve it. Nothing in its
// data was changed, except that the start was counted.
func (ct *Taker) refusal(v Verdict, self Report) *datadir.RefusedError {
	id, by := ct.cfg.Dir.Identity(), strings.Join(v.By, ", ")
	e := &datadir.RefusedError{
		Dir: ct.cfg.Dir.Root(), Expected: fmt.Sprintf("member %s of incarnation %s to belong to the cluster", id.Name, id.Incarnation),
	}
	remove := "ballast members remove " + id.Name
	add := "ballast members add " + ct.cfg.OperatorAddress
	move := fmt.Sprintf("mv %s %[1]s.old", ct.cfg.Dir.Root())
	byInit := func(epoch uint64) string {
		return fmt.Sprintf("%s && %s; start it; %s", move, ct.cfg.Dir.InitCommand(epoch), add)
	}
	renamed := func() string { return strings.Replace(byInit(self.Epoch), "--name "+id.Name, "--name OTHER_NAME", 1) }
	anew := func(epoch uint64) string {
		if len(ct.cfg.Peers) == 0 {
			return byInit(epoch)
		}
		return move + "; start it, and it joins by itself; if the leader's peers do not have it: " + add
	}
	switch v.Status {
	case Removed:
		e.Problem = datadir.Removed
		e.Found = fmt.Sprintf("the leader %s no longer lists it, as of log index %d: it was removed", by, v.Index)
		e.Remedy = "if it was removed for good, leave it stopped; to add it again as a new member: " + anew(self.Epoch)
	case Replaced:
		e.Problem = datadir.Replaced
		e.Found = fmt.Sprintf("the leader %s lists %s under another incarnation, %s, as of log index %d",
			by, id.Name, incarnation(v.Other.ID), v.Index)
		if self.Last > 0 {
			e.Remedy = "leave it stopped: this is the old disk of a member that has a new one; to add it as another member, give it another name: " +
				renamed()
			break
		}
		e.Found += ": this data directory is new, and a new disk under an old name is a new member"
		e.Remedy = fmt.Sprintf("look for the old data before anything else (wrong path? disk not mounted?), and start on that; "+
			"if it is lost for good: %s; start this member again; %s", remove, add)
	case AddressTaken:
		e.Problem = datadir.AddressTaken
		e.Expected = fmt.Sprintf("member_address %s to belong to this member only", ct.cfg.MemberAddress)
		e.Found = fmt.Sprintf("the leader %s lists it as the address of %s, as of log index %d", by, v.Other.ID, v.Index)
		e.Remedy = fmt.Sprintf("set member_address to this host's address; or, if the other member is gone for good: "+
			"ballast members remove %s; "+
			"start this member again; %s",
			Name(v.Other.ID), add)
	case RolledBack:
		e.Problem = datadir.RolledBack
		e.Expected = fmt.Sprintf("everything that this member reported to %s: boot count %d, term %d and log index %d",
			by, v.Remembered.Boots, v.Remembered.Term, v.Remembered.Applied)
		e.Found = shortfall(self, v.Remembered) + ": this is an older copy of the disk, or the member has since run on another copy"
		e.Remedy = fmt.Sprintf("never let it vote, because it has lost votes and entries that it confirmed; if the latest data still exists, "+
			"restore all of it; otherwise replace the member: %s; %s",
			remove, anew(self.Epoch))
	case Duplicate:
		e.Problem = datadir.Duplicate
		e.Expected = fmt.Sprintf("no other process to run as member %s", id.Name)
		e.Found = fmt.Sprintf("that %s answers at %s: this data directory is a copy of that member's disk", id.Name, v.Original)
		e.Remedy = "leave this copy stopped; to move the member, stop it first and copy its disk again (docs/runbooks/addresses.md); " +
			"to add this host as another member, give it its own addresses and another name: " + renamed()
	case LeftBehind:
		e.Problem = datadir.LeftBehind
		e.Expected = fmt.Sprintf("a data directory of recovery epoch %d, as on %s", v.Epoch, by)
		e.Found = fmt.Sprintf("one of epoch %d: the cluster was restored, or recovered from a lost majority, without it", self.Epoch)
		e.Remedy = "leave it stopped, and keep its disk until you are sure that no change is missing; to add the host again as a new member: " +
			anew(v.Epoch) + "; to give that recovery up instead: " + runas.Member("ballast cluster recover --config FILE")
	}
	return e
}

// shortfall says what shows that the disk behind an opening was rolled back.
func shortfall(opening Report, remembered Progress) string {
	switch {
	case opening.Last < remembered.Applied:
		return fmt.Sprintf("a log that ends at index %d", opening.Last)
	case opening.Term < remembered.Term:
		return fmt.Sprintf("only term %d", opening.Term)
	case opening.Boots <= remembered.Boots:
		return fmt.Sprintf("boot count %d before this start, so this disk has missed the start that was reported", opening.Boots-1)
	}
	return "a disk that was refused at an earlier start because it lacked some of that"
}

func incarnation(id string) string {
	_, text, _ := strings.Cut(id, "/")
	if _, err := uuid.Parse(text); err != nil {
		return "unknown"
	}
	return text
}
