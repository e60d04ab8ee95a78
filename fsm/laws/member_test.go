package laws

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"io"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/vfs"
)

// maxTicks is how many ticks in a row may leave something due. More are an endless loop.
const maxTicks = 1000

// member is a whole state machine that a run plays on. It does for an operation what a leader does.
type member struct {
	*run
	t       *testing.T
	disk    vfs.FS
	machine *fsm.FSM
	store   *sums.Store
	// sumsDir has the summaries, which need real files.
	sumsDir string
	index   uint64
	ticks   int
}

// newMember returns the only member of a new cluster.
func newMember(t *testing.T, now int64, version uint32, hasTestClock bool) *member {
	m := &member{run: &run{now: now, firsts: map[string]uint64{}}, t: t, disk: vfs.NewMem(), sumsDir: t.TempDir()}
	m.member = m
	m.open()
	if hasTestClock {
		m.must(m.propose(proposal.EncodeStartClock(now, fsm.FirstVersion, version)).Err)
	} else {
		m.call(call{version: version})
	}
	return m
}

func (m *member) must(err error) {
	m.t.Helper()
	testcheck.Must(m.t, err)
}

func (m *member) open() {
	var err error
	m.machine, err = fsm.Open(fsm.Config{Dir: "/", FS: m.disk, SegmentBytes: 1 << 12, Fatal: func(err error) { m.t.Errorf("fatal: %v", err) }})
	m.must(err)
	m.store = sums.New(sums.Config{
		Machine: m.machine, Dir: m.sumsDir, Logger: hclog.NewNullLogger(), SummaryEntries: 16 + uint64(len(m.entries))/8, MergeFiles: 2,
		PassAccounts: 4,
	})
	m.takeState()
}

// takeState lets the run read the state without a lock. Only the test's goroutine changes it.
func (m *member) takeState() { m.machine.Read(func(s *ledger.State) { m.state = s }) }

// close is not deferred, because a panic may have left the state machine locked.
func (m *member) close() {
	m.must(m.machine.Halted())
	m.must(m.machine.Close())
}

// propose applies a proposal, and gives the run the new entries.
func (m *member) propose(data []byte) *fsm.Response {
	m.index++
	response := m.machine.Apply(&raft.Log{Index: m.index, Term: 1, Type: raft.LogCommand, Data: data}).(*fsm.Response)
	m.must(m.machine.Halted())
	for uint64(len(m.entries)) < m.state.Sequence() {
		b, err := m.machine.ReadJournal(uint64(len(m.entries)), 1<<16)
		m.must(err)
		m.addEntries(b)
	}
	return response
}

// apply is run.call. It previews operations first, and does not mind if a raise is refused.
func (m *member) apply(c call) []format.Result {
	version := m.machine.ClusterVersion()
	if m.state.HasTestClock() && c.now > m.state.LogTime() {
		advance := format.ClockAdvance{To: c.now}
		binary.LittleEndian.PutUint64(advance.ID[:], m.index)
		m.propose(proposal.EncodeAdvanceClock(c.now, version, advance))
		m.now = m.state.LogTime() // the advance may have been too long
		c.now = m.now
	}
	if len(c.ops) > 0 {
		for i := range c.ops { // a request has one caller
			c.ops[i].Caller = c.ops[0].Caller
		}
		if m.machine.RemembersSince() != 0 {
			m.must(m.machine.Recall(m.t.Context(), c.ops))
		}
		if preview, ok := m.state.At(c.now).Preview(c.ops); ok {
			for i := range preview.Results {
				preview.RefuserOf(&preview.Results[i], c.now)
			}
		}
	}
	results := m.propose(c.encode(version)).Results
	for i := range results {
		m.state.RefuserOf(&results[i], c.now)
		m.state.Outlived(&c.ops[i])
	}
	m.ticks++
	if at, ok := m.state.NextDue(); !ok || at > c.now || len(c.ops) > 0 {
		m.ticks = 0
	}
	if m.ticks > maxTicks {
		m.t.Fatalf("something is still due after %d ticks", maxTicks)
	}
	return results
}

// admit completes run.resolve with what only extreme actions have.
func (m *member) admit(a *action, op *format.Operation) {
	op.Attempt = max(1, a.Attempt)
	op.IssuedAt = cmp.Or(a.IssuedAt, m.now)
	op.Searched = 0
	if a.Entry != 0 { // any entry, which need not exist
		op.Entry, op.Original, op.Facts = a.Entry, format.Original{}, nil
		if a.Entry <= uint64(len(m.entries)) {
			e := &m.entries[a.Entry-1]
			op.Original, op.Facts = format.OriginalOf(e), &format.Facts{Source: format.SourceOf(e)}
		}
	}
	switch version := m.state.Version(); {
	case version < format.Version3:
		op.Facts = nil
	case version < format.Version4 && op.GetFacts().Source != nil:
		op.Facts.Source.CountedCode = 0
	}
	if op.Kind == format.KindSetAllowance || op.Kind == format.KindSetVelocity {
		op.Facts = m.zonesFor(op.GetTerms())
	}
	if a.Facts != nil {
		op.Facts = a.Facts
	}
}

// zonesFor returns the zones that terms name and the state lacks, or nil.
func (m *member) zonesFor(t *format.Terms) *format.Facts {
	var facts format.Facts
	for _, z := range zones() {
		isNamed := t.Allowance != nil && t.Allowance.Zone == z.Name ||
			slices.ContainsFunc(t.Caps, func(c format.CalendarCap) bool { return c.Zone == z.Name })
		if isNamed && !m.state.HasZone(&z) {
			facts.Zones = append(facts.Zones, z)
		}
	}
	if facts.Zones == nil {
		return nil
	}
	return &facts
}

// restart takes a snapshot, and goes on with a new state machine that has restored it.
func (m *member) restart() {
	mark, err := m.machine.PinExact()
	m.must(err)
	var s snapshot
	m.must(mark.Write(&s))
	mark.Release()
	before := m.state.Space().Digest()
	m.close()
	m.open()
	m.must(m.machine.Restore(&s))
	m.takeState()
	if after := m.state.Space().RecomputeDigest(); after != before {
		m.t.Fatalf("the digest is %v after a restore, want %v", after, before)
	}
}

func (m *member) summarize() { m.must(m.store.Summarize(m.t.Context(), false)) }

// snapshot is an fsm.PageSink and an fsm.PageSource in memory.
type snapshot struct {
	io.ReadCloser
	meta  []byte
	pages []page.Page
}

func (s *snapshot) Changed(page.ID, uint64) bool { return true }

func (s *snapshot) Page(p page.Page) error {
	p.Data = bytes.Clone(p.Data)
	s.pages = append(s.pages, p)
	return nil
}

func (s *snapshot) Finish(_ page.Digest, meta []byte) error {
	s.meta = meta
	return nil
}

func (s *snapshot) Meta() []byte { return s.meta }

func (s *snapshot) Walk(yield func(page.Page) error) error {
	for _, p := range s.pages {
		if err := yield(p); err != nil {
			return err
		}
	}
	return nil
}
