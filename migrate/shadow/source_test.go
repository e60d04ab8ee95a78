package shadow

import (
	"encoding/json"
	"testing"
)

func TestNumbersAsProgramsWriteThem(t *testing.T) {
	for _, c := range []struct {
		numbers Numbers
		text    string
		want    int64 // -1: not compared
	}{
		{Numbers{}, "1250", 1250},
		{Numbers{}, "1250.000", 1250},
		{Numbers{}, "1e+15", 1e15},
		{Numbers{}, "12.5", -1},
		{Numbers{}, "9223372036854775807", -1},
		{Numbers{Scale: 2}, "19.989999999999998", 1999},
		{Numbers{Scale: 2}, "0.30000000000000004", -1},
		{Numbers{Scale: 2, Round: true}, "0.30000000000000004", 30},
		{Numbers{Scale: 2, Round: true}, "-2.8e-14", 0},
		{Numbers{Scale: 2, Round: true}, "NaN", -1},
	} {
		if r := c.numbers.balance("ann", c.text); (r.Problem != "") != (c.want == -1) || r.Problem == "" && r.After != c.want {
			t.Errorf("%s with %+v: %+v, want %d", c.text, c.numbers, r, c.want)
		}
	}
}

// The cluster refuses the whole request of such a charge, and the shadow would get no further.
func TestChargeUnderAPartsIDIsNotSent(t *testing.T) {
	for _, c := range []struct {
		operation, id string
		isSent        bool
	}{{charge, "call/part1", false}, {charge, "call/part4", true}, {debit, "call/part1", true}} {
		if r := (Numbers{}).change(queued{c.operation, "ann", "1", c.id, "5", "4"}); (r.Problem == "") != c.isSent {
			t.Errorf("%+v: %+v", c, r)
		}
	}
}

// A record must come back from the state's file as it was, or a restart would send other
// operations.
func FuzzChange(f *testing.F) {
	f.Add("debit", "ann", "1.50", "order-1", "2", "0.5")
	f.Add("credit", "\xff", "1", "", "0", "1")
	f.Add("charge", "ann", "1e2", "\xff", "0", "-100")
	f.Add("debit", "ann", "-1", "a\nb", "4611686018427387904", "-4611686018427387904")
	f.Fuzz(func(t *testing.T, operation, account, amount, id, before, after string) {
		r := Numbers{Scale: 2, Round: true}.change(queued{operation, account, amount, id, before, after})
		var stored record
		text, err := json.Marshal(r)
		if err != nil || json.Unmarshal(text, &stored) != nil || stored.Account != r.Account || r.Problem == "" && stored != r {
			t.Fatalf("%+v is stored as %+v: %v", r, stored, err)
		}
		if r.Problem == "" && (r.Amount < 0 || (r.After-r.Before > 0) != (r.After > r.Before)) {
			t.Fatalf("%+v cannot be compared", r)
		}
	})
}
