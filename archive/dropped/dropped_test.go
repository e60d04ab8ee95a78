package dropped

import (
	"context"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TestAPaymentCountsOnce, whatever workers and earlier runs have made of it. tests/archive has the
// ordinary course, with real members.
func TestAPaymentCountsOnce(t *testing.T) {
	type entries = []*ballastv1.Entry
	paid := func(charge string, amount int64) *ballastv1.Entry {
		return &ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED, OperationId: "settle-" + charge, Amount: amount, Reference: charge,
			TopUp: &ballastv1.TopUpChange{Id: "t", Ended: true},
		}
	}
	first, second := paid("pi_1", 50), paid("pi_2", 50)
	credit := &ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_CREDIT, OperationId: ownPrefix + "t", Amount: 50}
	for name, c := range map[string]struct {
		old  *ballastv1.Entry
		now  entries
		want Status
	}{
		"not there":                            {first, nil, Missing},
		"settled again":                        {first, entries{first}, Present},
		"settled with another amount":          {first, entries{paid("pi_1", 60)}, Check},
		"credited":                             {first, entries{credit}, Present},
		"credited, and settled too":            {first, entries{credit, first}, Check},
		"charged again":                        {first, entries{second}, Check},
		"charged again, and both credited":     {first, entries{second, credit}, Present},
		"a credit that a second restore drops": {credit, nil, Missing},
		"that credit, with its top-up settled": {credit, entries{first}, Present},
	} {
		item := &Item{Entry: c.old, Status: Missing}
		loss := &Loss{live: newLive(nil, 0, []*Item{item})}
		for _, e := range c.now {
			loss.live.see(e)
		}
		loss.compare(item, Present)
		loss.checkCreditedOnce(item)
		if item.Status != c.want {
			t.Errorf("%s: %s (%s), want %s", name, item.Status, item.Note, c.want)
		}
	}
}

// journal is a cluster's entries. Each has its number as its amount, and those after shared are not
// the old history's.
type journal struct{ expired, shared, newest uint64 }

func (j journal) Entry(_ context.Context, sequence uint64, _ ...client.ReadOption) (*ballastv1.Entry, error) {
	switch {
	case sequence <= j.expired:
		return nil, client.ErrExpired
	case sequence > j.newest:
		return nil, client.ErrUnknownEntry
	case sequence > j.shared:
		return &ballastv1.Entry{Amount: int64(sequence), OperationId: "other"}, nil
	}
	return &ballastv1.Entry{Amount: int64(sequence)}, nil
}

// The search passes over entries that cannot be read, wherever they are.
func TestUnreadableEntriesAreNotShared(t *testing.T) {
	const length = 8
	for unreadable := 0; unreadable < 1<<length; unreadable += 2 { // a bit for each entry; the first is readable
		old := &oldhistory.Outline{Marks: make([]uint64, length)}
		for i := range int64(length) {
			if unreadable>>i&1 == 0 {
				old.Marks[i] = oldhistory.Mark(0, "", i+1, 0, 0)
			}
		}
		for shared := uint64(1); shared <= length; shared++ {
			want := shared
			for old.Marks[want-1] == oldhistory.Unreadable {
				want--
			}
			if got, err := lastShared(t.Context(), journal{0, shared, 2 * length}, old); err != nil || got != want {
				t.Fatalf("%d are shared and %08b unreadable: got %d, %v, want %d", shared, unreadable, got, err, want)
			}
		}
	}
}

// TestExpiredEntriesAreNotShared: they may be those of another cluster, or of an earlier Apply.
func TestExpiredEntriesAreNotShared(t *testing.T) {
	const length = 12
	old := &oldhistory.Outline{}
	for i := range int64(length) {
		old.Marks = append(old.Marks, oldhistory.Mark(0, "", i+1, 0, 0))
	}
	for shared := range uint64(length + 1) {
		for expired := uint64(1); expired < 2*length; expired++ {
			got, err := lastShared(t.Context(), journal{expired, shared, 2 * length}, old)
			refused := err != nil && strings.Contains(err.Error(), "have expired")
			if refused != (expired >= shared) || !refused && got != shared {
				t.Errorf("%d are shared and %d have expired: got %d, %v", shared, expired, got, err)
			}
		}
	}
}
