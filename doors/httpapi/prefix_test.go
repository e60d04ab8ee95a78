package httpapi_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/node/testmember"
)

const lacksPrefix = "lacks this token's prefix"

func tenantTerms(name, ledger, prefix string) client.TokenTerms {
	return client.TokenTerms{Name: name, Role: "writer", Ledgers: strings.Fields(ledger), Prefix: prefix, Expires: time.Now().Add(time.Hour)}
}

// tenants is a member with the tenants north and south. Each has a ledger, and the account ann with
// 100.00. The token of south has been renewed.
type tenants struct {
	*site
	north, south *client.Client
	southToken   client.Token
	operator     *client.Client
}

func openTenants(t *testing.T) tenants { return openTenantsAt(t, 0) }

func openTenantsAt(t *testing.T, version uint32) tenants {
	host := testmember.Host()
	member := testmember.StartWithTLS(t, version, host, map[string]string{"http_address": testaddr.Of(host, 7431)})
	own := &http.Client{Transport: &http.Transport{TLSClientConfig: member.Trust}}
	t.Cleanup(own.CloseIdleConnections)
	all := tenants{site: &site{t: t, host: host, url: "https://" + testaddr.Of(host, 7431), own: own}, operator: member.Operator}
	operator := member.Operator.Operator()
	for name, tenant := range map[string]**client.Client{"north": &all.north, "south": &all.south} {
		_, err := member.Operator.CreateLedger(t.Context(), name, "USD", 2)
		must(t, err)
		token, _, err := operator.CreateToken(t.Context(), tenantTerms(name, name, name+"/"))
		must(t, err)
		if name == "south" {
			token, _, err = operator.RenewToken(t.Context(), client.TokenRenewal{Name: name, Expires: time.Now().Add(time.Hour)})
			must(t, err)
			all.southToken = token
		}
		*tenant = member.Connect(t, token)
		apply(t, *tenant, client.NewCreateAccount(name+"/ann", name, client.Limits{}))
		apply(t, *tenant, client.NewCredit(name+"/ann", 100_00, client.ID(name+"/invoice-1")))
	}
	return all
}

func apply(t *testing.T, c *client.Client, ops ...*ballastv1.Operation) {
	t.Helper()
	results, err := c.Submit(t.Context(), ops...)
	must(t, err)
	for i, result := range results {
		must(t, client.AsRefusal(ops[i], result))
	}
}

func (all tenants) asSouth(status int, method, path, key, body string) map[string]any {
	all.t.Helper()
	return all.want(status, method, path, body, "Authorization", "Bearer "+string(all.southToken), "Idempotency-Key", key)
}

// derivedIDs gives a tenant's ann an allowance and a top-up, whose ids others could compute.
func derivedIDs(t *testing.T, tenant *client.Client, ann string) (grant, topUp string) {
	t.Helper()
	apply(t, tenant, client.NewSetAllowance(ann, client.Allowance{Amount: 1, Every: client.Month}))
	account, err := tenant.Account(t.Context(), ann)
	must(t, err)
	granted, err := tenant.Entry(t.Context(), account.GetLastSequence())
	must(t, err)
	apply(t, tenant, client.NewSetTopUpPolicy(ann, client.TopUpPolicy{Threshold: 500_00, Amount: 500_00}))
	policy, err := tenant.GetTopUpPolicy(t.Context(), ann)
	must(t, err)
	return granted.GetGrant().GetId(), policy.GetOpenTopUp()
}

func TestATenantCannotTakeAnothersIDs(t *testing.T) {
	all := openTenants(t)
	_, topUp := derivedIDs(t, all.north, "north/ann")
	const ann = "south/ann"
	apply(t, all.south, client.NewHold(ann, 100, client.HoldTerms{}, client.ID("south/job")))
	chargeOfNorth := client.NewCharge(ann, 1)
	chargeOfNorth.GetCharge().Hold = "north" // its id would be north/charge
	for name, ops := range map[string][]*ballastv1.Operation{
		"a used id":    {client.NewCredit(ann, 1, client.ID("north/invoice-1"))},
		"a free id":    {client.NewCredit(ann, 1, client.ID("north/invoice-2"))},
		"a plain id":   {client.NewDebit(ann, 1, client.ID("southern"))},
		"a hold":       {client.NewHold(ann, 1, client.HoldTerms{}, client.ID("north/job"))},
		"a grant":      {client.NewCreateGrant(ann, 1, client.GrantTerms{}, client.ID("north/pack"))},
		"an account":   {client.NewCreateAccount("north/bob", "south", client.Limits{})},
		"a subaccount": {client.NewCreateChildAccount("north/key", ann)},
		"a group":      client.Group(client.NewDebit(ann, 1, client.ID("south/order")), client.NewDebit(ann, 1, client.ID("north/2"))),
		"a charge":     {chargeOfNorth},
		"a run":        {client.NewCredit(ann, 1, client.ID(opid.OfEach("gift", "north/ann")))},
		"an import's":  {client.NewCredit(ann, 1, client.ID(opid.ImportBalance+"north/ann:1"))},
		"a label's":    {client.NewCredit(ann, 1, client.ID(opid.ImportLabel+"plan:north/ann:south/"))},
		"a top-up's":   {client.NewCredit(ann, 1, client.ID(topUp))},
		"a settlement": {client.NewCreateChildAccount(topUp, ann, client.ID(topUp+"/paid"))},
		"a script's":   {client.NewVoidHold("south/job", client.ID(opid.EndOfHold("north/job", 0)))},
		"a long job's": {client.NewDebit(ann, 1, client.ID(opid.ChargeOf("north/"+strings.Repeat("j", 249))))},
	} {
		_, submitted := all.south.Submit(t.Context(), ops...)
		_, previewed := all.south.Preview(t.Context(), ops...)
		for _, err := range []error{submitted, previewed} {
			if !strings.Contains(fmt.Sprint(err), lacksPrefix) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
	all.asSouth(403, "POST", "/v1/credits", "north/invoice-2", `{"account": "south/ann", "amount": "1"}`)
	all.asSouth(403, "POST", "/v1/accounts/south%2Fann/reference-refund", "north/invoice-2", `{"reference": "run"}`)
	apply(t, all.north, client.NewCredit("north/ann", 1, client.ID("north/invoice-2")))
}

func TestATenantCannotProbeAnothersIDs(t *testing.T) {
	all := openTenants(t)
	apply(t, all.north, client.NewHold("north/ann", 1, client.HoldTerms{}, client.ID("north/job")),
		client.NewCreateGrant("north/ann", 1, client.GrantTerms{}, client.ID("north/pack")))
	apply(t, all.north, client.NewVoidHold("north/job", client.ID(opid.EndOfHold("north/job", 0))))
	const unused = "00000000-0000-8000-8000-000000000000"
	grant, topUp := derivedIDs(t, all.north, "north/ann")
	apply(t, all.north, client.NewRevokeGrant(grant, client.ID(grant)))
	for _, c := range []struct{ route, used, free string }{
		{"accounts", "north/ann", "north/bob"},
		{"operations", "north/invoice-1", "north/invoice-2"},
		{"operations", opid.EndOfHold("north/job", 0), opid.EndOfHold("north/other-job", 0)},
		{"holds", "north/job", "north/other-job"},
		{"grants", "north/pack", "north/other-pack"},
		{"top-ups", "north/pack", "north/other-pack"},
		{"grants", grant, unused},
		{"top-ups", topUp, unused},
		{"operations", grant, unused},
	} {
		probe := func(id string) string {
			a := all.ask("GET", "/v1/"+c.route+"/"+url.PathEscape(id), "", "Authorization", "Bearer "+string(all.southToken))
			answer, _, _ := strings.Cut(strings.ReplaceAll(a.body, id, "ID"), `"horizon"`) // times follow
			return fmt.Sprint(a.status, answer)
		}
		if used, free := probe(c.used), probe(c.free); used != free {
			t.Errorf("%s: %s, but %s", c.route, used, free)
		}
	}
}

func TestATenantKeepsUUIDsAndDerivedIDs(t *testing.T) {
	all := openTenants(t)
	const ann, one = "south/ann", `{"account": "south/ann", "amount": "1"}`
	key := client.NewID()
	apply(t, all.south, client.NewCreateChildAccount(key, ann))
	apply(t, all.south, client.NewDebit(key, 1), client.NewCredit(ann, 1, client.ID(opid.OfEach("gift", ann))))
	all.asSouth(200, "POST", "/v1/groups", client.NewID(), `{"operations": [{"debit": `+one+`}, {"debit": `+one+`}]}`)
	for i, hold := range []string{"south/job", client.NewID(), opid.Meter + client.NewID(), "south/" + strings.Repeat("j", 249)} {
		all.asSouth(200, "POST", "/v1/holds", hold, `{"account": "south/ann", "amount": "1", "reference": "run"}`)
		all.asSouth(200, "POST", "/v1/charges", "ignored", `{"account": "south/ann", "amount": "1", "hold": "`+hold+`"}`)
		all.asSouth(200, "POST", "/v1/refunds", fmt.Sprint("south/refund-", i), `{"amount": "0.50", "charge": "`+hold+`"}`)
	}
	all.has(all.asSouth(200, "POST", "/v1/accounts/south%2Fann/reference-refund", "south/ticket", `{"reference": "run"}`), "amount=2.00")
	_, err := all.south.Account(t.Context(), "@south/credits")
	must(t, err)

	for _, id := range []string{
		opid.ImportAccount + ann, opid.ImportBalance + ann + ":1", opid.ImportDebt + key, opid.ImportLabel + "plan@2:" + ann,
	} {
		apply(t, all.south, client.NewCredit(ann, 1, client.ID(id)))
	}

	grant, topUp := derivedIDs(t, all.south, ann)
	all.asSouth(200, "GET", "/v1/grants/"+grant, "", "")
	all.asSouth(200, "GET", "/v1/top-ups/"+topUp, "", "")
	all.asSouth(200, "POST", "/v1/top-ups/"+topUp+"/settle", topUp, `{"outcome": "succeeded"}`)
	all.asSouth(200, "POST", "/v1/chargebacks", topUp+"/dispute", `{"payment": "`+topUp+`"}`)
}

func TestAPrefixMustKeepTenantsApart(t *testing.T) {
	operator := testmember.StartWithTLS(t, 0, testmember.Host(), nil).Operator.Operator()
	_, made, err := operator.CreateToken(t.Context(), tenantTerms("acme", "usd eur", "acme/"))
	if err != nil || made.GetPrefix() != "acme/" || len(made.GetLedgers()) != 2 {
		t.Fatalf("%v, %v", made, err)
	}
	_, _, err = operator.CreateToken(t.Context(), tenantTerms("shop", "chf", "shop/eu/"))
	must(t, err)
	for want, terms := range map[string]client.TokenTerms{
		"must end in a slash": tenantTerms("new", "gbp", "new"),
		"needs a ledger":      tenantTerms("new", "", "new/"),
		"at most 64 bytes":    tenantTerms("new", "gbp", strings.Repeat("n", 64)+"/"),
		"without spaces":      tenantTerms("new", "gbp", "@gbp/"),
		"ids that Ballast":    tenantTerms("new", "gbp", client.NewID()+"/"),
		"a ledger of its own": tenantTerms("new", "gbp eur", "new/"),
		`with "account:`:      tenantTerms("new", "gbp", "account:new/"),
		`covers "acme/eu/"`:   tenantTerms("new", "gbp", "acme/eu/"),
		`covers "shop/eu/"`:   tenantTerms("new", "gbp", "shop/"),
	} {
		if _, _, err := operator.CreateToken(t.Context(), terms); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}

	older := testmember.StartWithTLS(t, proposal.Version12, testmember.Host(), nil).Operator.Operator()
	if _, _, err := older.CreateToken(t.Context(), tenantTerms("acme", "usd", "acme/")); !strings.Contains(fmt.Sprint(err), "version 13") {
		t.Errorf("below the floor: %v", err)
	}
}
