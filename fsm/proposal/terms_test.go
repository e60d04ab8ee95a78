package proposal

import (
	"reflect"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
)

// operationsWithTerms sets every field of format.Terms and format.Facts that a leader sends.
func operationsWithTerms() []format.Operation {
	alice, zone := []byte("alice"), "Europe/Berlin"
	berlin := &format.Facts{Zones: []format.Zone{{Name: zone, Shifts: []format.Shift{{Offset: 3600}, {At: 1_806_195_600, Offset: -7200}}}}}
	allowance := &format.AllowanceTerms{
		Amount: 2000, Period: format.PeriodMonth, Zone: zone, From: sampleTime, Rollover: 4000, Times: 12, Now: true,
	}
	caps := []format.CalendarCap{{Period: format.PeriodDay, Zone: zone, Limit: 1000, AlertPercent: 80}}
	source := &format.Extension{
		Parts: []format.Part{{Grant: []byte("trial"), First: 4, Free: true, Amount: 3}}, Overdraft: 2,
		Levels: []format.Level{{Slot: 5, Previous: 6}}, Payer: 2, CountedAt: sampleTime - 9, CountedBy: 7,
	}
	ops := []format.Operation{
		{Kind: format.KindGrant, Credit: alice, Amount: 500, Terms: &format.Terms{Lifetime: 14, Priority: 10, Free: true}},
		{Kind: format.KindExtendGrant, Terms: &format.Terms{Grant: []byte("trial"), Expires: sampleTime + 1}},
		{Kind: format.KindRevokeGrant, Terms: &format.Terms{Grant: []byte("trial")}},
		{Kind: format.KindSetAllowance, Credit: alice, Terms: &format.Terms{Allowance: allowance, Priority: 50}, Facts: berlin},
		{Kind: format.KindSetAllowance, Credit: alice, Terms: &format.Terms{Allowance: &format.AllowanceTerms{
			Amount: 1, Period: format.PeriodFixed, Length: format.MinFixedPeriod,
		}}},
		{Kind: format.KindSetAllowance, Credit: alice, Terms: &format.Terms{Allowance: &format.AllowanceTerms{Off: true}}},
		{Kind: format.KindSetVelocity, Credit: alice, Terms: &format.Terms{Caps: caps}},
		{Kind: format.KindCreateAccount, Credit: []byte("key"), Terms: &format.Terms{Parent: alice}},
		{Kind: format.KindSetLimits, Credit: alice, Terms: &format.Terms{HasDebtLimit: true, DebtLimit: 50}},
		{Kind: format.KindCapture, Hold: []byte("h"), Credit: alice, Amount: 9, Terms: &format.Terms{Overrun: true, SpendGrants: true}},
		{Kind: format.KindSetLowBalance, Credit: alice, Amount: 5, Terms: &format.Terms{IgnoreHolds: true}},
		{Kind: format.KindReverse, Entry: 8, Terms: &format.Terms{InParts: true}},
		{Kind: format.KindReverse, Entry: 8, Facts: &format.Facts{Source: source}},
		{Kind: format.KindDebit, Debit: alice, Amount: 1, Terms: &format.Terms{Overrun: true}},
	}
	return identified(ops)
}

// operationsWithPlans sets the fields that restricted credit, later starts and several allowances
// add.
func operationsWithPlans() []format.Operation {
	alice, only := []byte("alice"), format.NewCodeSet(7, 300)
	images := &format.AllowanceTerms{
		Name: "images", Amount: 20, Period: format.PeriodMonth, Length: 3, Prorate: true,
		HasAlerts: true, Alerts: format.NewAlerts(50, 100),
	}
	later := &format.Terms{HasOnly: true, Only: only, Starts: sampleTime, Lifetime: 9, Warn: 2}
	source := &format.Extension{Parts: []format.Part{{Grant: []byte("video"), First: 4, Amount: 3, Restricted: true}}}
	return identified([]format.Operation{
		{Kind: format.KindGrant, Credit: alice, Amount: 5, Terms: later},
		{Kind: format.KindSetAllowance, Credit: alice, Terms: &format.Terms{Allowance: images, HasOnly: true}},
		{Kind: format.KindReverse, Entry: 8, Facts: &format.Facts{Source: source}},
		{Kind: format.KindDebit, Debit: alice, Amount: 1, Searched: sampleTime, Found: &format.Found{Sequence: 3, Same: true, Restricted: 20}},
	})
}

// operationsWithPayments sets the fields that cluster version 4 adds.
func operationsWithPayments() []format.Operation {
	alice, value := []byte("alice"), format.Value{Priced: true, Currency: "JPY", Change: -2, After: 5}
	source := &format.Extension{
		Parts:      []format.Part{{Grant: []byte("pack"), First: 4, Amount: 3, Value: value}},
		Chargeback: &format.Chargeback{Payment: 4, Amount: 9, Currency: "JPY", Expired: 2, Breakage: 1}, CountedCode: 7,
	}
	return identified([]format.Operation{
		{Kind: format.KindGrant, Credit: alice, Amount: 500, Terms: &format.Terms{HasPrice: true, Price: 400, Currency: "JPY"}},
		{Kind: format.KindRevokeGrant, Amount: 7, Terms: &format.Terms{Grant: []byte("pack")}},
		{Kind: format.KindHold, Debit: alice, Amount: 1, Timeout: 1, Terms: &format.Terms{NoGrants: true}},
		{Kind: format.KindPayout, Debit: alice},
		{
			Kind: format.KindChargeback, Amount: 9, Terms: &format.Terms{Payment: []byte("pack"), Currency: "JPY"}, Facts: &format.Facts{Payment: 4},
		},
		{Kind: format.KindChargeback, Entry: 4, Original: format.Original{Kind: format.EntryCredit, Credit: 2, Amount: 9}},
		{Kind: format.KindReverse, Entry: 8, Facts: &format.Facts{Source: source}},
		{Kind: format.KindAddExtra, Credit: alice, Amount: -5, Terms: &format.Terms{Period: format.PeriodDay}},
		{Kind: format.KindSetVelocity, Credit: alice, Terms: &format.Terms{HasOnly: true, Only: format.NewCodeSet(7), Caps: []format.CalendarCap{
			{Period: format.PeriodDay, HasAlerts: true, Alerts: format.NewAlerts(50, 80)},
		}}},
	})
}

func identified(ops []format.Operation) []format.Operation {
	for i := range ops {
		ops[i].ID, ops[i].Attempt, ops[i].IssuedAt = []byte{'a' + byte(i)}, 1, sampleTime
	}
	return ops
}

// The decoder is used again for operations without terms, which must not inherit any.
func TestTermsRoundTrip(t *testing.T) {
	var d Decoder
	for newer, ops := range [][]format.Operation{operationsWithTerms(), operationsWithPayments(), sampleOperations(), operationsWithPlans()} {
		p, err := d.Decode(encodeAt(t, 3+uint32(newer%2), ops))
		if err != nil {
			t.Fatal(err)
		}
		for i := range ops {
			got := &p.Operations[i]
			if !sameOperation(got, &ops[i]) || !reflect.DeepEqual(got.Terms, ops[i].Terms) || !reflect.DeepEqual(got.Facts, ops[i].Facts) {
				t.Errorf("operation %d decodes to\n%+v, want\n%+v", i, *got, ops[i])
			}
		}
	}
}

func TestTermsNeedVersion3(t *testing.T) {
	for _, op := range operationsWithTerms() {
		if _, err := new(Decoder).Decode(encodeAt(t, 2, []format.Operation{op})); err == nil {
			t.Errorf("%+v decodes at cluster version 2", op)
		}
	}
}
