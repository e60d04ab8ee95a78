package leader

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

const (
	// distanceStep is the unit in which round trips are compared, so that jitter does not decide.
	distanceStep = 5 * time.Millisecond
	// transitTime is how long a candidate may take to store the entries that are on their way.
	transitTime = 100 * time.Millisecond
)

// candidate is a voter that could take the lead.
type candidate struct {
	cluster.Answer
	behind, stalled, narrow, preferred bool
	// roundTrip is 0 if it is not known.
	roundTrip time.Duration
}

// best finds the other voter that is most suitable to lead.
func (t *Transfers) best(ctx context.Context, configuration raft.Configuration) (raft.Server, *outcome.Failure) {
	preferred, _ := cluster.FindKey(configuration, t.cfg.Settings().PreferredLeader)
	commit := t.cfg.Raft.CommitIndex()
	var candidates []candidate
	reason := "there is no other voter"
	for _, a := range cluster.AskVoters(ctx, t.cfg.Peers, t.cfg.Roster, configuration, t.cfg.LocalID) {
		if a.Err != nil {
			reason = a.Err.Error()
			continue
		}
		c := candidate{Answer: a, behind: a.Progress.LastIndex+cluster.MaxLag < commit, preferred: a.Server.ID == preferred.ID}
		if t.cfg.Succession != nil {
			c.roundTrip, c.narrow = t.cfg.Succession.Link(a.Server.ID)
		}
		candidates = append(candidates, c)
	}
	if len(candidates) == 0 {
		return raft.Server{}, outcome.Precondition("no other voter can lead: %s", reason)
	}
	for {
		slices.SortStableFunc(candidates, compareCandidates)
		first := &candidates[0]
		if len(candidates) == 1 || first.stalled || t.reaches(ctx, first.Answer, commit) {
			return first.Server, nil
		}
		first.stalled = true
	}
}

// reaches reports whether a voter has the log up to index, at the latest after transitTime. In a
// quiet cluster, a voter that gets no entries takes long to fall behind by cluster.MaxLag.
func (t *Transfers) reaches(ctx context.Context, a cluster.Answer, index uint64) bool {
	if a.Progress.LastIndex >= index {
		return true
	}
	if wait.For(ctx, transitTime) != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, cluster.AskTimeout)
	defer cancel()
	p, err := t.cfg.Peers.Progress(ctx, cluster.KnownMember(t.cfg.Roster, a.Server))
	return err == nil && p.LastIndex >= index
}

// compareCandidates puts the better leader first. The first difference decides.
func compareCandidates(a, b candidate) int {
	return cmp.Or(
		falseFirst(a.Progress.Unwell, b.Progress.Unwell),
		falseFirst(a.Progress.LowDisk, b.Progress.LowDisk),
		falseFirst(a.behind, b.behind),
		falseFirst(a.stalled, b.stalled),
		falseFirst(a.Progress.History.Lacks() > 0, b.Progress.History.Lacks() > 0),
		falseFirst(a.narrow, b.narrow),
		falseFirst(!a.preferred, !b.preferred),
		falseFirst(a.roundTrip == 0, b.roundTrip == 0),
		cmp.Compare(a.roundTrip/distanceStep, b.roundTrip/distanceStep),
		cmp.Compare(b.Progress.LastIndex, a.Progress.LastIndex),
	)
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
