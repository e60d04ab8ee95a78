package archive

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// TestPredecessors has archives as released archivers write them, unless a history has records.
func TestPredecessors(t *testing.T) {
	type span struct {
		history  History
		from, to int64
		entries  uint64
		records  []History
	}
	a, laterA := History{uuid.UUID{1}, 0}, History{uuid.UUID{1}, 7}
	b, laterB := History{uuid.UUID{2}, 0}, History{uuid.UUID{2}, 7}
	c := History{uuid.UUID{3}, 0}
	lost := span{a, 10, 20, 5, nil}
	future := time.Now().Add(time.Hour).UnixNano()
	for name, test := range map[string]struct {
		own    span
		others []span
		want   History
	}{
		"it began after the other ended": {span{b, 30, 40, 1, nil}, []span{lost}, a},
		"its first point has no time":    {span{b, 0, 40, 1, nil}, []span{lost}, a},
		"it has no time at all":          {span{b, 0, 0, 0, nil}, []span{lost}, a},
		"both ran at once":               {span{b, 15, 40, 1, nil}, []span{lost}, History{}},
		"it was restored from the other": {span{laterB, 20, 60, 6, nil}, []span{lost, {b, 30, 40, 0, nil}}, History{}},
		"the empty one before that":      {span{b, 30, 40, 0, nil}, []span{lost, {laterB, 20, 60, 6, nil}}, a},
		"it was restored from the empty": {span{laterB, 40, 60, 1, nil}, []span{lost, {b, 30, 40, 1, nil}}, a},
		"the other has no entries":       {span{b, 30, 40, 1, nil}, []span{{a, 10, 20, 0, nil}}, History{}},
		"two empty ones in a row":        {span{c, 50, 60, 0, nil}, []span{lost, {b, 30, 40, 0, []History{c}}}, a},
		"the last of two":                {span{c, 50, 60, 0, nil}, []span{lost, {b, 30, 40, 1, nil}}, b},
		"a neighbour that was restored":  {span{b, 30, 40, 1, nil}, []span{lost, {laterA, 20, 35, 6, nil}}, History{}},
		"a live neighbour hides nothing": {span{b, 30, 40, 1, nil}, []span{lost, {c, 10, 50, 9, []History{b}}}, a},
		"the other's clock is wrong":     {span{b, 30, 40, 1, nil}, []span{{a, 10, future, 5, nil}}, a},
		"a later epoch of the same id":   {span{a, 30, 40, 1, nil}, []span{{laterA, 10, 20, 5, nil}}, laterA},
		"a restore that was given up":    {span{a, 10, 40, 9, nil}, []span{{laterA, 15, 20, 5, nil}}, History{}},
		"its own record":                 {span{b, 30, 40, 1, []History{a}}, []span{lost}, History{}},
		"an earlier epoch's record":      {span{laterB, 40, 60, 1, nil}, []span{lost, {b, 30, 40, 1, []History{a}}}, History{}},
		"a later epoch's record":         {span{b, 30, 40, 1, nil}, []span{lost, {laterB, 50, 60, 6, []History{a}}}, a},
		"the other's record":             {span{b, 30, 40, 1, nil}, []span{{a, 10, 20, 5, []History{b}}}, History{}},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := store.Open(t.TempDir(), nil)
			testcheck.Must(t, err)
			for _, one := range append(test.others, test.own) {
				to := &Archive{Store: s, History: one.history}
				for i, at := range []int64{one.from, one.to} {
					point := Point{Index: uint64(i + 1), Time: at, Journal: Position{Sequence: one.entries}}
					_, err := to.WriteLog(t.Context(), point.Index, point.Index, nil, nil, &point)
					testcheck.Must(t, err)
				}
				for _, h := range one.records {
					testcheck.Must(t, to.RecordNeighbour(t.Context(), h))
				}
			}
			all, err := Histories(t.Context(), s)
			testcheck.Must(t, err)
			found, err := (&Archive{Store: s, History: test.own.history}).Neighbours(t.Context(), all, nil)
			testcheck.Must(t, err)
			var got History
			if found.Predecessor != nil {
				got = found.Predecessor.History
			}
			if got != test.want {
				t.Errorf("the predecessor is %v, want %v", got, test.want)
			}
		})
	}
}
