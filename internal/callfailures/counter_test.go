package callfailures

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestWhichFailuresArePersistent(t *testing.T) {
	for name, c := range map[string]struct {
		cause       Cause
		calls       int
		every, then time.Duration
		want        bool
	}{
		"a burst during a failover":    {cause: Deadline, calls: 5000, every: time.Millisecond},
		"every call times out":         {cause: Deadline, calls: 50, every: 300 * time.Millisecond, want: true},
		"timeouts that have ended":     {cause: Deadline, calls: 50, every: 300 * time.Millisecond, then: 16 * time.Second},
		"a timeout now and then":       {cause: Deadline, calls: 100, every: 30 * time.Second},
		"a scraper that is shut out":   {cause: CertificateExpired, calls: 10, every: 30 * time.Second, want: true},
		"a caller that was repaired":   {cause: CertificateExpired, calls: 10, every: 30 * time.Second, then: time.Minute},
		"a few mistakes of a person":   {cause: Denied, calls: 9, every: 5 * time.Second},
		"the member cannot check them": {cause: TokenUnchecked, calls: 100, every: time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			var counter Counter
			for range c.calls {
				counter.Add(Key{"client", c.cause, "cert:shop"}, "10.0.0.9")
				time.Sleep(c.every)
			}
			time.Sleep(c.then)
			got := counter.Read()
			if len(got) != 1 || got[0].Persistent != c.want || got[0].Total != uint64(c.calls) || got[0].Host != "10.0.0.9" {
				t.Errorf("%s: %+v", name, got)
			}
		})
	}
}

func TestTheNumberOfSeriesIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var counter Counter
		totals := func() map[string]uint64 {
			byCaller := map[string]uint64{}
			for _, s := range counter.Read() {
				byCaller[s.Caller] += s.Total
			}
			return byCaller
		}
		for i := range 10_000 {
			counter.Add(Key{"http", Denied, fmt.Sprint("token:", i)}, fmt.Sprint("host-", i))
		}
		counter.Add(Key{"http", Denied, ""}, "")
		if got := totals(); len(got) != MaxNamed+2 || got[Other] != 10_000-MaxNamed || got[Unknown] != 1 {
			t.Errorf("%d series, and %d failures of other callers", len(got), got[Other])
		}
		time.Sleep(staleAfter)
		counter.Add(Key{"http", Denied, "token:0"}, "")
		counter.Add(Key{"http", Denied, "token:new"}, "")
		if got := totals(); len(got) != 4 || got["token:0"] != 2 || got["token:new"] != 1 {
			t.Errorf("stale series did not make room: %v", got)
		}
	})
}

func TestTheRunbookListsEveryCause(t *testing.T) {
	page, err := os.ReadFile("../../docs/runbooks/caller-fails.md")
	if err != nil {
		t.Fatal(err)
	}
	for cause := range causes {
		if !strings.Contains(string(page), "| `"+string(cause)+"` |") {
			t.Errorf("%s is missing", cause)
		}
	}
}
