package httpapi_test

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// nameBased returns a UUID of version 5.
func nameBased(digit string) string { return "2ed6657d-e927-568b-95e1-2665a8aea6a" + digit }

func chargeOfHold(account, hold string) *ballastv1.Operation {
	op := client.NewCharge(account, 1, client.ID(opid.ChargeOf(hold)))
	op.GetCharge().Hold = hold
	return op
}

func (all tenants) wantPrefixAsked(name string, op *ballastv1.Operation) {
	all.t.Helper()
	if _, err := all.south.Submit(all.t.Context(), op); err == nil || !strings.Contains(err.Error(), lacksPrefix) {
		all.t.Errorf("%s: %v, want a denial", name, err)
	}
}

func TestANameBasedUUIDNeedsThePrefixAsANewID(t *testing.T) {
	const ann, version3 = "south/ann", "9073926b-929f-31c2-abc9-fad77ae3e8eb"
	all, id := openTenants(t), nameBased("0")
	for name, op := range map[string]*ballastv1.Operation{
		"version 5":         client.NewDebit(ann, 1, client.ID(id)),
		"version 3":         client.NewCredit(ann, 1, client.ID(version3)),
		"upper case":        client.NewCharge(ann, 1, client.ID(strings.ToUpper(id))),
		"a longer id":       client.NewDebit(ann, 1, client.ID(id+"/fee")),
		"a hold":            client.NewHold(ann, 1, client.HoldTerms{}, client.ID(id)),
		"a hold never made": chargeOfHold(ann, id),
		"claims a restore":  {Id: id, Restored: true, Kind: client.NewDebit(ann, 1).GetKind()},
	} {
		all.wantPrefixAsked(name, op)
	}
	all.asSouth(403, "POST", "/v1/debits", id, `{"account": "south/ann", "amount": "1"}`)

	apply(t, all.south, client.NewDebit(ann, 1, client.ID("south/"+id)))
	apply(t, all.north, client.NewDebit("north/ann", 1, client.ID("north/"+id)))
	apply(t, all.south, client.NewDebit(ann, 1, client.ID("2ed6657d-e927-568b-15e1-2665a8aea6a0"))) // 128 random bits

	// An account needs no prefix, and neither do the ids that Ballast derives from it.
	apply(t, all.south, client.NewCreateAccount(id, "south", client.Limits{}, client.ID(opid.ImportAccount+id)))
	apply(t, all.south, client.NewCredit(id, 1, client.ID(opid.OfEach("gift", id))))
}

func TestStoredNameBasedUUIDsStayUsableAfterTheRaise(t *testing.T) {
	const ann = "south/ann"
	all := openTenantsAt(t, proposal.Version13)
	debit, refused, charged, late := nameBased("0"), nameBased("1"), nameBased("2"), nameBased("3")+"-job"
	grant, payment, group, foreign := nameBased("4"), nameBased("5"), nameBased("6"), nameBased("7")
	first := func() []*ballastv1.Operation {
		return append(
			client.Group(client.NewDebit(ann, 1, client.ID(group)), client.NewDebit(ann, 2, client.ID(opid.InGroup(group, 1)))),
			client.NewDebit(ann, 5, client.ID(debit)),
			client.NewDebit(ann, 1000_00, client.ID(refused)),
			client.NewHold(ann, 1, client.HoldTerms{}, client.ID(charged)),
			client.NewHold(ann, 1, client.HoldTerms{}, client.ID(late)),
			client.NewCreateGrant(ann, 10_00, client.GrantTerms{}, client.ID(grant)),
			client.NewCredit(ann, 7, client.ID(payment)),
		)
	}
	before, err := all.south.Submit(t.Context(), first()...)
	must(t, err)
	apply(t, all.north, client.NewDebit("north/ann", 1, client.ID(foreign)))
	_, _, err = all.operator.Operator().RaiseClusterVersion(t.Context(), proposal.Version14)
	must(t, err)

	after, err := all.south.Submit(t.Context(), first()...)
	must(t, err)
	for i, r := range after {
		if r.GetCode() != before[i].GetCode() || r.GetSequence() != before[i].GetSequence() || !r.GetReplayed() {
			t.Errorf("retry %d: %v, want %v", i, r, before[i])
		}
	}
	if known, err := all.south.Operation(t.Context(), debit); err != nil || !known.GetKnown() {
		t.Errorf("the outcome of the debit: %v, %v", known, err)
	}
	apply(t, all.south, chargeOfHold(ann, charged))
	apply(t, all.south, client.NewDebit(ann, 1, client.WithOverrun(), client.ID(late+"/late")))
	all.asSouth(200, "POST", "/v1/refunds", "south/refund", `{"charge": "`+debit+`"}`)
	all.asSouth(200, "POST", "/v1/chargebacks", "south/dispute", `{"payment": "`+payment+`"}`)
	apply(t, all.south, client.NewRevokeGrant(grant))

	all.wantPrefixAsked("a new id", client.NewDebit(ann, 1, client.ID(nameBased("8"))))
	all.wantPrefixAsked("another tenant's id", client.NewDebit(ann, 1, client.ID(foreign)))
	all.wantPrefixAsked("derived from another tenant's id", client.NewDebit(ann, 1, client.ID(foreign+"/late")))
}
