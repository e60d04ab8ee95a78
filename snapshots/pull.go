package snapshots

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/snapshots/pull"
)

const (
	// batchPages is how many pages are requested at a time. Pages are written as they arrive, so
	// this limits what must be requested again after a broken connection. It also limits how long
	// others wait for their turn at the source.
	batchPages = 512
	// After listEvery new pages, the staging area lists them, so that killing the process loses no
	// more than these. After saveEvery pages it makes them durable against a power failure. That
	// happens less often, because the raft log on the same disk has to wait for the fsync.
	listEvery, saveEvery = 512, 4096
	// judgeAfter is the number of requested pages after which a source is dropped if it lacked more
	// than half of them.
	judgeAfter = 256
	// maxFailures is how many times in a row, without a page in between, a source other than the
	// leader may fail.
	maxFailures = 3
	// maxIdle is the number of rounds without a page after which the staging fails. The pause
	// between rounds doubles up to maxPause.
	maxIdle  = 8
	maxPause = 2 * time.Second
)

// sourceRecord is this staging's experience with a source.
type sourceRecord struct {
	failures, asked, lacked int
	left                    bool // dropped: no longer asked
	answered                bool // its last answer was complete
	// doubted: it has sent a wrong page. It is then asked for plain pages, which it has to unpack
	// and check, so that it finds its own damage. After another wrong page, a follower is dropped.
	doubted bool
}

// MissingError names the pages of a snapshot that no source has sent.
type MissingError struct {
	Index uint64
	Pages []page.ID
	// Silent has the sources that did not answer. All others lack these pages.
	Silent []raft.ServerID
	Reason error // of the last failure
}

// Error implements error.
func (e *MissingError) Error() string {
	return fmt.Sprintf("snapshots: %d pages of index %d were not sent by any member: %v", len(e.Pages), e.Index, e.Reason)
}

// Unwrap returns the reason.
func (e *MissingError) Unwrap() error { return e.Reason }

// missing returns the error for the pages that are still wanted.
func (g *staging) missing(reason error) *MissingError {
	e := &MissingError{Index: g.theirs.Index, Reason: reason}
	for _, p := range g.wants {
		e.Pages = append(e.Pages, p.id)
	}
	for _, s := range g.from.Sources() {
		if t := g.trust[s.ID]; t == nil || !t.answered {
			e.Silent = append(e.Silent, s.ID)
		}
	}
	return e
}

// errWrongPage: a source did not send what was requested.
var errWrongPage = errors.New("snapshots: the received page is not the requested page")

// pull fetches the wanted pages. It first asks members other than the leader, each as long as it
// has most of the pages, and then asks the leader for the rest. It repeats this until nothing is
// wanted, or nothing more arrives.
func (g *staging) pull() error {
	g.progress.Phase = pull.PhasePulling
	pause := g.store.PullPause
	var last error
	for idle := 0; len(g.wants) > 0; idle++ {
		if idle > 0 {
			if err := g.sleep(pause); err != nil {
				return err
			}
			pause = min(2*pause, maxPause)
		}
		before := len(g.wants)
		if err := g.round(); err != nil {
			last = err
		}
		switch {
		case g.fault != nil:
			return g.fault
		case g.ctx.Err() != nil:
			return g.alive()
		case len(g.wants) < before:
			idle, pause = 0, g.store.PullPause
		case idle == maxIdle, len(g.from.Sources()) == 0, g.store.Store.lenient: // a repair has other snapshots to try
			return g.missing(last)
		}
	}
	return nil
}

func (g *staging) sleep(d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-g.ctx.Done():
		return g.alive()
	}
}

var errNoSource = errors.New("no member has the requested pages")

// round asks each source for the remaining pages, repeatedly while it sends some.
func (g *staging) round() error {
	last := errNoSource
	for _, s := range g.from.Sources() {
		t := g.trust[s.ID]
		if t == nil {
			t = &sourceRecord{}
			g.trust[s.ID] = t
		}
		for retry := true; retry && len(g.wants) > 0 && !t.left && !g.over(); {
			before := len(g.wants)
			err := g.pullFrom(s, t)
			t.answered = err == nil
			if t.answered {
				break
			}
			if last = err; g.over() {
				break
			}
			t.failures++
			retry = len(g.wants) < before
			if retry {
				// It makes progress; longer transfers just see more broken connections.
				t.failures = 0
			}
			wrong := errors.Is(err, errWrongPage)
			t.left = !s.Leader && (t.failures >= maxFailures || wrong && t.doubted)
			if wrong && !t.doubted {
				t.doubted = true
				retry = true // ask again at once, because a repair has only one round
			}
			g.store.Logger.Warn("cannot fetch snapshot pages from a member", "from", string(s.ID), "leader", s.Leader, "error", err, "left", t.left)
		}
	}
	g.progress.Source = ""
	return last
}

// over reports whether further requests are useless.
func (g *staging) over() bool { return g.fault != nil || g.ctx.Err() != nil }

// pullFrom requests all wanted pages from one source, until it has answered, fails, or lacks most
// of them.
func (g *staging) pullFrom(s pull.Source, t *sourceRecord) error {
	g.progress.Source = s.ID
	format := g.theirs.format
	if t.doubted {
		format = plain
	}
	todo, left := g.wants, []pending(nil)
	var err error
	for len(todo) > 0 && err == nil && !t.left {
		batch := todo[:min(len(todo), batchPages)]
		todo = todo[len(batch):]
		var lacks []pending
		lacks, err = g.pullBatch(s, format, batch)
		left = append(left, lacks...)
		if err == nil {
			t.asked, t.lacked = t.asked+len(batch), t.lacked+len(lacks)
			// In a repair, any source may have the only good copy of a page.
			t.left = !s.Leader && !g.store.Store.lenient && t.asked >= judgeAfter && 2*t.lacked > t.asked
		}
		if len(g.again) > 0 {
			todo = append(append([]pending(nil), g.again...), todo...)
			g.again = g.again[:0]
		}
	}
	g.wants = append(left, todo...)
	return err
}

// pullBatch requests a batch and stores what arrives. It returns the rest.
func (g *staging) pullBatch(s pull.Source, format fileFormat, batch []pending) (lacks []pending, err error) {
	wants := make([]want, len(batch))
	for i, p := range batch {
		wants[i] = want{id: p.id, index: g.theirs.pages[p.place].index, held: p.held}
	}
	received, next := &g.progress.BytesFromOthers, 0
	if s.Leader {
		received = &g.progress.BytesFromLeader
	}
	size := func(place int) int { return batch[place].size }
	take := func(it item) error {
		p := batch[it.place]
		g.progress.ByTable[p.id.Table] += uint64(it.bytes)
		if it.kind == itemMissing {
			lacks = append(lacks, p)
			return nil
		}
		return g.take(p, it)
	}
	err = g.from.Pull(g.ctx, s, g.theirs.Index, g.theirs.Term, encodeWants(format, wants), func(items []byte) error {
		*received += uint64(len(items))
		var err error
		next, err = decodeItems(items, next, len(batch), size, take)
		g.reportProgress()
		return err
	})
	if errors.Is(err, errItems) {
		err = fmt.Errorf("%w: %w", errWrongPage, err)
	}
	if err == nil && next < len(batch) {
		err = fmt.Errorf("snapshots: expected %d items, found %d", len(batch), next)
	}
	if g.fault == nil {
		err = errors.Join(err, g.keepTrack())
	}
	return append(lacks, batch[next:]...), err
}

// take builds the page from an item and stores it.
func (g *staging) take(p pending, it item) error {
	if it.kind == itemRecords && !g.base(p) {
		return g.whole(p)
	}
	ref := &g.theirs.pages[p.place]
	if it.apply(&g.codec, g.buf) != nil || page.Checksum(p.id, g.buf) != ref.checksum {
		if it.kind != itemRecords {
			return fmt.Errorf("%w: page %d of table %d", errWrongPage, p.id.Number, p.id.Table)
		}
		return g.whole(p)
	}
	made := page.Page{ID: p.id, Index: ref.index, RecordSize: p.size, Data: g.buf}
	here, err := g.keep(made, ref.checksum, it.blocks)
	if err != nil {
		return err
	}
	if err := g.receiver.Page(made); err != nil {
		g.fault = err
		return err
	}
	*ref = here
	g.progress.PagesDone++
	return nil
}

// base reads the held version of a page into buf. It returns false if that version is gone.
func (g *staging) base(p pending) bool {
	if p.held == 0 {
		return false
	}
	if p.area {
		ref, ok, err := g.area.get(p.id, g.buf)
		if err != nil {
			_ = g.broken(err)
		}
		return ok && err == nil && ref.index == p.held
	}
	return g.receiver.Held(p.id, g.buf) > 0
}

// whole requests the whole page from the same source, because the records were not enough.
func (g *staging) whole(p pending) error {
	if p.held == 0 {
		return fmt.Errorf("%w: received only some records of page %d of table %d, but this member has no copy to add them to",
			errWrongPage, p.id.Number, p.id.Table)
	}
	if g.fault != nil {
		return g.fault
	}
	p.held, p.area = 0, false
	g.again = append(g.again, p)
	return nil
}
