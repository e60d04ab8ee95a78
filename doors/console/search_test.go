package console_test

import (
	"testing"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestSearchHelpsWhenNothingMatchesExactly(t *testing.T) {
	s := open(t)
	for id, labels := range map[string]map[string]string{
		"c-1": {"name": "Dana Scott", "phone": "+1 415-555-0134"}, "c-2": {"name": "Dana Lee", "phone": "+14155550177"},
		"c-3": {"name": "Eli Brandt"}, "AC7fB2": nil, "AcMe-7": nil, "+15551234567": nil,
	} {
		s.do(client.NewCreateAccount(id, "usd", client.Limits{}, client.WithLabels(labels)))
	}
	s.read("?q=4155550134", "Dana Scott", "!Dana Lee")
	s.read("?q=415-555-0177", "Dana Lee", "!Dana Scott")
	s.read("?q=415+555+0199", "Nothing matches")
	s.read("?q=ac7Fb2", "AC7fB2", "!similar")
	s.read("?q=ACME-", "Accounts that begin with “ACME-”", "AcMe-7", "!AC7fB2")
	s.read("?q=%2B1+555+123+4567", "+15551234567", "!Dana")
	s.read("?q=ac7", "Accounts that begin with “ac7”", "AC7fB2")
	s.read("?q=Dana+Scott", "Dana Scott", "!Dana Lee")
	s.read("?q=Dana+X.+Brandt", "No account matches all of “Dana X. Brandt” Accounts that match “Brandt”", "Eli Brandt",
		"Accounts that match “Dana”", "Dana Scott", "Dana Lee", "!match “X.”")
	s.read(s.link(s.read("?search=Dana+Brandt", "No account matches"), "Search all accounts for any of these words"), "Eli Brandt")

	for _, exact := range []*ballastv1.AccountFilter{{Search: "4155550134"}, {Search: "ac7fb2"}, {Prefix: "ac7"}, {Words: "Dana Brandt"}} {
		for account, err := range s.client.ListAccounts(t.Context(), client.Filter{Match: exact}) {
			t.Errorf("%v finds %v: %v", exact, account, err)
		}
	}
}

func TestChargesThatAreFoundHaveATotal(t *testing.T) {
	s := open(t)
	for _, id := range []string{"ann", "bob"} {
		s.customer(id)
		s.do(client.NewDebit(id, 50, client.WithReference("call-7")), client.NewDebit(id, 20, client.WithReference("call-7")))
	}
	s.read("?q=call-7", "for ann all time Charges 2 Used 0.70", "for bob all time Charges 2 Used 0.70", "!Charge Refund")
	s.do(client.NewTransfer("ann", "bob", 5, client.WithReference("rent")), client.NewTransfer("ann", "bob", 6, client.WithReference("rent")),
		client.NewTransfer("bob", "ann", 1, client.WithReference("rent")))
	s.read("?q=rent", "Charged in all, before refunds: 0.11 USD to ann, 0.01 USD to bob")
	s.signInAs("anna")
	s.read(s.link(s.read("?q=call-7"), "Refund"), "Charge 0.")
}

// The search for namesakes looks at every account, which a link to a customer must not cost.
func TestOnlyATypedIDIsSearchedForNamesakes(t *testing.T) {
	s := open(t)
	s.customer("anna")
	s.do(client.NewCreateAccount("c-17", "usd", client.Limits{}, client.WithLabels(map[string]string{"name": "Anna Schmidt"})))
	s.read("?q=anna&typed=", "match too", "List all matches")
	s.read("?q=anna", "!match too")
}
