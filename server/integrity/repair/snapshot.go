package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// ErrNoSource: no other member of the cluster is known that could send a snapshot.
var ErrNoSource = errors.New("no other member of the cluster is known")

// Members asks other members, one at a time. Both calls must return by themselves if a member does
// not answer.
type Members interface {
	FetchManifest(ctx context.Context, m raft.Server) ([]byte, error)
	FetchPages(ctx context.Context, m raft.Server, index, term uint64, wants []byte, got func(items []byte) error) error
}

// SnapshotConfig configures Snapshot.
type SnapshotConfig struct {
	// Peers are the other members, as last known.
	Peers   []raft.Server
	Members Members
	// Install receives the snapshot with a manifest, pulls its pages, and makes it the newest one.
	// snapshots.RaftStore's Repair does this.
	Install func(ctx context.Context, manifest []byte, from pull.Puller, progress func(pull.Progress)) error
	// Least is the lowest useful index.
	Least uint64
	// Own is the manifest of this member's damaged snapshot, or nil if it is lost or not trusted.
	// Damaged is that snapshot's index.
	Own     []byte
	Damaged uint64
	// Stuck, if set, is called after each round that failed. Its argument is nil unless every known
	// snapshot lacks pages. If no snapshot is known, the argument names no pages.
	Stuck  func(*snapshots.MissingError)
	Logger hclog.Logger
	// Alive is called from time to time, even if no member answers. It may be nil.
	Alive func()
	// Pause is the pause between two rounds over all members. Default 2 s.
	Pause time.Duration
}

// offer is a manifest that a member has sent.
type offer struct {
	snapshots.Offer
	from     raft.Server // zero: this member
	older    bool        // than this member's damaged snapshot
	manifest []byte
	alike    int // number of members that offer the same snapshot, including this one
}

// agreeRounds is how many rounds to wait for members that may still agree on a snapshot. One of
// them may be about to publish it.
const agreeRounds = 5

// Snapshot fetches a snapshot from the other members, before this member takes part in anything. It
// goes round all members until it has one or ctx ends.
//
// It prefers the newest snapshot that a majority of all members offers. If a majority offers
// snapshots, but not the same one, it waits some rounds for agreement. After that, or if too few
// members answer, it takes the newest snapshot, and of equally new ones the one that most members
// offer. Next is this member's own snapshot, with the damaged pages from others, and then an older
// one. Offers that have failed are tried again in turn.
func Snapshot(ctx context.Context, cfg SnapshotConfig) (snapshots.Offer, error) {
	if cfg.Pause == 0 {
		cfg.Pause = 2 * time.Second
	}
	failed := map[raft.ServerID]failure{}
	for round := 1; ; round++ {
		offers, silent, why := collect(ctx, &cfg)
		majority, others := (len(cfg.Peers)+1)/2+1, len(offers)
		countAlike(offers)
		if own, err := snapshots.ReadOffer(cfg.Own); err == nil && own.Index >= cfg.Least {
			offers = append(offers, offer{Offer: own, manifest: cfg.Own})
		}
		rank(offers, failed, majority)
		switch {
		case len(offers) == 0:
		case offers[0].from.ID != "" && offers[0].alike < majority && others >= majority && round <= agreeRounds:
			why = append(why, fmt.Errorf("%d members offer a snapshot, but fewer than %d of them offer the same one", others, majority))
		default:
			err := install(ctx, &cfg, &offers[0])
			if err == nil {
				return offers[0].Offer, nil
			}
			failed[offers[0].from.ID] = failure{round: round, index: offers[0].Index, err: err}
			why = append(why, err)
		}
		if ctx.Err() != nil {
			return snapshots.Offer{}, fmt.Errorf("no snapshot could be fetched from another member: %w", context.Cause(ctx))
		}
		lack := shortage(offers, failed, silent)
		if len(cfg.Peers) == 0 {
			if lack == nil { // the snapshot may be complete
				return snapshots.Offer{}, errors.Join(why...)
			}
			return snapshots.Offer{}, ErrNoSource
		}
		if cfg.Alive != nil {
			cfg.Alive()
		}
		if cfg.Stuck != nil {
			cfg.Stuck(lack)
		}
		cfg.Logger.Warn("no snapshot was had from another member; it is tried again",
			"round", round, "members", len(cfg.Peers), "error", errors.Join(why...))
		_ = wait.For(ctx, cfg.Pause)
	}
}

// failure is the last attempt with a member's offer.
type failure struct {
	round int
	index uint64
	err   error
}

// shortage returns what the newest offer lacks, with all members that have not answered. It returns
// nil if any offer is untried, or has failed for another reason.
func shortage(offers []offer, failed map[raft.ServerID]failure, silent []raft.ServerID) *snapshots.MissingError {
	var lack snapshots.MissingError
	for _, o := range offers {
		last := failed[o.from.ID]
		missing, ok := errors.AsType[*snapshots.MissingError](last.err)
		if !ok || last.index != o.Index {
			return nil
		}
		silent = append(silent, missing.Silent...)
		if missing.Index > lack.Index {
			lack = *missing
		}
	}
	slices.Sort(silent)
	lack.Silent = slices.Compact(silent)
	return &lack
}

func countAlike(offers []offer) {
	for i := range offers {
		for j := range offers {
			if offers[i].Offer == offers[j].Offer {
				offers[i].alike++
			}
		}
	}
}

// rank sorts offers, best first.
func rank(offers []offer, failed map[raft.ServerID]failure, majority int) {
	class := func(o offer) int {
		switch {
		case o.older:
			return 2
		case o.alike < majority:
			return 1
		}
		return 0
	}
	slices.SortStableFunc(offers, func(a, b offer) int {
		return cmp.Or(failed[a.from.ID].round-failed[b.from.ID].round, class(a)-class(b), cmp.Compare(b.Index, a.Index), b.alike-a.alike)
	})
}

// collect asks every member for its newest snapshot's manifest, and keeps the useful ones.
func collect(ctx context.Context, cfg *SnapshotConfig) (offers []offer, silent []raft.ServerID, why []error) {
	for _, m := range cfg.Peers {
		if ctx.Err() != nil {
			return offers, silent, why
		}
		manifest, err := cfg.Members.FetchManifest(ctx, m)
		if err != nil && !errors.Is(err, pull.ErrNotHere) {
			silent = append(silent, m.ID)
		}
		o := offer{from: m, manifest: manifest}
		if err == nil {
			o.Offer, err = snapshots.ReadOffer(manifest)
		}
		if err == nil && o.Index < cfg.Least {
			err = fmt.Errorf("%s has a snapshot of index %d, but index %d or later is needed", m.ID, o.Index, cfg.Least)
		}
		if err != nil {
			why = append(why, err)
			continue
		}
		o.older = o.Index < cfg.Damaged
		offers = append(offers, o)
	}
	return offers, silent, why
}

// install receives one offered snapshot, and logs its progress from time to time.
func install(ctx context.Context, cfg *SnapshotConfig, o *offer) error {
	from := cmp.Or(o.from.ID, "this member")
	cfg.Logger.Info("a snapshot is taken in from another member", "from", from, "index", o.Index, "term", o.Term, "pages", o.Pages)
	said := time.Now()
	err := cfg.Install(ctx, o.manifest, &source{cfg: cfg, offered: o.from.ID}, func(p pull.Progress) {
		if time.Since(said) < 5*time.Second {
			return
		}
		said = time.Now()
		cfg.Logger.Info("taking in a snapshot", "phase", p.Phase, "pages_done", p.PagesDone, "pages", p.PagesTotal, "reused", p.PagesReused,
			"bytes", p.BytesFromLeader+p.BytesFromOthers)
	})
	if err != nil {
		return fmt.Errorf("the snapshot of index %d that %s offers could not be installed: %w", o.Index, from, err)
	}
	return nil
}

// source pulls pages from all members. The one that offered the snapshot comes last.
type source struct {
	cfg     *SnapshotConfig
	offered raft.ServerID
}

// Sources implements pull.Puller.
func (s *source) Sources() (list []pull.Source) {
	for _, last := range []bool{false, true} {
		for _, m := range s.cfg.Peers {
			if (m.ID == s.offered) == last {
				list = append(list, pull.Source{ID: m.ID, Address: m.Address, Leader: last})
			}
		}
	}
	return list
}

// Pull implements pull.Puller.
func (s *source) Pull(ctx context.Context, from pull.Source, index, term uint64, wants []byte, got func(items []byte) error) error {
	return s.cfg.Members.FetchPages(ctx, raft.Server{ID: from.ID, Address: from.Address}, index, term, wants, got)
}
