// Package redismove moves the balances of a running Redis into a ledger, and back.
//
// One process, the mover, does all the work. While Redis serves, the mover learns which accounts
// have changed from Redis's tracking and from Ballast's feed. It then reads both balances, and
// corrects the ledger. It replays no change, so it can do anything twice, and after any doubt it
// compares all accounts. While Ballast serves, the mover writes the feed to Redis (mirror.go),
// together with its position (state.go), and the comparison only reports.
//
// Which side serves is recorded in Ballast (phase.go). The fence that makes Redis refuse writes
// follows from that record (fence.go). The one exception is going back while Ballast is down, which
// is recorded in Redis (leave.go), and settled afterwards (settle.go). Programs learn the side from
// both records (turn.go). If Redis loses data while it serves, the ledger keeps that data until an
// operator has decided (rewound.go).
//
// An operator's commands reach the mover through a socket (control.go). Applied ids move with the
// balances (ids.go), and those that prove no payment are named (doubts.go). A switch begins with a
// checklist (checklist.go).
package redismove

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gomodule/redigo/redis"
	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/redisids"
)

// Options configure a mover.
type Options struct {
	// Book has the server, the rules for its keys, and the ledger's scale.
	Book   *redisbook.Book
	Ledger string
	// IDs say where Redis has the ids of the changes that it has applied.
	IDs *redisids.Rules
	// Dir is the folder for the mover's socket and its notes.
	Dir string
	// NoFence leaves it to the operator to stop Redis's writers.
	NoFence bool
	// SkipBad ignores keys that have no amount. MissingAsZero takes a deleted key for 0.
	SkipBad, MissingAsZero bool
	// Accept has those of StartRisks that the operator accepts.
	Accept []string
	// Timeout is how long an operator's command waits while Redis or Ballast is unavailable.
	Timeout time.Duration
	// Denied reports whether an error of the client means that the caller lacks a right. Describe
	// turns one into a message.
	Denied   func(error) bool
	Describe func(error) string
	// Note tells the operator something. Calls never overlap.
	Note func(format string, args ...any)
}

// What an operator can accept.
const (
	riskUsed      = "used"
	riskSource    = "source"
	riskHistory   = "history"
	riskRestore   = "restore"
	riskGap       = "gap"
	riskKeys      = "keys"
	riskOtherKeys = "other-keys"
	riskReplicas  = "replicas"
	riskScripts   = "scripts"
	riskRehearsal = "rehearsal"
	riskTerms     = "terms"
	riskIDs       = "ids"
	riskCopy      = "copy"
)

// The values of Options.Accept, and those of Request.Accept for the other steps.
var (
	StartRisks  = []string{riskUsed, riskSource, riskHistory, riskRestore, riskGap, riskKeys}
	SwitchRisks = []string{riskOtherKeys, riskReplicas, riskScripts, riskRehearsal, riskIDs}
	BackRisks   = []string{riskTerms, riskIDs, riskCopy}
	AcceptRisks = []string{riskIDs}
	FinishRisks = []string{riskReplicas, riskIDs}
)

const (
	passEvery    = 50 * time.Millisecond
	guardEvery   = time.Second
	retryPause   = 200 * time.Millisecond
	longestPause = 3 * time.Second
)

// mover is one run. Its main loop owns all fields that have no lock of their own.
type mover struct {
	Options
	client   *client.Client
	running  context.Context // of the main loop, for what outlasts a step
	feed     *feed
	board    *board
	requests chan *request
	changed  nameSet // accounts to compare

	phase        Phase
	version      uint64     // of the standby account
	recorded     uint64     // sequence number of the phase's entry
	newest       uint64     // sequence number of the mover's newest entry
	submitted    sync.Mutex // guards newest while calls overlap
	recordedTurn atomic.Int64
	servers      *servers
	guarded      time.Time
	accepted     map[string]Difference
	debtors      map[string]bool // accounts whose balance in Redis is below their floor
	// othersExcluded means that the last full scan found only balances, ids and excluded keys.
	othersExcluded bool
	// unwritten means that Redis could not take a change, whose account the next pass compares.
	unwritten bool
	carrier   *redisids.Carrier
	idsDue    time.Time
	idsSwept  time.Time
	doubts    doubtNotes
	current   *request // the step that is being taken, or nil

	// These last for one session.
	conn      redis.Conn
	run       string // the primary's identity
	tracker   *tracker
	hashes    map[string][]string // the accounts of each hash that has many
	idTracker *tracker
	state     moveState // as Redis has it
	tail      *tail     // nil until entries are written to Redis
	// idsScanned is when all ids were last read; zero if that is due.
	idsScanned time.Time
	funds      settledFunds
	// listedUnmoved means that the ids which only Redis has were listed (unmoved.go).
	listedUnmoved bool
}

// fatalError ends the mover. After any other error, it connects to Redis again.
type fatalError struct{ error }

func (e fatalError) Unwrap() error { return e.error }

func fatalf(format string, args ...any) error { return fatalError{fmt.Errorf(format, args...)} }

// Run runs a mover until ctx ends, or until it cannot go on without an operator.
func Run(ctx context.Context, c *client.Client, o Options) error {
	listener, unlock, err := listen(ctx, o.Dir)
	if err != nil {
		return err
	}
	defer unlock()
	_ = os.Remove(endIn(o.Dir)) // there is usually none
	m := &mover{Options: o, client: c, board: newBoard(o), requests: make(chan *request), accepted: map[string]Difference{}}
	m.debtors = map[string]bool{}
	m.carrier = &redisids.Carrier{Rules: o.IDs, Ledger: o.Ledger, Now: c.Now, Submit: m.submit}
	m.feed, err = openFeed(o, &m.changed)
	if err := errors.Join(err, m.loadDoubts()); err != nil {
		return err
	}
	group, running := errgroup.WithContext(ctx)
	m.running = running
	group.Go(func() error { return m.serve(running, listener) })
	group.Go(func() error { return m.feed.follow(running, c, slices.Contains(o.Accept, riskHistory), m.board.note) })
	group.Go(func() error { return m.work(running) })
	err = group.Wait()
	if ctx.Err() != nil {
		return nil
	}
	unsaved := store(endIn(o.Dir), err.Error())
	if errors.Is(err, errFinished) {
		return unsaved
	}
	return errors.Join(err, unsaved)
}

// work runs one session after the other.
func (m *mover) work(ctx context.Context) error {
	err := m.takeOver(ctx)
	if err != nil {
		return err
	}
	m.servers, err = openServers(m.Options, m.phase != notBegun)
	if err != nil {
		return err
	}
	defer m.servers.close()
	if m.phase == Finished {
		return m.cleanUp(ctx)
	}
	if m.phase.redisServes() && slices.Contains(m.Accept, riskSource) {
		m.servers.notes.Rewound = true
	}
	m.listRefused(ctx)
	for last := ""; ; {
		started := time.Now()
		err := m.session(ctx)
		if errors.As(err, new(rewoundError)) {
			return m.stopAtOldData(ctx, err)
		}
		if ctx.Err() != nil || m.phase == notBegun || errors.As(err, new(fatalError)) {
			return err
		}
		m.board.interrupt(err)
		pause := retryPause
		if err.Error() == last { // a lasting fault must not keep Redis busy with scans
			pause += min(time.Since(started), longestPause)
		}
		last = err.Error()
		if err := sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// session compares everything, and then follows the changes for as long as none can be missed.
func (m *mover) session(ctx context.Context) error {
	m.run, m.listedUnmoved = "", false
	m.hashes = map[string][]string{}
	defer m.disconnect()
	defer m.closeTail()
	err := m.guard(ctx)
	if err != nil {
		return err
	}
	primary := m.servers.primary
	m.run = primary.identity()
	m.tracker, err = track(ctx, primary.server, m.Book, m.Timeout)
	if err != nil {
		return err
	}
	defer m.tracker.close()
	if m.bringsIDs() {
		m.idTracker, err = m.trackIDs(ctx)
		if err != nil {
			return err
		}
		defer m.idTracker.close()
	}
	m.board.setTrouble("")
	m.board.note("Comparing all balances of %s with ledger %s.", primary.server, m.Ledger)
	err = inOrder(ctx, m.guard, m.markAll, m.guard, m.begin, m.bringAllIDs, m.warn)
	for err == nil {
		err = inOrder(ctx, m.pass, m.listUnmovedIfDue, m.takeRequest)
	}
	return err
}

// connect makes sure that conn is open. Redis may have closed it as idle, which loses no change.
func (m *mover) connect(ctx context.Context) error {
	if m.conn != nil {
		if _, err := redis.DoContext(m.conn, ctx, "PING"); err == nil {
			return nil
		}
		m.disconnect()
	}
	primary := m.servers.primary
	conn, err := primary.server.Dial(ctx)
	if err != nil {
		return err
	}
	m.conn = conn
	info, err := redisbook.ReadInfo(ctx, conn)
	if err == nil && info["run_id"] != primary.info["run_id"] {
		return fmt.Errorf("another process answers at %s", primary.server.Address())
	}
	return err
}

func (m *mover) disconnect() {
	if m.conn != nil {
		_ = m.conn.Close() // all answers were read
		m.conn = nil
	}
}

// caution warns in the log, and in the answer to the step that is being taken.
func (m *mover) caution(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	m.board.note("warning: %s", text)
	if m.current != nil {
		m.current.cautions = append(m.current.cautions, text)
	}
}

// guard checks that the mover still has the move and the right server, and keeps the fence as the
// phase demands.
func (m *mover) guard(ctx context.Context) error {
	defer func() { m.guarded = time.Now() }()
	if m.feed.recordedAfter(m.recorded) {
		return errTakenOver
	}
	m.servers.survey(ctx, m.servers.all)
	if err := inOrder(ctx, m.checkNotRewound, m.mendFence); err != nil {
		return err
	}
	if err := m.servers.choosePrimary(m.run); err != nil {
		return err
	}
	if err := m.guardPrimary(ctx); err != nil {
		return err
	}
	m.board.setPhase(m.phase)
	m.board.setServers(m.servers)
	m.servers.notes.Turn = m.turn()
	return errors.Join(m.servers.save(), m.feed.saveIfDue())
}

// guardPrimary checks the primary's marker and state, and keeps them as the phase demands.
func (m *mover) guardPrimary(ctx context.Context) error {
	s := m.servers
	m.state = s.primary.move
	m.IDs.Recall(m.state.IDEvidence)
	switch {
	case m.phase.redisServes():
		if err := s.checkMarker(s.primary.marker); err != nil {
			return err
		}
		return inOrder(ctx, m.checkForLoss, m.mendState, s.advanceMarker)
	case m.hasLeft(m.state) && m.phase != notBegun:
		return m.beginSettling(ctx)
	}
	if err := s.noteLostData(s.primary.marker); err != nil {
		return err
	}
	return m.mendState(ctx)
}

// retry repeats a call until Ballast answers it. Its error is fatal, unless ctx has ended.
func (m *mover) retry(ctx context.Context, call func() error) error {
	for {
		err := call()
		temporary := errors.Is(err, client.ErrUnavailable) || errors.Is(err, client.ErrNotDone) ||
			errors.Is(err, client.ErrUnknownOutcome) || errors.Is(err, context.DeadlineExceeded)
		switch {
		case err == nil:
			m.board.setTrouble("")
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case !temporary || errors.Is(err, client.ErrInvalid) || m.Denied(err):
			return fatalError{err}
		}
		if unknown, is := errors.AsType[*client.UnknownOutcomeError](err); is {
			err = unknown.Cause // without the ids
		}
		m.board.setTrouble(WaitsForBallast + m.Describe(err))
		if err := sleep(ctx, retryPause); err != nil {
			return err
		}
	}
}

// inOrder runs steps until one fails.
func inOrder(ctx context.Context, steps ...func(context.Context) error) error {
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// nameSet collects names from several goroutines, each once and in order of arrival.
type nameSet struct {
	mu    sync.Mutex
	has   map[string]bool
	names []string
}

// add returns the size of the set.
func (s *nameSet) add(names ...string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.has == nil {
		s.has = map[string]bool{}
	}
	for _, name := range names {
		if !s.has[name] {
			s.has[name] = true
			s.names = append(s.names, name)
		}
	}
	return len(s.names)
}

// take empties the set.
func (s *nameSet) take() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	names := s.names
	s.has, s.names = nil, nil
	return names
}
