package ids

import (
	"fmt"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
)

// The record of a fast clock moves to the tail of the queue until its time has come.
func TestLateIDIsAnnouncedWhileItIsRemembered(t *testing.T) {
	s := newStore()
	apply := func(id string, ahead int64) {
		op := debitOf(id, 1, s.log.Time+ahead)
		op.Searched = s.log.Time
		u, results := s.begin(op)
		results[0] = format.Result{Code: format.CodeApplied, Attempt: 1, Sequence: 1}
		u.Accept()
	}
	apply("job/late", maxAhead)
	for i := range 1000 {
		s.pass(maxAhead / 500)
		apply(fmt.Sprint(i, "/charge"), 0)
		if kind, _ := s.Applied([]byte("job/late")); kind != 0 && !s.MayRememberLate() {
			t.Fatalf("after %d other ids, a look-up would be left out", i)
		}
	}
	if s.MayRememberLate() {
		t.Error("the look-ups go on after the id is forgotten")
	}
}
