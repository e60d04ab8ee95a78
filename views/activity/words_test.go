package activity

import (
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Support staff must see when a customer switched top-ups off, and must not blame the card for it.
func TestWordsForAStopOfTopUps(t *testing.T) {
	policy := func(off bool) *ballastv1.Entry {
		return &ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_POLICY_SET, TopUpPolicy: &ballastv1.SetTopUpPolicy{Off: off}}
	}
	declined := func(until int64, reference string) *ballastv1.Entry {
		return &ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_TOP_UP_DECLINED, Reference: reference, TopUp: &ballastv1.TopUpChange{Until: until},
		}
	}
	for _, c := range []struct {
		name  string
		entry *ballastv1.Entry
		want  string
	}{
		{"switched on", policy(false), "top-up policy set"},
		{"switched off", policy(true), "top-up policy removed"},
		{"the card waits", declined(1, ""), "top-up declined"},
		{"an earlier card was declined", declined(0, "pi_1"), "top-up declined"},
		{"no charge was found during a stop", declined(0, ""), "top-up ended without a charge"},
	} {
		if got := KindInWords(c.entry); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// Support staff must not look for credit or money that a write-down has taken.
func TestWordsForARevaluation(t *testing.T) {
	for _, c := range []struct {
		caller           string
		amount, returned int64
		want             string
	}{
		{"system", 0, 0, "grant revalued"},
		{"system", 5, 0, "part of a grant revoked"},
		{"system", 0, 5, "part of a grant revoked"},
		{"shop", 0, 0, "part of a grant revoked"},
	} {
		e := &ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED, Caller: c.caller, Amount: c.amount,
			Grant: &ballastv1.GrantChange{Value: &ballastv1.GrantValue{Returned: &c.returned}},
		}
		if got := KindInWords(e); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestARevocationNamesItsMoney(t *testing.T) {
	for _, c := range []struct {
		value *ballastv1.GrantValue
		want  string
	}{
		{&ballastv1.GrantValue{Currency: "USD", Change: -1050, Returned: new(int64(1000))}, "10.00 USD of the price returned"},
		{&ballastv1.GrantValue{Price: new(int64(800)), Change: -320}, "3.20 of the price returned"},
		{&ballastv1.GrantValue{Returned: new(int64(-500))}, "5.00 added to the price"},
		{&ballastv1.GrantValue{Price: new(int64(800)), Change: -320, Returned: new(int64(0))}, ""},
		{nil, ""},
	} {
		e := &ballastv1.Entry{
			Kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED, Amount: 400, Scale: 2, Grant: &ballastv1.GrantChange{Value: c.value},
		}
		if got := Plain.Note(e, false); got != c.want {
			t.Errorf("%v: got %q, want %q", c.value, got, c.want)
		}
	}
}
