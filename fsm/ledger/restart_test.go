package ledger

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"testing"

	"pgregory.net/rapid"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// twins is a run at cluster version 2, with a leader that searches history.
type twins struct {
	*run
	rnd     *rand.Rand
	history map[IDKey]Entry
	holds   [][]byte
	topUps  [][]byte
}

func newTwins(t *rapid.T) *twins {
	return &twins{run: newRun(t), rnd: rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1)), history: map[IDKey]Entry{}}
}

// A member that restarts agrees with one that does not, for every kind of operation, and views stay
// pinned.
func TestRestartsAgainstModel(t *testing.T) {
	long.Sweep(t)
	rapid.Check(t, func(t *rapid.T) {
		w := newTwins(t)
		upgrade, done, refused := w.rnd.IntN(2)*w.rnd.IntN(100), uint64(2+w.rnd.IntN(30)), uint64(8+w.rnd.IntN(200))
		for round := range 6 {
			want, view := pagesOf(panicking{}, w.s), w.s.Space().View(new(sync.Mutex))
			for i := range 30 {
				if w.rnd.IntN(8) == 0 {
					w.reloaded = reload(panicking{}, w.reloaded)
					w.reloaded.noFastPath = true
				}
				w.index++
				for _, s := range []*State{w.s, w.reloaded} {
					if round*30+i == upgrade {
						s.EnableHistoryLookup(w.index, w.now)
					}
					s.ids.SetLimits(ids.Limits{Done: done, Bucket: refused})
				}
				w.propose(w.next())
			}
			_ = view.Pages(func(p page.Page) error {
				if !samePage(p, want[0]) {
					t.Fatalf("page %v of a view changed", p.ID)
				}
				want = want[1:]
				return nil
			})
			view.Close()
			for b := range RefusalBuckets {
				w.s.RefusedFor([]byte("r"), nil, b, 0, 100)
			}
		}
	})
}

func (w *twins) next() []Operation {
	w.now += []int64{0, 1, 1, second, second, 3 * second, 15 * second}[w.rnd.IntN(7)]
	w.sent = w.sent[max(0, len(w.sent)-25):]
	ops, long := w.unit(), MaxShortText
	if w.s.HistoryLookupEnabled() {
		long = MaxIDLen
	}
	for i := range ops {
		op := &ops[i]
		if op.Code == 0 { // not a copy
			op.Code = 1
			w.dress(op, long)
		} else if w.rnd.IntN(3) == 0 {
			op.IssuedAt = w.now + second*[]int64{0, 0, 30, 100}[w.rnd.IntN(4)]
		}
		for _, id := range []*[]byte{&op.ID, &op.Hold} {
			if len(*id) == UUIDTextLen && w.rnd.IntN(3) == 0 {
				*id = [][]byte{bytes.ToUpper(*id), bytes.ToLower(*id)}[w.rnd.IntN(2)]
			}
		}
	}
	w.sent = append(w.sent, ops)
	return slices.Clone(ops)
}

func (w *twins) dress(op *Operation, long int) {
	switch ms := (w.now + second*[]int64{0, 30, 200}[w.rnd.IntN(3)]) / 1e6; w.rnd.IntN(4) {
	case 0:
		op.ID = fmt.Appendf(nil, "%08x-%04x-7abc-8def-%012x", ms>>16, ms&0xffff, w.rnd.Uint32())
	case 1:
		op.ID = fmt.Appendf(nil, "%0*d", 1+w.rnd.IntN(long), w.rnd.Uint32())
	}
	if w.rnd.IntN(2) == 0 {
		op.Reference = bytes.Repeat([]byte("r"), w.rnd.IntN(long+1))
	}
	if len(op.Hold) > 0 && len(w.holds) > 0 {
		op.Hold = w.holds[max(0, len(w.holds)-1-w.rnd.IntN(3))]
	}
	if op.TopUp != nil && len(op.TopUp.ID) > 0 && len(w.topUps) > 0 {
		op.TopUp.ID = w.topUps[len(w.topUps)-1]
	}
}

func (w *twins) propose(ops []Operation) {
	for i := range ops {
		op := &ops[i]
		if w.s.HistoryLookupEnabled() && Validate(op) == nil && w.rnd.IntN(8) > 0 {
			op.Searched = w.s.LogTime()
			if e, ok := w.history[KeyOfID(op.ID)]; ok {
				op.Found = foundIn(w.s, op, &e)
			}
		}
		if u, ok := ParseUUID(op.ID); ok {
			op.ID, op.UUID = u[:], true
		}
	}
	w.index++
	var other Output
	w.out = Output{}
	w.s.Apply(w.index, w.now, ops, &w.out)
	w.reloaded.Apply(w.index, w.now, ops, &other)
	if !slices.Equal(w.out.Results, other.Results) || w.s.Space().Digest() != w.reloaded.Space().Digest() {
		w.t.Fatalf("%+v: steady %+v, restarted %+v", ops, w.out.Results, other.Results)
	}
	for i := range ops {
		a, _ := w.s.Operation(ops[i].Text())
		if b, _ := w.reloaded.Operation(ops[i].Text()); !reflect.DeepEqual(a, b) {
			w.t.Fatalf("steady knows %+v, restarted %+v", a, b)
		}
	}
	for b := w.out.Entries; len(b) > 0; {
		e, n, err := DecodeEntry(b)
		if err != nil {
			w.t.Fatal(err)
		}
		b, w.originals[e.Sequence] = b[n:], OriginalOf(&e)
		switch e.Kind {
		case EntryHoldCreated:
			w.holds = append(w.holds, e.OperationID)
		case EntryTopUpOpened:
			w.topUps = append(w.topUps, []byte(e.TopUp.ID))
		}
		switch _, used := w.history[KeyOfID(e.OperationID)]; {
		case !Asked(e.Kind):
		case !used:
			w.history[KeyOfID(e.OperationID)] = e
		case w.s.HistoryLookupEnabled():
			w.t.Fatalf("%s took effect twice", e.OperationID)
		}
	}
}
