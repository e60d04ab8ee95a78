package callers

import (
	"context"
	"os"
	"strings"
	"testing"
)

func TestACountMustMatchTheBalances(t *testing.T) {
	const callers, count = 2, 5
	for _, c := range []struct {
		name, work    string
		charged, held int64
		matches       bool
	}{
		{"all jobs are charged", job, count * cost, 0, true},
		{"a debit is lost", debit, (count - 1) * cost, 0, false},
		{"a debit is doubled", debit, (count + 1) * cost, 0, false},
		{"a job is only held", job, (count - 1) * cost, cost, false},
		{"reads move nothing", balance, 0, 0, true},
		{"each meter has an open step", meter, (count - callers) * cost, callers * cost, true},
		{"meters never charge", meter, 0, count * cost, false},
	} {
		var posted, held int64
		s := system{books: func(context.Context) (int64, int64, error) { return posted, held, nil }}
		p := process{os.Getpid(), func(context.Context, load) (int64, error) {
			posted, held = -c.charged, c.held
			return count, nil
		}}
		_, err := s.measure(t.Context(), p, load{work: c.work, callers: callers})
		if c.matches != (err == nil) || err != nil && !strings.Contains(err.Error(), "has counted 5") {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}
