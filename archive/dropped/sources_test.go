package dropped

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// lettered is a history with one letter for each entry's operation. An entry with "-" has expired,
// and one with "?" cannot be read.
type lettered string

func (h lettered) entry(sequence uint64) *ballastv1.Entry {
	if h[sequence-1] == '?' {
		return &ballastv1.Entry{Sequence: sequence}
	}
	return &ballastv1.Entry{Sequence: sequence, Kind: ballastv1.EntryKind_ENTRY_KIND_DEBIT, OperationId: string(h[sequence-1])}
}

func (h lettered) Entry(_ context.Context, sequence uint64, _ ...client.ReadOption) (*ballastv1.Entry, error) {
	switch {
	case sequence > uint64(len(h)):
		return nil, client.ErrUnknownEntry
	case h[sequence-1] == '-':
		return nil, client.ErrExpired
	}
	return h.entry(sequence), nil
}

func (h lettered) after(shared uint64) *Copy {
	c := &Copy{Name: string(h), Shared: shared, rest: &oldhistory.Rest{}}
	for sequence := shared + 1; sequence <= uint64(len(h)); sequence++ {
		c.rest.Steps = append(c.rest.Steps, oldhistory.Step{Entry: h.entry(sequence)})
	}
	return c
}

type letteredTables struct {
	Tables
	rows lettered
}

func (t letteredTables) Last() uint64 { return uint64(len(t.rows)) }

func (t letteredTables) Entry(_ context.Context, sequence uint64) (*ballastv1.Entry, error) {
	return t.rows.entry(sequence), nil
}

func TestTablesAreComparedDespiteARetention(t *testing.T) {
	const cluster = lettered("-----fgXY")
	for rows, want := range map[lettered]string{
		"": "0", "abc": "3", "abcdefg": "7", "abcdefghijklmnop": "7", "abcdefZ": "6", "abcdeZZZ": "have expired",
	} {
		shared, err := lastSharedRow(t.Context(), cluster, letteredTables{rows: rows})
		if got := fmt.Sprint(shared); err == nil && got != want || err != nil && (len(want) == 1 || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q shares %s, %v; want %s", rows, got, err, want)
		}
	}
}

func TestSourcesCompleteEachOtherOrAreRefused(t *testing.T) {
	for _, c := range []struct {
		second  *Copy
		want    string
		refusal string
	}{
		{lettered("abcdefg").after(2), "cdefg", ""},
		{lettered("ab?d").after(2), "cde", ""},
		{lettered("a??def").after(1), "cdef", ""},
		{lettered("abcdXY").after(2), "ce", `entry 5 is the operation "X"`},
		{lettered("aXcdef").after(1), "ce", "differ after entry 1"},
		{lettered("abcdef").after(4), "ce", "Also name the backup"},
	} {
		l := &Loss{Shared: 2, Old: &oldhistory.Rest{}}
		if err := l.merge(lettered("abc?e").after(2)); err != nil {
			t.Fatal(err)
		}
		err, got := l.merge(c.second), ""
		for _, step := range l.Old.Steps {
			got += step.Entry.GetOperationId()
		}
		if got != c.want || (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("with %s, the old history is %q, %v; want %q, %q", c.second.Name, got, err, c.want, c.refusal)
		}
	}
}

// A top-up that the state had not foreseen leaves the next ids unknown, so its account is named.
func TestTopUpsInTablesMoveTheLookupsOn(t *testing.T) {
	step := func(account, id string, ended bool) oldhistory.Step {
		return oldhistory.Step{Entry: &ballastv1.Entry{CreditAccount: account, TopUp: &ballastv1.TopUpChange{Id: id, Amount: 7, Ended: ended}}}
	}
	guessed := func(id string) oldhistory.Charge { return oldhistory.Charge{ID: id, Payment: "card", Guessed: true} }
	l := &Loss{State: &Copy{}, Old: &oldhistory.Rest{
		Cards: []oldhistory.Card{{Account: "ann", Charges: []oldhistory.Charge{guessed("1"), guessed("2"), guessed("3")}}},
		Steps: []oldhistory.Step{step("ann", "1", false), step("ann", "1", true), step("ann", "2", false), step("bob", "9", true)},
	}}
	l.followTopUps()
	want := []oldhistory.Charge{{ID: "2", Payment: "card", Amount: 7, Open: true}, guessed("3")}
	if got := l.Old.Cards[0].Charges; !slices.Equal(got, want) || !slices.Equal(l.Unsearched, []string{"bob"}) {
		t.Errorf("it looks up %v, and names %q", got, l.Unsearched)
	}
}
