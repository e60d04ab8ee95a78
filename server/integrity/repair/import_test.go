package repair

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/ballastdb/ballast/fsm/journal"
)

// pieces returns the entries up to last, 30 at a time.
func (h *history) pieces(last int) func() (journal.Position, []byte, error) {
	return h.between(0, last)
}

func (h *history) between(at, last int) func() (journal.Position, []byte, error) {
	return func() (journal.Position, []byte, error) {
		if at == last {
			return journal.Position{}, nil, io.EOF
		}
		from := h.ends[at]
		at = min(at+30, last)
		return from, h.bytes[from.Bytes:h.ends[at].Bytes], nil
	}
}

func TestImportsAddUpInEitherOrder(t *testing.T) {
	h := newHistory(total, "entry")
	for _, parts := range [][][2]int{{{0, 250}, {220, total}}, {{220, total}, {0, 250}}, {{0, 150}, {300, total}, {150, 300}}} {
		s := holed(t, h, h)
		b := start(t, s, 0)
		for _, part := range parts {
			must(t, b.Import(t.Context(), h.between(part[0], part[1])))
		}
		untilWhole(t, s, h)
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
	if err := b.Import(t.Context(), drill.between(300, total)); !errors.Is(err, journal.ErrForeign) {
		t.Errorf("the end of another history: %v", err)
	}
	must(t, b.Import(t.Context(), drill.pieces(300)))
	if holes := s.Holes(); len(holes) != 1 || holes[0].Entries() != total-held {
		t.Fatalf("entries that nothing proves count: the holes are %+v", holes)
	}
	if err := b.Import(t.Context(), h.pieces(total+40)); !errors.Is(err, ErrStartedOver) {
		t.Errorf("after the beginning of another history: %v", err)
	}
	must(t, b.Import(t.Context(), h.pieces(total+40)))
	untilWhole(t, s, newHistory(total, "entry"))
}

func TestAMemberCompletesAnImport(t *testing.T) {
	h := newHistory(total, "entry")
	s := holed(t, h, h)
	b := start(t, s, 0, Source{Name: "a", Fetch: func(ctx context.Context, r journal.Request, got func(journal.Piece) error) error {
		if r.After.Sequence < 250 {
			return errors.New("not here")
		}
		return h.source("a", 0).Fetch(ctx, r, got)
	}})
	must(t, b.Import(t.Context(), h.pieces(300)))
	untilWhole(t, s, h)
}
