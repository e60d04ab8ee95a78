package console

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLinksEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Links
		early, late := l.add("ann", "token", time.Now()), l.add("ann", "token", time.Now())
		time.Sleep(linkTime - time.Second)
		if l.Take(early, time.Now()) != "token" || l.Take(early, time.Now()) != "" {
			t.Error("a link does not work exactly once")
		}
		time.Sleep(2 * time.Second)
		if l.Take(late, time.Now()) != "" {
			t.Error("a link works after its end")
		}
	})
}

func TestOneCallerCannotUseUpTheLinks(t *testing.T) {
	var l Links
	first := l.add("tenant", "a", time.Now())
	for range 2000 {
		l.add("tenant", "a", time.Now())
	}
	if len(l.open) != linksPerCaller {
		t.Errorf("one caller has %d links", len(l.open))
	}
	if l.Take(l.add("operator", "b", time.Now()), time.Now()) != "b" {
		t.Error("another caller gets no link")
	}
	if l.Take(first, time.Now()) != "a" || l.add("tenant", "a", time.Now()) == "" {
		t.Error("a link that was opened still counts")
	}
}
