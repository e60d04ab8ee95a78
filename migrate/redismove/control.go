package redismove

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/flock"
)

// Step is what an operator asks of a mover.
type Step string

// Steps. All but Show first wait until the mover has compared everything.
const (
	Show         Step = "show"
	Wait         Step = "wait"
	Rehearse     Step = "rehearse"
	EndRehearsal Step = "end-rehearsal"
	Accept       Step = "accept"
	Switch       Step = "switch"
	Back         Step = "back"
	Finish       Step = "finish"
)

// Request asks for a step.
type Request struct {
	Step Step
	// Code names the differences for Accept.
	Code string
	// Accept has the risks that the operator accepts.
	Accept []string
	// The rest is for Switch, Back and Finish. A handover gives up after a stop of MaxStop.
	DryRun  bool
	MaxStop time.Duration
	// ClaimTime is for how long before a switch a new id is in doubt; 0: DefaultClaimTime.
	ClaimTime time.Duration
	// OnlyScripts is the operator's word that no id is a claim. ClaimTime then has no effect.
	OnlyScripts bool
	// RechargeStopped is the operator's word that the old auto-recharge is stopped and drained.
	RechargeStopped bool
	// Book and Drop name listed entries for Back, by their sequence numbers or as AllEntries.
	Book, Drop []string
}

func (r *Request) decides() bool { return len(r.Book)+len(r.Drop) > 0 }

// Answer is the state after a step.
type Answer struct {
	Status
	Differences []Difference `json:"differences"`
	// Code accepts those differences that can be accepted.
	Code string `json:"code,omitempty"`
	// Terms are listed for Back.
	Terms []Terms `json:"terms,omitempty"`
	// UnbookedEntries wait for an operator, who has gone back without Ballast.
	UnbookedEntries []Unbooked `json:"unbooked_entries,omitempty"`
	// RedisTime is the time of Status.RedisEntry, after Leave.
	RedisTime time.Time `json:"redis_time,omitzero"`
	// StoppedSeconds is for how long neither side took writes in this step.
	StoppedSeconds float64 `json:"stopped_seconds,omitempty"`
	// Checks are what Switch has checked before it stopped any writes.
	Checks []Check `json:"checks,omitempty"`
	// InDoubt are the ids whose payments may be missing.
	InDoubt []Doubt `json:"in_doubt,omitempty"`
	// EarlierDoubts were in doubt at the switches from which the operator has gone back.
	EarlierDoubts []Doubt `json:"earlier_doubts,omitempty"`
	// Refused are the payments that the standby has refused, and that Ballast has not booked since.
	Refused []Doubt `json:"refused,omitempty"`
	// OnlyInRedisIDs are the ids that Status.OnlyInRedis counts.
	OnlyInRedisIDs []Doubt `json:"only_in_redis_ids,omitempty"`
	// Cautions are the warnings about this step.
	Cautions []string `json:"cautions,omitempty"`
	// Error says why the step was not taken. Unknown means that it may yet be.
	Error   string `json:"error,omitempty"`
	Unknown bool   `json:"unknown,omitempty"`
}

// request is a Request on its way through the main loop.
type request struct {
	Request
	gone     chan struct{} // closed when the operator no longer waits
	done     chan error
	stopped  time.Duration
	cautions []string
	checks   []Check
	sharded  bool              // as the checklist has found
	doubts   map[string]string // of a dry run
}

func (r *request) checkWanted(context.Context) error {
	select {
	case <-r.gone:
		return refusef("the command was interrupted")
	default:
		return nil
	}
}

// maxDirLen is the longest path of a folder in which the socket fits: 100 bytes on Linux, and 96 on
// macOS.
const maxDirLen = len(unix.RawSockaddrUnix{}.Path) - len("/socket\x00")

func socketIn(dir string) string { return filepath.Join(dir, "socket") }

// endIn returns the file that says why the last mover has ended by itself.
func endIn(dir string) string { return filepath.Join(dir, "end.json") }

// listen locks the folder, and opens its socket for this user.
func listen(ctx context.Context, dir string) (listener net.Listener, unlock func(), err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, nil, err
	}
	folder, err := flock.Open(dir)
	if err != nil {
		return nil, nil, err
	}
	if err := folder.TryLock(flock.Exclusive); err != nil {
		return nil, nil, errors.Join(fmt.Errorf("a mover already runs in %s. For another ledger, give another --dir", dir), folder.Close())
	}
	_ = os.Remove(socketIn(dir)) // of a mover that was killed; if it stays, Listen fails
	listener, err = new(net.ListenConfig).Listen(ctx, "unix", socketIn(dir))
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("%w (the path in --dir must not be longer than %d bytes)", err, maxDirLen), folder.Close())
	}
	unlock = func() { _ = errors.Join(listener.Close(), folder.Close()) } // neither has data to lose
	if err := os.Chmod(socketIn(dir), 0o600); err != nil {
		unlock()
		return nil, nil, err
	}
	return listener, unlock, nil
}

// serve answers one request on each connection.
func (m *mover) serve(ctx context.Context, listener net.Listener) error {
	var running sync.WaitGroup
	defer running.Wait()
	defer closeWith(ctx, listener)()
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		running.Go(func() {
			defer closeWith(ctx, conn)()
			r := &request{gone: make(chan struct{}), done: make(chan error, 1)}
			if json.NewDecoder(conn).Decode(&r.Request) != nil {
				return
			}
			r.ClaimTime = cmp.Or(r.ClaimTime, DefaultClaimTime)
			running.Go(func() {
				_, _ = io.Copy(io.Discard, conn) // it ends with the connection
				close(r.gone)
			})
			m.noticeLeaving(ctx)
			_ = json.NewEncoder(conn).Encode(m.answer(r)) // the operator may have gone
		})
	}
}

// closeWith closes c when ctx ends, or when the result is called.
func closeWith(ctx context.Context, c io.Closer) func() {
	closeNow := func() { _ = c.Close() } // its reader sees that
	stop := context.AfterFunc(ctx, closeNow)
	return func() {
		stop()
		closeNow()
	}
}

// answer hands a request to the main loop, and waits for as long as that makes progress.
func (m *mover) answer(r *request) *Answer {
	queue, started := m.requests, time.Now()
	for queue == nil || !m.board.status().hasDone(&r.Request) {
		select {
		case queue <- r:
			queue = nil
		case err := <-r.done:
			if errors.Is(err, errAskAgain) {
				queue = m.requests
				continue
			}
			a := m.show(r)
			a.StoppedSeconds, a.Cautions = r.stopped.Seconds(), r.cautions
			a.Checks = r.checks
			if r.doubts != nil {
				a.InDoubt, a.EarlierDoubts = m.unsettled(r.doubts)
			}
			if err != nil && !errors.Is(err, errFinished) {
				a.Error, a.Unknown = err.Error(), errors.Is(err, context.Canceled)
			}
			return a
		case <-r.gone:
			return &Answer{Error: "the mover has ended", Unknown: true}
		case <-time.After(passEvery):
			if time.Since(started) > m.Timeout+r.MaxStop && m.board.troubledFor(m.Timeout) {
				a := m.board.show(false)
				a.Error = "the mover cannot go on. Repeat the command when the cause in its status is gone"
				if strings.HasPrefix(a.Trouble, WaitsForBallast) {
					a.Error += ". If Ballast never returns, go back with --without-ballast, and stop the mover"
				}
				a.Unknown = queue == nil
				return a
			}
		}
	}
	return m.show(r)
}

func (m *mover) show(r *request) *Answer {
	a := m.board.show(r.Step == Back)
	if r.Step == Show && m.feed.isSilent() { // the main loop may be idle, or in a call that has not failed yet
		a.Trouble = cmp.Or(a.Trouble, feedIsSilent)
	}
	a.InDoubt, a.EarlierDoubts = m.unsettled(m.board.inDoubt())
	return a
}

// Errors of Ask. After ErrNoAnswer, the step may have been taken.
var (
	ErrNoMover  = errors.New("no mover runs")
	ErrNoAnswer = errors.New("the mover did not answer. Check that it runs, then run this command again")
)

// Ask sends a request to the mover in a folder. It waits up to timeout for the mover to start.
func Ask(ctx context.Context, dir string, r Request, timeout time.Duration) (*Answer, error) {
	dial := func() (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "unix", socketIn(dir)) }
	conn, err := dial()
	for started := time.Now(); err != nil && time.Since(started) < timeout && sleep(ctx, passEvery) == nil; {
		conn, err = dial()
	}
	if err != nil {
		var end string
		if load(endIn(dir), &end) == nil && end != "" {
			return nil, fmt.Errorf("%w in %s. The last one has ended: %s", ErrNoMover, dir, end)
		}
		return nil, fmt.Errorf("%w in %s. Start the mover with ballast redis move run, or give the running mover's --dir: %w",
			ErrNoMover, dir, err)
	}
	defer closeWith(ctx, conn)()
	var a Answer
	if errors.Join(json.NewEncoder(conn).Encode(r), json.NewDecoder(conn).Decode(&a)) != nil {
		return nil, ErrNoAnswer
	}
	return &a, nil
}
