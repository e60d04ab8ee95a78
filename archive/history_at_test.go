package archive

import (
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/archive/store"
)

// TestHistoryAtATime describes each history by the time of its base, and the times at which its log
// objects end.
func TestHistoryAtATime(t *testing.T) {
	restored := [][]int64{{5, 10, 20, 30}, {10, 50, 60}}
	for name, c := range map[string]struct {
		histories [][]int64
		at        int64
		epoch     uint64
		refusal   string
	}{
		"before the restored moment":    {histories: restored, at: 7},
		"in the span that was dropped":  {histories: restored, at: 25},
		"at the old history's end":      {histories: restored, at: 30},
		"between the two":               {histories: restored, at: 40, refusal: "may have begun after the requested time"},
		"after the restore":             {histories: restored, at: 55, epoch: 1},
		"between, and nothing was lost": {histories: [][]int64{{5, 30}, {30, 50}}, at: 40, epoch: 1},
		"the newer log has expired":     {histories: [][]int64{{5, 30}, {70, 90}}, at: 80, epoch: 1},
		"both ran":                      {histories: [][]int64{{5, 30, 70}, {10, 50, 60}}, at: 55, refusal: "both ran"},
		"the second of three":           {histories: append(restored, []int64{20, 80}), at: 55, epoch: 1},
		"the first of three":            {histories: append(restored, []int64{20, 80}), at: 25},
	} {
		s, err := store.Open(t.TempDir(), nil)
		if err != nil {
			t.Fatal(err)
		}
		var all []History
		for epoch, times := range c.histories {
			a := &Archive{Store: s, History: History{Cluster: uuid.UUID{1}, Epoch: uint64(epoch)}}
			all = append(all, a.History)
			for i, at := range times {
				point := Point{Index: uint64(at), Time: at}
				if i == 0 {
					_, err = a.WriteBase(t.Context(), &Base{Point: point})
				} else {
					_, err = a.WriteLog(t.Context(), uint64(times[i-1]+1), point.Index, nil, nil, &point)
				}
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		got, err := (&Archive{Store: s, History: all[len(all)-1]}).Catalog(t.Context())
		if err == nil {
			got, err = got.At(t.Context(), all, time.Unix(0, c.at))
		}
		switch {
		case err != nil && (c.refusal == "" || !strings.Contains(err.Error(), c.refusal)):
			t.Errorf("%s: %v", name, err)
		case err == nil && (c.refusal != "" || got.History.Epoch != c.epoch):
			t.Errorf("%s: chose the epoch %d", name, got.History.Epoch)
		}
	}
}
