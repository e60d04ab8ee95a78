package format

import (
	"bytes"
	"math"
	"slices"
	"testing"
)

func TestCodeSet(t *testing.T) {
	s := NewCodeSet(300, 7, 7)
	if s != NewCodeSet(7, 300) || !s.Valid() || (&CodeSet{300, 7}).Valid() || (&CodeSet{0, 7}).Valid() {
		t.Errorf("the set %v has more than one form", s)
	}
	if !s.Covers(7) || s.Covers(8) || s.Covers(0) || !new(CodeSet).Covers(0) {
		t.Errorf("%v covers the wrong codes", s)
	}
	rec := make([]byte, CodeSetBytes)
	if s.Put(rec); CodeSetAt(rec) != s {
		t.Errorf("read %v from the record of %v", CodeSetAt(rec), s)
	}
}

func TestSetsHaveOneEncoding(t *testing.T) {
	codes, alerts := NewCodeSet(7, 300), NewAlerts(100, 50)
	var w coder
	codes.code(&w)
	alerts.code(&w)
	if want := []byte{2, 7, 0xac, 2, 2, 50, 100}; !bytes.Equal(w.b, want) {
		t.Errorf("wrote %v, want %v", w.b, want)
	}
	for text, good := range map[string]bool{
		"\x00": true, "\x02\x01\x02": true, "\x02\x02\x01": false, "\x02\x01\x01": false, "\x01\x00": false, "\x05\x01\x02\x03\x04\x05": false,
	} {
		r := coder{b: []byte(text), reading: true}
		if new(Alerts).code(&r); r.done() != good {
			t.Errorf("%q: decoded is %v", text, r.done())
		}
	}
}

func TestAlertsReached(t *testing.T) {
	a := NewAlerts(50, 80, 100)
	for _, c := range []struct {
		amount, whole int64
		levels        int
	}{{0, 0, 0}, {1, 0, 3}, {49, 100, 0}, {50, 100, 1}, {99, 100, 2}, {math.MaxInt64 - 1, math.MaxInt64, 2}, {7, 5, 3}} {
		if got := a.Reached(c.amount, c.whole); !slices.Equal(got, a[:c.levels]) {
			t.Errorf("%d of %d reaches %v", c.amount, c.whole, got)
		}
	}
}
