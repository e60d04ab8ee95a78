package activity

import (
	"fmt"
	"testing"
	"uuid"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Pages join without a gap and without a repeated event, also if entries and refusals have the same
// log time.
func TestPagesJoin(t *testing.T) {
	var all []*Event
	sequence := uint64(100)
	for _, of := range []struct {
		at   int64
		what string
	}{
		{9, "debit"},
		{9, "debit"},
		{9, refused},
		{9, refused},
		{8, refused},
		{7, "credit"},
		{7, "debit"},
		{7, refused},
		{3, refused},
		{1, "credit"},
	} {
		e := &Event{What: of.what, At: of.at}
		if !e.Refused() {
			sequence--
			e.Sequence = sequence
		}
		all = append(all, e)
	}
	for limit := 1; limit <= len(all); limit++ {
		seen := ""
		for r := (&Range{Limit: limit}); r != nil; {
			var left, page []*Event
			for _, e := range all { // as Read selects them
				if e.Refused() && (r.Until == 0 || e.At < r.Until) || !e.Refused() && (r.Before == 0 || e.Sequence < r.Before) {
					left = append(left, e)
				}
			}
			page, r = Cut(left, *r)
			for _, e := range page {
				seen += fmt.Sprint(e.At, e.What, e.Sequence, " ")
			}
		}
		want := ""
		for _, e := range all {
			want += fmt.Sprint(e.At, e.What, e.Sequence, " ")
		}
		if seen != want {
			t.Errorf("pages of %d: %s\nwant %s", limit, seen, want)
		}
	}
}

// Of three equal charges the first was undone. Only one more is too many.
func TestUndoneChargeHasNoDuplicate(t *testing.T) {
	charge := func(sequence, undoneBy uint64) *Event {
		entry := &ballastv1.Entry{OperationId: uuid.New().String()}
		return &Event{What: "debit", Reference: "order-7", units: -5, Sequence: sequence, UndoneBy: undoneBy, Entry: entry}
	}
	all := []*Event{charge(3, 0), charge(2, 0), charge(1, 4)}
	if markTwice(all); all[0].TwiceOf != 2 || all[1].TwiceOf != 0 {
		t.Errorf("entries 3 and 2 are called duplicates of %d and %d", all[0].TwiceOf, all[1].TwiceOf)
	}
}

func TestRefundsOfTwoChargesAreNoDuplicates(t *testing.T) {
	refund := func(sequence, of uint64) *Event {
		entry := &ballastv1.Entry{OperationId: uuid.New().String(), ReversedSequence: of}
		return &Event{What: "reversal", Sequence: sequence, Reference: "outage", units: 100, Entry: entry}
	}
	all := []*Event{refund(4, 2), refund(3, 1)}
	if markTwice(all); all[0].TwiceOf != 0 {
		t.Errorf("entry 4 counts as a duplicate of entry %d", all[0].TwiceOf)
	}
}

// The messages of a campaign and the steps of a meter have one reference and one price.
func TestOnlyUUIDsAreDuplicates(t *testing.T) {
	const generated = "01900000-0000-7000-8000-00000000000%d"
	for id, marked := range map[string]bool{
		"sms-%d": false, "sms-%d/charge": false, "spring/%d": false, "meter-" + generated + "/late": false,
		generated: true, generated + "/late": true,
	} {
		var all []*Event
		for _, sequence := range []uint64{2, 1} {
			entry := &ballastv1.Entry{OperationId: fmt.Sprintf(id, sequence)}
			all = append(all, &Event{What: "debit", Sequence: sequence, Reference: "spring-sale", units: -79, Entry: entry})
		}
		markTwice(all)
		if (all[0].TwiceOf == 1) != marked {
			t.Errorf("with ids like %s, entry 2 is called a duplicate of %d", id, all[0].TwiceOf)
		}
	}
}
