package dropped

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/client/topup"
)

// limitedProcessor takes so many calls in each window, and fails for some ids always.
type limitedProcessor struct {
	topup.Processor
	limit  int
	window time.Duration
	broken int64

	mu    sync.Mutex
	calls map[time.Time]int
}

func (p *limitedProcessor) Lookup(_ context.Context, c topup.Charge) (topup.Outcome, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	window := time.Now().Truncate(p.window)
	p.calls[window]++
	if p.calls[window] > p.limit || c.Amount < p.broken {
		return topup.Outcome{}, errors.New("status 500")
	}
	return topup.Outcome{Status: topup.Declined}, nil
}

func TestLookupsUnderALimit(t *testing.T) {
	const count, rate = 500, 20
	for name, p := range map[string]*limitedProcessor{
		"25 a second":      {limit: 25, window: time.Second},
		"2 a second":       {limit: 2, window: time.Second},
		"100 a minute":     {limit: 100, window: time.Minute},
		"some always fail": {limit: 25, window: time.Second, broken: 100},
		"all fail":         {limit: 25, window: time.Second, broken: count},
	} {
		synctest.Test(t, func(t *testing.T) {
			p.calls = map[time.Time]int{}
			file := bytes.NewBufferString(`{"ID":"torn","Sta`)
			lookups, err := NewLookups(p, rate, file)
			if err != nil {
				t.Fatal(err)
			}
			untried, err := inRounds(t.Context(), count, 90*time.Second, func(i int) bool {
				_, err := lookups.Lookup(t.Context(), topup.Charge{ID: fmt.Sprint(i), Amount: int64(i)})
				return err == nil
			})
			if err != nil || (untried > 0) != (p.broken == count) {
				t.Errorf("%s: %d were not tried: %v", name, untried, err)
			}
			next, err := NewLookups(p, rate, file)
			if want := count - int(p.broken); err != nil || next.Answered() != want {
				t.Errorf("%s: the next run has %d answers, want %d: %v", name, next.Answered(), want, err)
			}
			for _, calls := range p.calls {
				if calls > rate*int(p.window/time.Second)+1 {
					t.Errorf("%s: %d calls in one window", name, calls)
				}
			}
		})
	}
}
