// Package shadow runs Ballast beside the system that serves the balances, and reports where the two
// differ. That system adds each change to a queue of limited size, and never calls Ballast.
//
// The shadow reads the queue in batches, and sends each change to a ledger that will be thrown
// away. A record has the balances before and after its change. If Ballast's balance is not the one
// before, a change was not mirrored. If the change moves another amount, Ballast decided otherwise.
// Either way the shadow copies the source's balance, and goes on.
package shadow

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/flock"
	"github.com/ballastdb/ballast/internal/render"
)

// Options configure a shadow.
type Options struct {
	Source Source
	Numbers
	// Dir is the shadow's folder. It is made if it does not exist.
	Dir string
	// Cluster returns a client of the cluster, and a function that releases it. Run calls it once
	// the folder is locked and the source is checked.
	Cluster func(context.Context) (c *client.Client, release func(), err error)
	// Note gets messages for the operator, and Describe puts an error into words.
	Note     func(format string, args ...any)
	Describe func(error) string
}

const (
	// idlePause is the shortest time between two reads of a queue that is drained.
	idlePause = 50 * time.Millisecond
	// troublePause is the time before a step that has failed is repeated.
	troublePause = 500 * time.Millisecond
	// maxLeftOut is how many accounts may be left out before the flags count as wrong.
	maxLeftOut = 1000
)

// fatalError ends the shadow. Every other error is retried.
type fatalError struct{ error }

func fatalf(format string, args ...any) error { return fatalError{fmt.Errorf(format, args...)} }

type shadow struct {
	Options
	client *client.Client
	state  *state

	sweep    *sweep // nil if none runs
	refusals refusals
	// copied has the accounts that agree again while state.Copying is set.
	copied map[string]bool
	// requests has the callers of Ask that wait for the next sweep.
	requests chan net.Conn
	// asked ends a pause when a request has come.
	asked   chan struct{}
	trouble string
}

// Run follows the source until ctx ends. It may be killed at any time, and continues where it was.
func Run(ctx context.Context, o Options) error {
	defer o.Source.close()
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return err
	}
	folder, err := flock.Open(o.Dir)
	if err != nil {
		return err
	}
	defer func() { _ = folder.Close() }() // it has no data to lose
	if folder.TryLock(flock.Exclusive) != nil {
		return fmt.Errorf("a shadow already runs in %s", o.Dir)
	}
	s := &shadow{Options: o, copied: map[string]bool{}, requests: make(chan net.Conn, 64), asked: make(chan struct{}, 1)}
	if err := s.load(ctx); err != nil {
		return err
	}
	c, release, err := o.Cluster(ctx)
	if err != nil {
		return err
	}
	defer release()
	s.client = c
	if err := s.openLedger(ctx); err != nil {
		return err
	}
	stopListening, err := s.listen(ctx)
	if err != nil {
		return err
	}
	defer stopListening()
	return s.follow(ctx)
}

// load reads the state. A new shadow first tries the source, so that a wrong flag leaves nothing
// behind.
func (s *shadow) load(ctx context.Context) (err error) {
	if s.state, err = loadState(s.Dir); err != nil {
		return err
	}
	if s.state == nil {
		if err := s.trySource(ctx); err != nil {
			return err
		}
		s.state = newState(s.Options)
		return s.state.save(s.Dir)
	}
	if s.state.Scale != s.Scale || s.state.Report.Source != s.Source.name() {
		return fmt.Errorf("the shadow in %s follows %s with --scale %d. Give the same flags, or remove the folder to start afresh",
			s.Dir, s.state.Report.Source, s.state.Scale)
	}
	return nil
}

// trySource reads the queue and a sample of the balances.
func (s *shadow) trySource(ctx context.Context) error {
	b, err := s.Source.read(ctx, position{}, nil)
	if err != nil {
		return err
	}
	var sample []string
	for row, err := range s.Source.book().Rows(ctx) {
		if err != nil {
			return err
		}
		if sample = append(sample, row.Account); len(sample) == pageSize {
			break
		}
	}
	if len(sample) == 0 {
		return fmt.Errorf("%s has no balances there. Check the database, and --match or --query", s.Source.name())
	}
	if b, err = s.Source.read(ctx, b.Next, sample); err != nil {
		return err
	}
	bad := slices.DeleteFunc(b.Records, func(r record) bool { return r.Problem == "" })
	if len(bad) > len(sample)/10 {
		return fmt.Errorf("%d of the first %d balances cannot be read. Account %q: %s", len(bad), len(sample), bad[0].Account, bad[0].Problem)
	}
	return nil
}

// listen accepts the callers of Ask.
func (s *shadow) listen(ctx context.Context) (stop func(), err error) {
	_ = os.Remove(socketIn(s.Dir)) // of a shadow that was killed; if it stays, Listen fails
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", socketIn(s.Dir))
	if err != nil {
		return nil, fmt.Errorf("%w (the path in --dir must not be longer than 96 bytes)", err)
	}
	var accepting sync.WaitGroup
	accepting.Go(func() {
		defer close(s.requests)
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			s.requests <- conn
			select {
			case s.asked <- struct{}{}:
			default:
			}
		}
	})
	return func() {
		_ = listener.Close() // it has no data to lose
		for conn := range s.requests {
			_ = conn.Close() // the caller reads the folder instead
		}
		accepting.Wait()
	}, nil
}

// follow repeats step, and waits out the outages of the source and the cluster.
func (s *shadow) follow(ctx context.Context) error {
	s.Note("following %s; the ledger is %s", s.Source.name(), s.state.Ledger)
	defer func() { s.answer(s.endSweep(), "the shadow has stopped") }()
	for {
		pause, err := s.step(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if fatal, is := errors.AsType[fatalError](err); is {
			return fatal.error
		}
		if err != nil {
			pause = troublePause
		}
		s.noteTrouble(err)
		select {
		case <-ctx.Done():
			return nil
		case <-s.asked:
		case <-time.After(pause):
		}
	}
}

// noteTrouble tells the operator when an outage begins and ends. Reports do not wait for its end.
func (s *shadow) noteTrouble(err error) {
	if err == nil {
		if s.trouble != "" {
			s.Note("following %s again", s.Source.name())
		}
		s.trouble = ""
		return
	}
	if text := s.Describe(err); text != s.trouble {
		s.Note("waiting: %s", text)
		s.trouble = text
	}
	s.answer(append(s.endSweep(), s.takeRequests()...), s.trouble)
}

func (s *shadow) takeRequests() (callers []net.Conn) {
	for len(s.requests) > 0 {
		callers = append(callers, <-s.requests)
	}
	return callers
}

// endSweep stops the sweep, and returns the callers that wait for it.
func (s *shadow) endSweep() []net.Conn {
	w := s.sweep
	if w == nil {
		return nil
	}
	w.stop()
	s.sweep = nil
	return w.waiting
}

// step does one batch, and returns how long to wait before the next.
func (s *shadow) step(ctx context.Context) (pause time.Duration, err error) {
	if s.state.Pending != nil {
		return 0, s.finish(ctx)
	}
	var page []string
	if s.sweep != nil {
		page = s.sweep.page
	}
	b, err := s.Source.read(ctx, s.state.Position, page)
	if err != nil {
		return 0, err
	}
	if err := s.take(ctx, b); err != nil {
		return 0, err
	}
	if b.Gap != "" || !b.Drained {
		return 0, nil
	}
	if err := s.advanceSweep(ctx); err != nil || s.sweep != nil && s.sweep.page != nil {
		return 0, err
	}
	if s.sweep != nil || len(s.requests) > 0 {
		return idlePause, nil
	}
	return s.Source.rest(), nil
}

// take stores a batch, and compares it.
func (s *shadow) take(ctx context.Context, b batch) (err error) {
	if len(b.Records)+len(b.Rows) == 0 && b.Gap == "" && b.Next.Mark == s.state.Position.Mark {
		s.state.Position = b.Next
		return nil
	}
	if s.state.Pending, err = s.prepare(ctx, b); err != nil {
		return err
	}
	return s.finish(ctx)
}

const gapInterrupted = "the shadow was interrupted for long in the middle of a batch"

// finish compares the pending batch. It can be repeated after any failure, as long as the cluster
// remembers what it has refused.
func (s *shadow) finish(ctx context.Context) error {
	state, w := s.state, s.state.Pending
	if len(w.Records) > 0 && time.Since(w.Began) > idWindow/2 {
		w.Records, w.Gap = nil, gapInterrupted
	}
	if err := state.save(s.Dir); err != nil {
		return err
	}
	c, err := s.compare(ctx, w)
	if err != nil {
		return err
	}
	if err := s.Source.remove(ctx, w.batch); err != nil {
		return err
	}
	state.Report.add(c)
	s.refusals.endBatch()
	for account, agrees := range c.agree {
		delete(state.LeftOut, account)
		switch {
		case !agrees:
			state.LeftOut[account] = true
		case state.Copying:
			s.copied[account] = true
		}
	}
	if w.Gap != "" {
		s.noteGap(ctx, w.Gap)
	}
	state.Position, state.Pending, state.Batches = w.Next, nil, state.Batches+1
	if err := state.save(s.Dir); err != nil {
		return err
	}
	if len(state.LeftOut) > maxLeftOut {
		return fatalf("more than %d accounts cannot be compared. Run ballast shadow report for the reasons, "+
			"correct the flags or the queued changes, and remove %s to start afresh", maxLeftOut, s.Dir)
	}
	return nil
}

// noteGap copies all balances again. A gap that goes on while they are copied is reported once.
func (s *shadow) noteGap(ctx context.Context, reason string) {
	state := s.state
	if gaps := state.Report.Gaps; !state.Copying || len(gaps) == 0 || gaps[len(gaps)-1].Reason != reason {
		s.Note("%s, so the balances are copied again", reason)
		state.Report.addGap(reason)
	}
	state.Generation++
	state.Copying, s.copied = true, map[string]bool{}
	if s.sweep != nil {
		s.restartSweep(ctx, s.endSweep())
	}
}

func (s *shadow) restartSweep(ctx context.Context, waiting []net.Conn) {
	s.sweep = s.startSweep(ctx)
	s.sweep.waiting = waiting
}

// advanceSweep follows a read that has drained the queue, and so has checked the sweep's page.
func (s *shadow) advanceSweep(ctx context.Context) error {
	w := s.sweep
	if w == nil {
		if waiting := s.takeRequests(); s.state.Copying || len(waiting) > 0 {
			s.restartSweep(ctx, waiting)
		}
		return nil
	}
	w.balances, w.page = w.balances+len(w.page), nil
	if ended := w.advance(); !ended {
		return nil
	}
	if w.err != nil {
		return w.err
	}
	if s.state.Copying {
		s.Note("%s copied. From here on, every difference is reported", render.Count(w.balances, "balance", "balances"))
	}
	s.state.Copying, s.state.Report.Balances, s.copied = false, w.balances, nil
	if err := s.state.save(s.Dir); err != nil {
		return err
	}
	s.answer(s.endSweep(), "")
	return nil
}
