package status

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/connlimit"
)

func TestAnOverloadIsNamedWithItsBusiestHosts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var counter callfailures.Counter
		shed := func(seconds int, rates map[string]int) []conditions.Condition {
			for range seconds {
				for host, rate := range rates {
					for range rate {
						counter.Add(callfailures.Key{Port: "http", Cause: callfailures.Overloaded, Caller: "token:" + host}, host)
					}
					counter.Add(callfailures.Key{Port: "http", Cause: callfailures.Deadline}, host)
				}
				time.Sleep(time.Second)
			}
			f := Facts{Callers: CallerFacts{Failures: counter.Read(), Overload: counter.Overload()}}
			_, f.Callers.Sheds = counter.Shedding()
			f.Connections = []connlimit.Stats{{Name: "http", Full: f.Callers.Overload != nil}}
			return detect(&f)
		}
		want := func(found []conditions.Condition, hosts string) {
			t.Helper()
			if len(found) != 1 || !conditions.Overloaded.Is(found[0]) || !strings.HasSuffix(found[0].What, "hosts: "+hosts) {
				t.Errorf("want only an overload by %s, got %v", hosts, found)
			}
		}
		rates := map[string]int{"a": 1, "b": 100, "c": 5, "d": 50}
		if found := shed(5, rates); len(found) != 1 || !conditions.Busy.Is(found[0]) {
			t.Errorf("after a short burst: %v", found)
		}
		want(shed(60, rates), "b, d, c")
		want(shed(50, map[string]int{"a": 20}), "a, b, d")
		if found := shed(5, nil); len(found) != 1 || !strings.Contains(found[0].What, "for 1m54s;") {
			t.Errorf("the time after the last shed call must not count: %v", found)
		}
		if found := shed(10, nil); found != nil {
			t.Errorf("after the overload: %v", found)
		}
	})
}

func TestConnectionsThatWaitMakeAMemberBusyBeforeItSheds(t *testing.T) {
	found := detect(&Facts{Connections: []connlimit.Stats{{Name: "http", Congested: true}}})
	if len(found) != 1 || !conditions.Busy.Is(found[0]) {
		t.Errorf("found %v", found)
	}
}

func TestConnectionsThatWaitDoNotHideAnotherPortThatIsFull(t *testing.T) {
	found := detect(&Facts{Connections: []connlimit.Stats{{Name: "http", Congested: true}, {Name: "redis", Full: true}}})
	if len(found) != 2 || !conditions.ConnectionsFull.Is(found[1]) {
		t.Errorf("found %v", found)
	}
}
