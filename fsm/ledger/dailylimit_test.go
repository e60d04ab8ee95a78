package ledger

import (
	"fmt"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/callername"
)

func TestDailyLimit(t *testing.T) {
	s := newCallerStory(t, format.Version5)
	s.apply("token:shop", "paid", creditOfAlice())
	charge := s.apply("token:shop", "charge", format.Operation{Kind: format.KindDebit, Debit: []byte("alice"), Amount: 6})
	if err := s.state.SetDailyLimit(s.state.index, format.DailyLimit{Ledger: "usd", Amount: 10}); err != nil {
		t.Fatal(err)
	}
	alice, _ := s.state.find([]byte("alice"))
	_, debits := s.state.systemAccounts(0)
	refund := format.Operation{
		Kind: format.KindReverse, Entry: charge.Sequence,
		Original: format.Original{Kind: format.EntryDebit, Debit: alice, Credit: debits, Amount: 6},
	}
	gift := func(amount int64) format.Operation {
		return format.Operation{Kind: format.KindGrant, Credit: []byte("alice"), Amount: amount, Terms: &format.Terms{Free: true}}
	}
	expect := func(want, caller, id string, group ...format.Operation) {
		t.Helper()
		for i := range group {
			op := &group[i]
			op.Caller, op.ID = []byte(caller), fmt.Append(nil, id, i)
			op.IssuedAt, op.Searched = s.now, s.now
			op.Attempt, op.Linked = 1, i < len(group)-1
		}
		var out Output
		s.state.Apply(s.state.index+1, s.now, group, &out)
		last := out.Results[len(group)-1]
		got := codeNames[last.Code]
		if last.Code == format.CodeDailyLimitExceeded {
			got = fmt.Sprint(last.Asked, " above ", last.Available)
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", id, got, want)
		}
	}
	anna := callername.OfToken(callername.NewSessionToken("anna"))
	for range 2 { // a retry gets its first answer, and does not count
		expect("11 above 10", anna, "a group", gift(5), refund)
		expect("APPLIED", anna, "a whole refund", refund)
		expect("5 above 4", anna, "too much", gift(5))
		expect("APPLIED", anna, "the rest", gift(1), gift(3))
		expect("APPLIED", "console:ann", "a colleague", gift(10))
		expect("APPLIED", "token:anna", "a program", gift(99))
	}
	s.now += 24*hour - s.now%(24*hour) - 1
	expect("1 above 0", anna, "before midnight", gift(1))
	s.now++
	expect("APPLIED", "console:ben", "in anna's old record", gift(10))
	expect("APPLIED", anna, "at midnight", gift(10))
	expect("1 above 0", "console:ben", "used up", gift(1))
	if n := s.state.dailySums.Len(); n != 2 {
		t.Errorf("two people a day take %d records", n)
	}
}
