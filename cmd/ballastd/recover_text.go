package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/offline"
	"github.com/ballastdb/ballast/views/activity"
)

// recoveryText writes what ballastd recover says.
type recoveryText struct {
	*offline.Recovery
	commands commands
	// target is the archive, or empty.
	target   string
	hasPeers bool

	b strings.Builder
}

func (t *recoveryText) say(format string, args ...any) { fmt.Fprintf(&t.b, format+"\n", args...) }

// statement says what was found, and what each choice loses. refusal is why there is none, or nil.
func (t *recoveryText) statement(refusal error) string {
	t.sayMembers()
	t.sayArchive()
	if t.Crash != nil {
		t.say("\nWarning: %s has crashed at log entry %d. A recovery keeps that entry, so follow %s instead.",
			t.Identity.Name, t.Crash.Index, panics.Runbook)
	}
	if newer, ok := errors.AsType[*offline.NewerError](refusal); ok {
		name := newer.Newer.Identity.Name
		t.say("\n%s has the newest data. Next, on its host:\n  %s", name, t.commands.look(name, t.target))
	}
	if refusal != nil {
		return t.b.String()
	}
	t.say("\n%s", t.finding())
	for i, step := range t.Steps {
		if len(t.Steps) > 1 {
			fmt.Fprintf(&t.b, "\nChoice %d: ", i+1)
		} else {
			t.b.WriteString("\n")
		}
		switch step {
		case offline.Recover:
			t.offerRecovery()
		case offline.SetAside:
			t.offerSetAside()
		case offline.GiveUp:
			t.offerGiveUp()
		}
	}
	t.say("")
	t.sayDropped()
	return t.b.String()
}

func (t *recoveryText) sayMembers() {
	t.say("member          %s of cluster %s, recovery epoch %d", t.Identity.Name, t.Identity.ClusterID, t.Identity.RecoveryEpoch)
	t.say("data directory  %s", t.Dir)
	t.say("newest change   %s", t.position(t.Survivor))
	for _, f := range t.Missing {
		t.say("journal         %s", f.What)
	}
	for _, s := range t.Compared {
		where := "running"
		if !s.Running {
			where = "in " + s.Dir
		}
		t.say("compared        %s, %s: %s", s.Identity.Name, where, t.position(s))
	}
	if t.Successor() != nil { // no other disk would change the advice
		return
	}
	for _, m := range t.Silent {
		t.say("not seen        %s at %s: if its disk, or a copy of it, can still be read, give it with --compare",
			cluster.Name(m.ID), m.Address)
	}
}

// position says where a member's data ends, and what is wrong with it.
func (t *recoveryText) position(s *offline.Survivor) string {
	text := fmt.Sprintf("index %d of term %d, written %s", s.Index, s.Term, written(s.At))
	if s.Untold {
		text = "it does not say how far its log goes"
	}
	if epoch := s.Identity.RecoveryEpoch; epoch != t.Identity.RecoveryEpoch {
		text += fmt.Sprintf(", in the later recovery epoch %d", epoch)
	}
	if s.History.Lacks() > 0 {
		text += fmt.Sprintf("; it lacks %s of the history", s.History.Missing)
	}
	if w := t.Witness(s); w != nil {
		text += fmt.Sprintf("; %s has proof that it has lost acknowledged entries", w.Identity.Name)
	}
	return text
}

func (t *recoveryText) sayArchive() {
	switch {
	case t.target == "":
		t.say("archive         not seen: it may be newer than this member; if you have one, give it with --archive")
	case t.ArchiveErr != nil:
		t.say("archive         not seen, and it may be newer than this member: %s: %v", t.target, t.ArchiveErr)
	}
	for _, a := range t.Archived {
		t.say("archive         history %s: index %d, written %s, entry %d", a.History, a.Index, written(time.Unix(0, a.Time)), a.Sequence)
		if a.Whole < a.Index {
			t.say("                but it has a gap: a restore reaches only index %d; prefer a member that goes further", a.Whole)
		}
	}
}

// finding says which data is the newest.
func (t *recoveryText) finding() string {
	name := t.Identity.Name
	if later := t.Successor(); later != nil {
		return fmt.Sprintf("The cluster was restored or recovered without %s, and continues on %s.\n"+
			"To give that up instead, stop all members of recovery epoch %d, and run this command again.",
			name, later.Identity.Name, later.Identity.RecoveryEpoch)
	}
	switch {
	case t.LaterEpoch > 0:
		return fmt.Sprintf("The cluster was restored or recovered without %s, on %s.\n"+
			"No member of that history answers now. Choose one history.", name, t.LaterMember)
	case t.NewerArchive() != nil:
		return "The archive has the newest data."
	case t.Witness(t.Survivor) != nil:
		witness := t.Witness(t.Survivor).Identity.Name
		return fmt.Sprintf("This disk is an older copy. First, on the host of %s:\n  %s", witness, t.commands.look(witness, t.target))
	}
	return fmt.Sprintf("%s has the newest data that was seen.\n"+
		"If a majority can still start on its latest data, start it: %s.", name, t.LossOfStart())
}

// sayDropped says how to get back what the chosen history lacks.
func (t *recoveryText) sayDropped() {
	t.say("Afterwards, ballast dropped list SOURCE shows what is missing, from the archive or from a stopped member's data.")
}

func (t *recoveryText) offerRecovery() {
	t.say("Continue with %s alone.", t.Identity.Name)
	t.say("What is lost:   every change that was acknowledged after index %d, on the disks of a majority without this one.", t.Index)
	if a := t.NewerArchive(); a != nil {
		t.say("                That includes what the archive has from %s to %s.", written(t.At), written(time.Unix(0, a.Time)))
	}
	for _, s := range t.Compared {
		if t.Witness(s) != nil {
			t.say("                That includes what %s has acknowledged since it came back on an older disk.", s.Identity.Name)
		}
	}
	t.sayLostHistory()
	t.say("What appears:   changes up to index %d whose callers were told nothing take effect; a retry with the same id finds them.", t.Index)
	t.say("Members:        given up, and refused from then on: %s.", t.Lost())
	t.say("Kept:           what this directory holds now, in %s/before-recovery-EPOCH.", t.Dir)
	t.say("  %s", t.commands.confirm(t.Identity.Name, t.Phrase(offline.Recover)))
}

func (t *recoveryText) offerSetAside() {
	name := t.Identity.Name
	a := t.archiveToRestore()
	if a != nil {
		t.say("Restore the archive. Stop the other members that have data first, or set their data aside too.")
		t.say("What is lost:   every change that was acknowledged after %s, the archive's end.", written(time.Unix(0, a.Time)))
	} else {
		t.say("Let %s join the other history as a new member.", name)
		t.say("What is lost:   the changes that only this history has; they stay in this directory.")
	}
	t.sayNeededHistory()
	t.say("Kept:           this directory, as %s.old-TIME.", t.Dir)
	t.say("  %s", t.commands.confirm(name, t.Phrase(offline.SetAside)))
	if a != nil {
		t.say("  %s", t.commands.restore(name, t.target, a.History.String()))
	}
}

// archiveToRestore returns the history that follows SetAside, or nil if the member joins others.
func (t *recoveryText) archiveToRestore() *offline.Archived {
	if t.Successor() != nil || t.LaterEpoch > 0 {
		return nil
	}
	return t.NewerArchive()
}

func (t *recoveryText) offerGiveUp() {
	t.say("Give up that restore or recovery, and write to this history again. Do so on each member that has stopped writing.")
	t.say("What is lost:   every change that was acknowledged in recovery epoch %d; keep the data of its members.", t.LaterEpoch)
	if t.History.Lacks() > 0 {
		t.say("Also lost:      %s of the history, unless another old member has them.", t.History.Missing)
	}
	t.say("  %s", t.commands.confirm(t.Identity.Name, t.Phrase(offline.GiveUp)))
}

func written(at time.Time) string {
	if at.IsZero() {
		return "at a time that is not known"
	}
	return at.UTC().Format(time.RFC3339)
}

// outcome says what was done, and how to continue.
func (t *recoveryText) outcome(done offline.Done) string {
	name := t.Identity.Name
	start := "start this member, and look at it: ballast status"
	if t.Running {
		start = "this member starts again by itself; look at it: ballast status"
	}
	switch done.Step {
	case offline.Recover:
		t.say("recovered %s as the only member of cluster %s, recovery epoch %d; what was there is in %s",
			name, t.Identity.ClusterID, done.Epoch, done.Kept)
		t.say("1. %s", start)
		t.sayFill()
		t.sayAfterRecovery(done)
	case offline.SetAside:
		t.say("the data of %s is now in %s", name, done.Kept)
		t.sayAfterSetAside(start)
	case offline.GiveUp:
		t.say("%s has given up recovery epoch %d, and stops writing again if a member of that epoch answers", name, t.LaterEpoch)
		t.say("1. %s", start)
		t.say("2. do the same on each member that has stopped writing")
		t.say("3. see what only that epoch has: ballast dropped list DATA_DIRECTORY_OF_ONE_OF_ITS_MEMBERS")
	}
	return t.b.String()
}

func (t *recoveryText) sayAfterRecovery(done offline.Done) {
	if t.hasPeers {
		t.say("2. the other members join by themselves once they run on empty volumes; keep the data of those that still have it")
	} else {
		t.say("2. on each other host, with its old data directory moved away and never started again:")
		t.say("   %s", t.commands.initMember(t.Identity.ClusterID, "NAME", fmt.Sprint(done.Epoch)))
		t.say("   start it, then: ballast members add ITS_OPERATOR_ADDRESS")
	}
	// The member's own old data has no dropped entries, but says which top-ups to look up.
	source := done.Kept
	if t.NewerArchive() != nil {
		source = t.target
	}
	t.say("3. before callers and top-up workers come back, get back what can be found, also the payments of cards:")
	t.say("   ballast cluster finish-restore %s --all --processor URL", activity.ShellWord(source))
	t.say("   URL is that of your top-up workers; add --secret-file with their secret. If you have none, give no --processor.")
	t.say("   Add --postgres with your sink's database.")
}

func (t *recoveryText) sayAfterSetAside(start string) {
	name := t.Identity.Name
	if a := t.archiveToRestore(); a != nil {
		t.say("next, with --identity FILE if the archive is encrypted:\n  %s", t.commands.restore(name, t.target, a.History.String()))
		return
	}
	if t.hasPeers {
		t.say("next: %s", start)
		return
	}
	epoch := "EPOCH"
	if later := t.Successor(); later != nil {
		epoch = fmt.Sprint(later.Identity.RecoveryEpoch)
	} else if t.LaterEpoch > 0 {
		epoch = fmt.Sprint(t.LaterEpoch)
	}
	t.say("next:\n  %s", t.commands.initMember(t.Identity.ClusterID, name, epoch))
	t.say("start it, then: ballast members add ITS_OPERATOR_ADDRESS")
}
