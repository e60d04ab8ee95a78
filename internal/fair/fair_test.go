package fair

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
)

func TestAGreedyCallerLeavesOthersTheirShare(t *testing.T) {
	p := New(Limits{Size: 8, Reserve: 3, Share: 2})
	var releases []func()
	for _, c := range []struct {
		caller string
		gets   int
	}{{"a", 8}, {"b", 2}, {"c", 1}, {"d", 0}} {
		before := len(releases)
		for release, ok := p.TryTake(c.caller, 1); ok; release, ok = p.TryTake(c.caller, 1) {
			releases = append(releases, release)
		}
		if got := len(releases) - before; got != c.gets {
			t.Errorf("%s got %d, want %d", c.caller, got, c.gets)
		}
	}
	for _, release := range releases {
		release()
		release()
	}
	if p.used != 0 || len(p.callers) != 0 {
		t.Errorf("%d units and %d callers are left", p.used, len(p.callers))
	}
}

func TestWaitingCallersTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(Limits{Size: 1})
		release, _ := p.TryTake("a", 1)
		var order strings.Builder
		for caller := range strings.FieldsSeq("a a a a b b c") {
			go func() {
				release, err := p.Take(t.Context(), caller)
				if err == nil {
					order.WriteString(caller)
					release()
				}
			}()
			synctest.Wait()
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := p.Take(ended, "d"); !errors.Is(err, context.Canceled) {
			t.Errorf("a caller that has left got %v", err)
		}
		release()
		synctest.Wait()
		if order.String() != "abcabaa" || p.used != 0 || len(p.callers) != 0 {
			t.Errorf("the order is %s, and %d units and %d callers are left", &order, p.used, len(p.callers))
		}
	})
}
