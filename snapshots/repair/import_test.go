package repair

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/ballastdb/ballast/fsm/journal"
)

// pieces returns the entries up to last, 30 at a time.
func (h *history) pieces(last int) func() (uint64, []byte, error) {
	at := 0
	return func() (uint64, []byte, error) {
		if at == last {
			return 0, nil, io.EOF
		}
		start := h.ends[at].Bytes
		at = min(at+30, last)
		return start, h.bytes[start:h.ends[at].Bytes], nil
	}
}

func TestImportTakesOnlyWhatIsProved(t *testing.T) {
	h, drill := newHistory(total+40, "entry"), newHistory(total, "entry")
	drill.fork(150, "drill")
	s := holed(t, h, h)
	b := start(t, s, 0)
	for _, other := range []*history{drill, newHistory(total, "another")} {
		err := b.Import(t.Context(), other.pieces(total))
		if !errors.Is(err, journal.ErrForeign) {
			t.Errorf("another history: %v", err)
		}
	}
	must(t, b.Import(t.Context(), drill.pieces(300)))
	if p := b.Progress(); p.Entries != total-held {
		t.Fatalf("entries that nothing proves are kept: %+v", p)
	}
	must(t, b.Import(t.Context(), h.pieces(total+40)))
	untilWhole(t, s, newHistory(total, "entry"))
}

func TestAMemberCompletesAnImport(t *testing.T) {
	h := newHistory(total, "entry")
	s := holed(t, h, h)
	b := start(t, s, 0, Source{Name: "a", Fetch: func(ctx context.Context, after uint64, maxBytes int, got func([]byte) error) error {
		if after < 250 {
			return errors.New("not here")
		}
		return h.source("a", 0).Fetch(ctx, after, maxBytes, got)
	}})
	must(t, b.Import(t.Context(), h.pieces(300)))
	untilWhole(t, s, h)
}
