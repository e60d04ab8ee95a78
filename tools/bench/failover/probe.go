package failover

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const (
	// probeEvery is the time between the starts of two writes.
	probeEvery = 5 * time.Millisecond
	// maxUnderWay limits the waiting writes. It is more than can start within the client's timeout.
	maxUnderWay = 4096
	accounts    = 4
)

// write is one credit from the view of its caller.
type write struct {
	began, ended time.Time
	err          error
}

func (w *write) took() time.Duration { return w.ended.Sub(w.began) }

// probe starts writes until it is closed.
type probe struct {
	send  func(ctx context.Context, i int) error
	stop  context.CancelFunc
	ended sync.WaitGroup

	mu      sync.Mutex
	starts  []time.Time // of all writes, in order
	writes  []write     // that have ended
	skipped int         // not started, because too many were waiting
	changed chan struct{}
}

// startWrites starts calling send, with the number of each write, until the run or turn ends.
func startWrites(ctx context.Context, t *driver.Run, send func(ctx context.Context, i int) error) *probe {
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	p := &probe{send: send, stop: stop, changed: make(chan struct{})}
	p.ended.Go(func() { p.run(ctx) })
	t.Cleanup(func() error {
		p.close()
		return nil
	})
	return p
}

func (p *probe) run(ctx context.Context) {
	room := make(chan struct{}, maxUnderWay)
	ticker := time.NewTicker(probeEvery)
	defer ticker.Stop()
	for i := 0; ; i++ {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		select {
		case room <- struct{}{}:
		default:
			p.mu.Lock()
			p.skipped++
			p.mu.Unlock()
			continue
		}
		p.ended.Go(func() {
			defer func() { <-room }()
			w := p.begin()
			w.err = p.send(context.WithoutCancel(ctx), i)
			w.ended = time.Now()
			p.note(w)
		})
	}
}

func (p *probe) begin() write {
	p.mu.Lock()
	defer p.mu.Unlock()
	w := write{began: time.Now()}
	p.starts = append(p.starts, w.began)
	return w
}

func (p *probe) note(w write) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.writes = append(p.writes, w)
	close(p.changed)
	p.changed = make(chan struct{})
}

// close starts no more writes and waits for the running ones.
func (p *probe) close() {
	p.stop()
	p.ended.Wait()
}

// firstAfter waits for the first acknowledged write that started after a moment.
func (p *probe) firstAfter(ctx context.Context, moment time.Time) (time.Time, error) {
	for seen := 0; ; {
		p.mu.Lock()
		fresh, changed := p.writes[seen:], p.changed
		seen = len(p.writes)
		p.mu.Unlock()
		for _, w := range fresh {
			if w.err == nil && w.began.After(moment) {
				return w.ended, nil
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return time.Time{}, fmt.Errorf("no write that began after the change was acknowledged: %w", ctx.Err())
		}
	}
}

// outcome counts the results of all writes. Call it after close.
func (p *probe) outcome() (done, failed int, last error) {
	for _, w := range p.writes {
		if w.err != nil {
			failed, last = failed+1, w.err
		} else {
			done++
		}
	}
	return done, failed, last
}

// balance returns the sum of all accounts.
func balance(ctx context.Context, c *client.Client) (sum int64, err error) {
	for i := range accounts {
		a, err := c.Account(ctx, workload.AccountID(i))
		if err != nil {
			return 0, err
		}
		sum += a.Posted
	}
	return sum, nil
}
