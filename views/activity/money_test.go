package activity

import (
	"testing"

	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestOnlyASaleHasAPrice(t *testing.T) {
	for _, c := range []struct {
		kind  ballastv1.EntryKind
		grant string
		first uint64
		want  int64
	}{
		{ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, "pack", 9, 8000},
		{ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED, "period", 9, 8000},
		{ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED, "pack", 5, 0},
		{ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED, "rollover", 9, 0},
		{ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, opid.StandIn + "pack", 9, 0},
	} {
		e := &ballastv1.Entry{Sequence: 9, Kind: c.kind, Grant: &ballastv1.GrantChange{
			Id: c.grant, FirstSequence: c.first, Value: &ballastv1.GrantValue{Price: new(int64(8000))},
		}}
		if price, _ := SoldFor(e); price != c.want {
			t.Errorf("%v of %s: %d, want %d", c.kind, c.grant, price, c.want)
		}
	}
}
