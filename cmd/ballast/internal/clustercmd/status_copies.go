package clustercmd

import (
	"fmt"

	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/views/doctor"
)

// copiesView says how safe the history is on the members that answer.
type copiesView struct {
	// HistoryCopies is the least number of copies of any entry; null if no member has started.
	HistoryCopies *int `json:"history_copies"`
	// HistoryMissing has the entries without a copy.
	HistoryMissing copies.Ranges `json:"history_missing,omitempty"`
}

// countCopies fills in the copiesView, and adds a problem if a member has a hole.
func (v *statusView) countCopies() {
	tally, f := doctor.Copies(v.statuses())
	if tally.Least == 0 && f == nil || v.twoHistories() != "" {
		return
	}
	v.copiesView = copiesView{HistoryCopies: &tally.Least, HistoryMissing: tally.Lost}
	if f != nil {
		v.Problems = append(v.Problems, fmt.Sprintf("History: %s. What to do: %s; %s. See %s.", f.What, f.Do, f.DoNot, f.Page))
	}
}

func (v *copiesView) historyLost() bool { return v.HistoryCopies != nil && *v.HistoryCopies == 0 }
