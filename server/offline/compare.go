package offline

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/internal/runas"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/datadir"
)

// This file looks at all data that a recovery could continue from, and finds the steps that are
// safe.

// Step is something that an operator can do with a member's data.
type Step int

const (
	// Recover makes the member the only one of a new history.
	Recover Step = iota + 1
	// SetAside renames its data directory, so that it can join or be restored.
	SetAside
	// GiveUp lets it write again, although it has met a later recovery.
	GiveUp
)

// Archived is the end of one history in an archive.
type Archived struct {
	History archive.History
	archive.Moment
	// Term is that of the entry at Index. 0: not known.
	Term uint64
	// Whole is the newest index that a restore can reach. It is below Index after a gap.
	Whole uint64
}

// Beyond reports whether the archive has an acknowledged entry that a member lacks.
func (a Archived) Beyond(s *Survivor) bool {
	if a.History.Epoch != s.Identity.RecoveryEpoch {
		return time.Unix(0, a.Time).After(s.At)
	}
	return a.Index > s.Index || a.Term > s.Term
}

// PlanRecovery looks at the member in Dir, at the compared directories, at the members that answer
// and at the archive. It changes nothing. If no step is safe, it returns why, together with what it
// has seen, if anything. docs/runbooks/quorum-lost.md says when to use it.
func PlanRecovery(ctx context.Context, o RecoverOptions) (*Recovery, error) {
	s, err := o.own(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.fit(); err != nil {
		return nil, err
	}
	r := &Recovery{Survivor: s, options: o}
	r.Crash, _ = datadir.ReadCrash(o.Dir) // Do refuses a damaged record
	for _, dir := range o.Compare {
		other, err := Survey(dir, o.Logger)
		if err != nil {
			return nil, fmt.Errorf("compare with %s: %w", dir, err)
		}
		if err := s.comparable(other); err != nil {
			return nil, err
		}
		r.Compared = append(r.Compared, other)
	}
	if err := r.askOthers(ctx); err != nil {
		return nil, err
	}
	if o.Archive != nil {
		r.Archived, r.ArchiveErr = archived(ctx, o.Archive, s.Identity)
	}
	return r, r.decide()
}

// own describes the member in Dir. If it is running, it is asked.
func (o RecoverOptions) own(ctx context.Context) (*Survivor, error) {
	s, err := Survey(o.Dir, o.Logger)
	if refused, ok := errors.AsType[*datadir.RefusedError](err); !ok || refused.Problem != datadir.Locked {
		return s, err
	}
	identity, unreadable := datadir.ReadIdentity(o.Dir)
	if unreadable != nil {
		return nil, err
	}
	answers, failed := o.Ask(ctx, identity, []string{o.Address})
	if failed != nil {
		return nil, failed
	}
	if len(answers) == 0 || answers[0].Untold || answers[0].Identity.Incarnation != identity.Incarnation {
		return nil, err
	}
	answers[0].Dir = o.Dir
	return answers[0], nil
}

// askOthers adds the members that answer to Compared, and names the others in Silent.
func (r *Recovery) askOthers(ctx context.Context) error {
	addresses := slices.Clone(r.options.Peers)
	for _, m := range r.Members {
		addresses = append(addresses, string(m.Address))
	}
	slices.Sort(addresses)
	answers, err := r.options.Ask(ctx, r.Identity, slices.Compact(addresses))
	if err != nil {
		return err
	}
	for _, a := range answers {
		if len(a.Members) > 0 && a.Identity.RecoveryEpoch >= r.Identity.RecoveryEpoch && r.find(a.id()) == nil {
			r.Compared = append(r.Compared, a)
		}
	}
	for _, m := range r.Members {
		if !slices.ContainsFunc(r.All(), func(s *Survivor) bool { return s.id() == m.ID }) {
			r.Silent = append(r.Silent, m)
		}
	}
	return nil
}

// find returns the survivor, or the running member, with this id. nil: there is none.
func (r *Recovery) find(id raft.ServerID) *Survivor {
	for _, s := range r.All() {
		if s.id() == id && (s.Running || s == r.Survivor) {
			return s
		}
	}
	return nil
}

// All returns the survivor and the compared members.
func (r *Recovery) All() []*Survivor { return append([]*Survivor{r.Survivor}, r.Compared...) }

// archived returns the ends of the member's history and of later ones. It needs no key.
func archived(ctx context.Context, from store.Store, id datadir.Identity) (ends []Archived, err error) {
	histories, err := archive.Histories(ctx, from)
	if err != nil {
		return nil, err
	}
	for _, h := range histories {
		if h.Cluster != id.ClusterID || h.Epoch < id.RecoveryEpoch {
			continue
		}
		catalog, err := (&archive.Archive{Store: from, History: h}).Catalog(ctx)
		if err != nil {
			return nil, err
		}
		end := Archived{History: h, Moment: catalog.Newest()}
		if i := slices.IndexFunc(catalog.Logs, func(l archive.Log) bool { return l.HasPoint && l.End == end.Moment }); i >= 0 {
			if header, err := catalog.Check(ctx, catalog.Logs[i].Name()); err == nil && header.Point != nil {
				end.Term = header.Point.Term
			}
		}
		windows, err := catalog.Windows(ctx)
		switch {
		case err != nil: // no gap is known
			end.Whole = end.Index
		case len(windows) > 0:
			end.Whole = windows[len(windows)-1].To.Index
		}
		if end.Index > 0 {
			ends = append(ends, end)
		}
	}
	if len(ends) == 0 {
		return nil, fmt.Errorf("the archive has no data of cluster %s with recovery epoch %d or later", id.ClusterID, id.RecoveryEpoch)
	}
	return ends, nil
}

// Witness returns a member with proof that s has lost entries, or nil.
func (r *Recovery) Witness(s *Survivor) *Survivor {
	for _, w := range r.All() {
		proof := slices.Contains(w.RolledBack, string(s.id())) || !s.Untold && w.heard[string(s.id())] > s.Index
		if proof && w.id() != s.id() && w.Identity.RecoveryEpoch == s.Identity.RecoveryEpoch {
			return w
		}
	}
	return nil
}

// Newest returns the member of the survivor's history that has the most, without those that have
// lost entries. nil: all have.
func (r *Recovery) Newest() (newest *Survivor) {
	for _, s := range r.All() {
		if s.Identity.RecoveryEpoch == r.Identity.RecoveryEpoch && r.Witness(s) == nil && (newest == nil || s.Beyond(newest)) {
			newest = s
		}
	}
	return newest
}

// NewerArchive returns the latest history in the archive that has more than every member, or nil.
func (r *Recovery) NewerArchive() *Archived {
	newest := r.Newest()
	for _, a := range slices.Backward(r.Archived) {
		if newest == nil || a.Beyond(newest) {
			return &a
		}
	}
	return nil
}

// Successor returns a running member of a later recovery epoch, or nil.
func (r *Recovery) Successor() *Survivor {
	for _, s := range r.Compared {
		if s.Identity.RecoveryEpoch > r.Identity.RecoveryEpoch {
			return s
		}
	}
	return nil
}

// decide sets Steps, or returns why there is none.
func (r *Recovery) decide() error {
	if r.Successor() != nil {
		r.Steps = []Step{SetAside}
		return nil
	}
	if r.LaterEpoch > 0 {
		r.Steps = []Step{SetAside, GiveUp}
		return nil
	}
	if err := r.checkLost(); err != nil {
		return err
	}
	if r.NewerArchive() != nil || r.Witness(r.Survivor) != nil {
		r.Steps = []Step{SetAside}
	}
	if other := r.Newest(); other == r.Survivor {
		r.Steps = append(r.Steps, Recover)
	} else if r.Steps == nil {
		return &NewerError{Newer: other, Own: r.Survivor}
	}
	return nil
}

// NewerError refuses a recovery, because another member has more.
type NewerError struct{ Newer, Own *Survivor }

// Error implements error.
func (e *NewerError) Error() string {
	rest := "which has everything that this one has"
	if e.Own.History.CanFill(e.Newer.History) {
		rest = fmt.Sprintf("but keep this disk for ballast history fill: that member lacks %s of the history", e.Newer.History.Missing)
	} else if e.Newer.History.End == 0 && e.Newer.Running {
		rest = "but keep this disk: that member does not say whether it has the whole history"
	}
	return fmt.Sprintf("%s goes to index %d of term %d, and %s only to index %d of term %d: recover that member instead, %s",
		e.Newer.Identity.Name, e.Newer.Index, e.Newer.Term, e.Own.Identity.Name, e.Own.Index, e.Own.Term, rest)
}

// checkLost returns an error if the cluster has a majority, or may get one beside a recovered
// member.
func (r *Recovery) checkLost() error {
	voters, present := 0, 0
	for _, m := range r.Members {
		if m.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s := r.find(m.ID); s != nil && r.Witness(s) == nil {
			present++
		}
	}
	for _, s := range slices.Backward(r.All()) { // the others first
		name := s.Identity.Name
		switch {
		case !s.Running:
		case s != r.Survivor && r.Witness(s) != nil:
			return fmt.Errorf("%s has lost acknowledged entries, and is running: stop it, keep its data, and run this command again", name)
		case r.replaced(s):
			return fmt.Errorf("%s runs on a data directory that a newer one has replaced: start it on the newer one, which may have "+
				"acknowledged writes; if that directory is lost, stop %[1]s, and run this command again", name)
		case s.Untold:
			return fmt.Errorf("%s answers, so it is not lost, but its release cannot report what data it has; if a majority can run, "+
				"start it (%s); if not, stop %[1]s, and compare its disk with this one (--compare)", name, r.LossOfStart())
		case s.HasLeader, present > voters/2 && r.Running:
			return fmt.Errorf("%s answers, and a majority of the voters is running: there is nothing to recover; see ballast status", name)
		case present > voters/2:
			return fmt.Errorf("%s answers, so the majority is not lost: start %s (%s); if it cannot run, stop %[1]s, "+
				"and compare its disk with this one (--compare)", name, r.Identity.Name, r.LossOfStart())
		}
	}
	return nil
}

// replaced reports whether the newest configuration has another member of the same name.
func (r *Recovery) replaced(s *Survivor) bool {
	newest := r.Newest()
	return newest != nil && slices.ContainsFunc(newest.Members, func(m raft.Server) bool {
		return m.ID != s.id() && cluster.Name(m.ID) == s.Identity.Name
	})
}

// fit returns an error if the cluster must not continue from this disk.
func (s *Survivor) fit() error {
	switch {
	case s.Log != nil:
		return fmt.Errorf("%s: %w; keep this directory, and run %s on the data directories of all members "+
			"(docs/runbooks/damaged.md)", s.Dir, s.Log, runas.Member("ballastd join-logs"))
	case s.Condemned != nil:
		return fmt.Errorf("%s: the state of this member was found wrong (%s): recover another member", s.Dir, s.Condemned.Reason)
	case len(s.Damage) > 0:
		return fmt.Errorf("%s: %s is damaged (%s): recover another member, whose disk is sound (to list all the damage: %s)",
			s.Dir, s.Damage[0].File, s.Damage[0].What, runas.Member("ballastd snapshot verify --data-dir "+s.Dir))
	case s.Index == 0:
		return fmt.Errorf("%s: this member has no data, so nothing can be recovered from it", s.Dir)
	}
	for _, m := range s.Members {
		if m.ID == s.id() {
			return nil
		}
	}
	return fmt.Errorf("%s: expected %s to be a member in its own latest configuration, found %v: "+
		"this member was removed, so recover another one",
		s.Dir, s.id(), s.Members)
}

// comparable returns an error if the other disk has another history, or is one from which the
// cluster must not continue anyway.
func (s *Survivor) comparable(other *Survivor) error {
	switch {
	case other.Log != nil || len(other.Damage) > 0:
		return s.notComparable(other)
	case other.fit() != nil:
		return fmt.Errorf("this data directory cannot be compared, so leave it out: %w", other.fit())
	case other.Identity.ClusterID != s.Identity.ClusterID:
		return fmt.Errorf("%s: expected a member of cluster %s, found cluster %s", other.Dir, s.Identity.ClusterID, other.Identity.ClusterID)
	case other.Identity.RecoveryEpoch != s.Identity.RecoveryEpoch:
		return fmt.Errorf("%s: expected a member of recovery epoch %d, found epoch %d: that member was left out of a recovery, "+
			"or was recovered itself",
			other.Dir, s.Identity.RecoveryEpoch, other.Identity.RecoveryEpoch)
	}
	return nil
}
