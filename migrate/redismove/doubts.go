package redismove

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/ballastdb/ballast/migrate/redisids"
	"github.com/ballastdb/ballast/views/activity"
)

// DefaultClaimTime is the longest time that a program is taken to need from claiming an id to
// moving the money.
const DefaultClaimTime = 10 * time.Second

// settledPrefix makes the id under which an operator books the payment of an id in doubt.
const settledPrefix = "settled:"

// Why an id is in doubt.
const (
	// Released: Redis has lost the id before its expiry.
	Released = "released"
	// Recent: the id was written so shortly before writes stopped that its payment may be missing.
	Recent = "recent"
	// earlier: the id was Recent at a switch from which the operator has gone back.
	earlier = "earlier"
	// unlisted: Redis has lost the id, but that may be routine. The id becomes Released at a
	// switch, unless only scripts write ids.
	unlisted = "unlisted"
)

// Doubt is the id of a payment that may be missing.
type Doubt struct {
	ID     string `json:"id"`
	Reason string `json:"reason"`
	// Command books the payment, once its account and amount are filled in.
	Command string `json:"command"`
}

// doubtNotes keep the ids in doubt for a mover that is started again.
type doubtNotes struct {
	Reasons map[string]string // by id
	// Since is set from just before writes stop until all claims of that moment have been read.
	// Ids from this time on are in doubt.
	Since time.Time `json:",omitzero"`
	// OnlyInRedis has the markers that were listed as unmoved, each as its possible ids. Redis may
	// lose a marker by its expiry or by another restart, and this note is then the only trace.
	OnlyInRedis [][]string `json:",omitempty"`
}

func (m *mover) doubtsPath() string { return filepath.Join(m.Dir, "doubts.json") }

func (m *mover) loadDoubts() error {
	m.doubts.Reasons = map[string]string{}
	err := load(m.doubtsPath(), &m.doubts)
	m.board.setDoubts(m.doubts.Reasons)
	return err
}

// longestClaimWait is for how long a switch waits by itself.
const longestClaimWait = time.Minute

// claimWait returns how long it takes until the ids that the mover has found, and whose age it does
// not know, are too old to be in doubt.
func (m *mover) claimWait(r *request) time.Duration {
	if !m.bringsIDs() || r.OnlyScripts {
		return 0
	}
	return r.ClaimTime - time.Since(m.idsScanned)
}

func (m *mover) awaitClaims(ctx context.Context, r *request) error {
	left := func() time.Duration { return m.claimWait(r) }
	if left() <= 0 {
		return nil
	}
	m.board.note("The switch waits %.1f s, because the mover does not know how old the first ids are (--claim-time).", left().Seconds())
	for left() > 0 {
		if err := inOrder(ctx, r.checkWanted, m.pass, func(ctx context.Context) error { return sleep(ctx, passEvery) }); err != nil {
			return err
		}
	}
	return nil
}

// openDoubts notes that writes are about to stop. A stop can cut a claim off from its payment even
// if the switch then fails, or the mover is killed.
func (m *mover) openDoubts(r *request, since time.Time) error {
	if !m.bringsIDs() || r.OnlyScripts {
		return nil
	}
	m.doubts.Since = since
	return m.saveDoubts(since)
}

// updateDoubts saves each release at once, because it later looks like an expiry. It also completes
// the list after a stop, so all ids must have been read since that stop.
func (m *mover) updateDoubts() error {
	since := m.doubts.Since
	if !m.phase.copiesFromRedis() || since.IsZero() && maps.Equal(m.doubts.Reasons, m.presentDoubts(false)) {
		return nil
	}
	m.doubts.Since = time.Time{}
	return m.saveDoubts(since)
}

func (m *mover) saveDoubts(since time.Time) error {
	m.doubts.Reasons = m.presentDoubts(!since.IsZero())
	if !since.IsZero() {
		for _, id := range m.carrier.ClaimedSince(since) {
			m.doubts.Reasons[id] = Recent
		}
	}
	m.board.setDoubts(m.doubts.Reasons)
	return store(m.doubtsPath(), m.doubts)
}

// presentDoubts returns the claims that earlier stops may have cut off, and those that are released
// now. A program may have claimed an id again that was released earlier. withRoutine also lists the
// losses that may be routine, and they stay listed once they are saved.
func (m *mover) presentDoubts(withRoutine bool) map[string]string {
	reasons := map[string]string{}
	for id, loss := range m.carrier.Released() {
		reasons[id] = unlisted
		if withRoutine || loss == redisids.Unexpected || m.doubts.Reasons[id] == Released {
			reasons[id] = Released
		}
	}
	for id, reason := range m.doubts.Reasons {
		if reason == Recent || reason == earlier && reasons[id] != Released {
			reasons[id] = reason
		}
	}
	return reasons
}

// closeDoubts sets the list of a switch aside, so that the next switch lists only its own ids.
func (m *mover) closeDoubts() error {
	for id, reason := range m.doubts.Reasons {
		if reason == Recent {
			m.doubts.Reasons[id] = earlier
		}
	}
	m.board.setDoubts(m.doubts.Reasons)
	return store(m.doubtsPath(), m.doubts)
}

// unsettled lists the ids in doubt whose payments no operator has booked.
func (m *mover) unsettled(reasons map[string]string) (doubts, ofEarlierSwitches []Doubt) {
	for _, id := range slices.Sorted(maps.Keys(reasons)) {
		d := Doubt{id, reasons[id], "ballast credit ACCOUNT AMOUNT --id " + activity.ShellWord(settledPrefix+id)}
		switch {
		case d.Reason == unlisted, m.feed.isSettled(id):
		case d.Reason == earlier:
			d.Reason = Recent
			ofEarlierSwitches = append(ofEarlierSwitches, d)
		default:
			doubts = append(doubts, d)
		}
	}
	return doubts, ofEarlierSwitches
}
