package sums

import (
	"bytes"
	"encoding/hex"
	"errors"
	"math"
	"reflect"
	"testing"
	"time"
)

const sampleLink = 0x1122334455667788

func sampleRuns() map[uint32]*run {
	return map[uint32]*run{
		9: {previous: 3, last: 70, firstTime: 1000, postings: []posting{
			{booked: 900, amount: 5, free: 5, column: Expired},
			{booked: 1001, event: math.MinInt64, amount: math.MaxInt64, code: math.MaxUint32, child: 12, column: Used},
			{booked: 1001, amount: 1, column: Refunded, unknownCode: true},
		}},
		4: {last: 66, firstTime: 1000},
	}
}

func find(file []byte, slot uint32) (*run, error) {
	s := summaryReader{slot: slot}
	if found, err := s.find(summaryFile{bytes.NewReader(file), int64(len(file))}, sampleLink); err != nil || !found {
		return nil, err
	}
	return &s.run, nil
}

func TestSummaryFormat(t *testing.T) {
	const golden = "42414c4c41535455030000000200000088776655443322114bcf0e33040000003c000000040000004b686fa50900000040000000300000000ceeb23e" +
		"0042d00f0346d00f26c7010a0ad509ca01feffffffffffffffff01aef0ffffffffffffff01feffffff1f18e8ffffff1f83020002"
	file := encodeSummary(sampleRuns(), sampleLink)
	if got := hex.EncodeToString(file); got != golden {
		t.Errorf("the bytes have changed: raise summaryVersion\n%s", got)
	}
	for slot := range uint32(11) {
		if got, err := find(file, slot); err != nil || !reflect.DeepEqual(got, sampleRuns()[slot]) {
			t.Errorf("slot %d: %+v, %v", slot, got, err)
		}
	}
}

func TestEveryDamageOfASummaryIsFound(t *testing.T) {
	whole := encodeSummary(sampleRuns(), sampleLink)
	for at := range whole {
		flipped := bytes.Clone(whole)
		flipped[at] ^= 4
		for _, file := range [][]byte{flipped, whole[:at]} {
			_, of4 := find(file, 4)
			if _, of9 := find(file, 9); !errors.Is(errors.Join(of4, of9), errDamaged) {
				t.Errorf("damage at byte %d of %d: %v, %v", at, len(file), of4, of9)
			}
		}
	}
}

func FuzzSummary(f *testing.F) {
	f.Add(encodeSummary(sampleRuns(), sampleLink))
	f.Add(sampleRuns()[9].encode(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _ = find(b, 9)
		var r, again run
		if r.decode(b) != nil {
			return
		}
		if err := again.decode(r.encode(nil)); err != nil || !reflect.DeepEqual(r, again) {
			t.Errorf("%+v comes back as %+v, %v", r, again, err)
		}
	})
}

// On 7 November 2010 the clocks of St. John's went from 00:01 back to 23:01 of the day before.
// A day that has begun stays begun, so that days do not overlap.
func TestClocksSetBackOverMidnight(t *testing.T) {
	zone, err := time.LoadLocation("America/St_Johns")
	if err != nil {
		t.Fatal(err)
	}
	midnight := time.Date(2010, time.November, 7, 2, 30, 0, 0, time.UTC)
	for after, want := range map[time.Duration]string{-1: "2010-11-06", 0: "2010-11-07", 30 * time.Minute: "2010-11-07"} {
		c := calendar{zone: zone}
		if got := c.dayOf(midnight.Add(after).UnixNano()); got.date != want {
			t.Errorf("%v after midnight: %+v, want %s", after, got, want)
		}
	}
}

func TestATallyHasALimitedNumberOfCells(t *testing.T) {
	tally := newTally(Period{}, false)
	for code := range uint32(2 * MaxCells) {
		if tally.breakDown(&posting{code: code, amount: 1}); (tally.err != nil) != (code >= MaxCells) {
			t.Fatalf("after %d codes: %v", code+1, tally.err)
		}
	}
	if !errors.Is(tally.err, ErrTooLarge) || len(tally.cells) > MaxCells+1 {
		t.Errorf("%d cells, %v", len(tally.cells), tally.err)
	}
}
