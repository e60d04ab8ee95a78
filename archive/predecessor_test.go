package archive

import (
	"slices"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// span is a history with a point at each of two times, and the neighbours that it has recorded.
type span struct {
	history  History
	from, to int64
	entries  uint64
	records  []History
}

// storeWith returns the archive of own, and all histories in its store.
func storeWith(t *testing.T, own span, others ...span) (*Archive, []History) {
	t.Helper()
	s, err := store.Open(t.TempDir(), nil)
	testcheck.Must(t, err)
	for _, one := range append(others, own) {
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
	return &Archive{Store: s, History: own.history}, all
}

func expectHistories(t *testing.T, found []*Catalog, want ...History) {
	t.Helper()
	var got []History
	for _, c := range found {
		got = append(got, c.History)
	}
	want = slices.DeleteFunc(want, func(h History) bool { return h == History{} })
	if !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
}

// TestPredecessors has archives as released archivers write them, unless a history has records.
func TestPredecessors(t *testing.T) {
	a, laterA := History{uuid.UUID{1}, 0}, History{uuid.UUID{1}, 7}
	b, laterB := History{uuid.UUID{2}, 0}, History{uuid.UUID{2}, 7}
	c := History{uuid.UUID{3}, 0}
	lost := span{a, 10, 20, 5, nil}
	future, soon := time.Now().Add(time.Hour).UnixNano(), time.Now().Add(55*time.Second).UnixNano()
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
		"the other's clock is ahead":     {span{b, soon - 1, soon, 1, nil}, []span{{a, 10, soon, 5, nil}}, a},
		"its origin's clock is ahead":    {span{b, soon, soon + 1, 6, nil}, []span{{a, 10, soon, 5, nil}}, History{}},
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
			own, all := storeWith(t, test.own, test.others...)
			found, err := own.Neighbours(t.Context(), all, nil, nil)
			testcheck.Must(t, err)
			expectHistories(t, found.Predecessors, test.want)
		})
	}
}

func TestAllPredecessorsAreNamed(t *testing.T) {
	a := History{uuid.UUID{2}, 0}
	b := History{uuid.UUID{1}, 0}
	c := History{uuid.UUID{3}, 0}
	own, all := storeWith(t, span{c, 50, 60, 1, nil}, span{a, 10, 20, 5, nil}, span{b, 30, 40, 1, nil})
	found, err := own.Neighbours(t.Context(), all, nil, nil)
	testcheck.Must(t, err)
	expectHistories(t, found.Predecessors, a, b)
}

func TestARestoredClusterInheritsTheRecordsOfItsOrigin(t *testing.T) {
	a := History{uuid.UUID{1}, 0}
	b := History{uuid.UUID{2}, 0}
	c := History{uuid.UUID{3}, 0}
	own, all := storeWith(t, span{c, 50, 60, 7, nil}, span{a, 10, 20, 5, nil}, span{b, 30, 40, 6, []History{a}})
	for _, origin := range []func() string{b.String, b.Cluster.String} {
		found, err := own.Neighbours(t.Context(), all, nil, origin)
		testcheck.Must(t, err)
		expectHistories(t, found.Predecessors)
		if len(found.Unrecorded) != 2 {
			t.Errorf("it would record only %v", found.Unrecorded)
		}
	}
	found, err := own.Neighbours(t.Context(), all, nil, a.String) // which lacks the entries of b
	testcheck.Must(t, err)
	expectHistories(t, found.Predecessors, b)
}

func TestTheLatestHistoriesOfACluster(t *testing.T) {
	a := History{uuid.UUID{1}, 0}
	laterA := History{uuid.UUID{1}, 7}
	b := History{uuid.UUID{2}, 0}
	lost, restored := span{a, 10, 20, 5, nil}, span{b, 30, 40, 6, []History{a}}
	for name, test := range map[string]struct {
		own, other span
		want       []History
	}{
		"a restore with the same id":   {lost, span{laterA, 30, 40, 6, nil}, []History{laterA}},
		"a restore that was given up":  {span{a, 10, 50, 9, nil}, span{laterA, 30, 40, 6, nil}, []History{a}},
		"a restore with another id":    {lost, restored, []History{b, a}},
		"a drill beside a quiet one":   {span{a, 10, 20, 5, []History{b}}, restored, []History{a}},
		"a drill beside a busy one":    {span{a, 10, 50, 5, nil}, restored, []History{a}},
		"a restore without any writes": {lost, span{b, 30, 40, 5, []History{a}}, []History{a}},
		"an unrelated cluster":         {lost, span{b, 30, 40, 6, nil}, []History{a}},
	} {
		t.Run(name, func(t *testing.T) {
			own, _ := storeWith(t, test.own, test.other)
			latest, err := own.Latest(t.Context())
			testcheck.Must(t, err)
			expectHistories(t, latest, test.want...)
		})
	}
}
