package sums

import (
	"bytes"
	"encoding/hex"
	"errors"
	"maps"
	"math"
	"reflect"
	"slices"
	"testing"
	"time"
)

const sampleLink = 0x1122334455667788

var sampleSpan = span{64, 1 << 20}

func sampleRecords() map[uint32][]record {
	return map[uint32][]record{
		4: {{sequence: 66, kind: 5, booked: 1000, column: noColumn}},
		9: {
			{sequence: 67, previous: 3, late: 100, kind: 29, inGrants: -5, booked: 900, amount: 5, free: 5, column: Expired},
			{
				sequence: 70, previous: 67, kind: 2, deferred: -4, currency: currencyOf("EUR"),
				booked: 1001, event: math.MinInt64 + 1001, amount: math.MaxInt64, code: math.MaxUint32, child: 12, column: Used,
			},
			{
				sequence: 70, previous: 67, kind: 15, direction: 1, codeDistance: 9, restricted: 2, disputed: -3,
				booked: 1001, event: 1001, amount: 1, column: Refunded, unknownCode: true,
			},
		},
	}
}

func encodeSummary(records map[uint32][]record) (file []byte) {
	w := summaryWriter{write: func(b []byte, offset int64) error {
		file = append(file[:offset], b...)
		return nil
	}}
	for _, slot := range slices.Sorted(maps.Keys(records)) {
		for i := range records[slot] {
			w.add(slot, &records[slot][i])
		}
	}
	_ = w.finish(sampleSpan, sampleLink)
	return file
}

// decodeSummary returns all records of a file, or nil if the file is damaged.
func decodeSummary(file []byte) map[uint32][]record {
	s, err := readSummary(bytes.NewReader(file), int64(len(file)), sampleSpan, sampleLink)
	if err != nil {
		return nil
	}
	w := window{file: bytes.NewReader(file), size: s.size}
	c := cursor{catalog: &catalog{}, summary: s, ofPages: w, ofRecords: w}
	all := map[uint32][]record{}
	for p, ok := c.seek(key{}); ok; p, ok = c.next() {
		if p == nil {
			return all
		}
		records, readable := c.read(p, sampleSpan, false)
		if !readable {
			break
		}
		all[p.slot] = append(all[p.slot], records...)
	}
	return nil
}

func TestSummaryFormat(t *testing.T) {
	const golden = "af86028001880e05063a0a09c801ffc81106ca01faffffffffffffff7f03ffffffff0f3e0c070cc5aac902e9878080808080808001fcb00dfeffffff" +
		"ffffffff7f06ffffffff0f1b0c1301c5aac90204050304202b8401d00f0c0a1b05a58082800251c19cc7990aaf8f0d08cf0f83808080808080808001" +
		"090a7d0a0907c5aac90204051f5133dbce83de0c094642414c4c4153545504000000410000000000000088776655443322110a00000096c5c4e4"
	file := encodeSummary(sampleRecords())
	if got := hex.EncodeToString(file); got != golden {
		t.Errorf("the bytes have changed: raise summaryVersion\n%s", got)
	}
	if got := decodeSummary(file); !reflect.DeepEqual(got, sampleRecords()) {
		t.Errorf("the records come back as %+v", got)
	}
}

func TestASummaryWithSeveralGroupsOfPages(t *testing.T) {
	records := map[uint32][]record{}
	for slot := range uint32(groupBytes / 8) {
		records[slot] = sampleRecords()[9][slot%3:]
	}
	for i := range uint64(3 * pieceRecords) {
		records[7] = append(records[7], record{sequence: 71 + i/3, previous: 70 + i/3})
	}
	if !maps.EqualFunc(decodeSummary(encodeSummary(records)), records, slices.Equal) {
		t.Error("the records have changed")
	}
}

func TestEveryDamageOfASummaryIsFound(t *testing.T) {
	whole := encodeSummary(sampleRecords())
	for at := range whole {
		flipped := bytes.Clone(whole)
		flipped[at] ^= 4
		if decodeSummary(flipped) != nil || decodeSummary(whole[:at]) != nil {
			t.Errorf("damage at byte %d of %d is not found", at, len(whole))
		}
	}
}

func FuzzSummary(f *testing.F) {
	f.Add(encodeSummary(sampleRecords()))
	f.Add(sampleRecords()[9][1].encode(nil, &record{}))
	f.Fuzz(func(t *testing.T, b []byte) {
		decodeSummary(b)
		new(piece).decodeNext(&numbers{rest: b})
		var r, again record
		r.decodeNext(&numbers{rest: b})
		again.decodeNext(&numbers{rest: r.encode(nil, &record{})})
		if r != again {
			t.Errorf("%+v comes back as %+v", r, again)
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
		if tally.breakDown(&record{code: code, amount: 1}); (tally.err != nil) != (code >= MaxCells) {
			t.Fatalf("after %d codes: %v", code+1, tally.err)
		}
	}
	if !errors.Is(tally.err, ErrTooLarge) || len(tally.cells) > MaxCells+1 {
		t.Errorf("%d cells, %v", len(tally.cells), tally.err)
	}
}
