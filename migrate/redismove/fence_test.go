package redismove

import (
	"strconv"
	"testing"
)

func TestAFenceBelongsToOneLedger(t *testing.T) {
	usd := &servers{fenceID: fenceID("usd")}
	for name, c := range map[string]struct {
		setting int
		want    bool
	}{
		"an operator's own setting":     {2, false},
		"this ledger's fence":           {fenceID("usd") * fenceUnit, true},
		"the fence above a setting":     {fenceID("usd")*fenceUnit + 2, true},
		"the fence of a different move": {fenceID("eur") * fenceUnit, false},
	} {
		server := &node{config: map[string]string{fenceSetting: strconv.Itoa(c.setting)}}
		if got := usd.isFenced(server); got != c.want {
			t.Errorf("%s: fenced is %v, want %v", name, got, c.want)
		}
	}
}
