package workers

import (
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestWhichRoutesAreTheSame(t *testing.T) {
	route := func(change func(*Route)) [6]byte {
		r := Route{
			Addresses: []string{"nats://app:old@a:4222/x@y", "token@b"}, Place: "ballast",
			Kinds: []ballastv1.EntryKind{1, 2}, Ledgers: []string{"usd", "eur"},
		}
		change(&r)
		return r.digest()
	}
	for name, c := range map[string]struct {
		change func(*Route)
		same   bool
	}{
		"another order":  {func(r *Route) { r.Kinds, r.Ledgers = []ballastv1.EntryKind{2, 1, 2}, []string{"eur", "usd"} }, true},
		"another login":  {func(r *Route) { r.Addresses = []string{"new@b", " nats://app:new@a:4222/x@y"} }, true},
		"another host":   {func(r *Route) { r.Addresses[1] = "token@c" }, false},
		"another path":   {func(r *Route) { r.Addresses[0] = "nats://app:old@a:4222/z@y" }, false},
		"another topic":  {func(r *Route) { r.Place = "other" }, false},
		"all kinds":      {func(r *Route) { r.Kinds = nil }, false},
		"a ledger fewer": {func(r *Route) { r.Ledgers = r.Ledgers[:1] }, false},
	} {
		if same := route(c.change) == route(func(*Route) {}); same != c.same {
			t.Errorf("with %s, the route is the same: %t", name, same)
		}
	}
}

func TestAnElectionIsNoSignOfLife(t *testing.T) {
	before := &ballastv1.Sink{Holder: "a", Renewal: 3<<32 | 7}
	elected := &ballastv1.Sink{Holder: "a", Renewal: 4 << 32}
	renewed := &ballastv1.Sink{Holder: "a", Renewal: 3<<32 | 8}
	if hasRenewed(before, elected) || !hasRenewed(before, renewed) {
		t.Error("only a renewal within one term shows that the holder runs")
	}
}
