package httpapi_test

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
)

func TestOnlyACallerWithAMembersOwnAddressLearns(t *testing.T) {
	s := open(t)
	for given, learns := range map[string]bool{
		s.url: true, "https://lb.example," + s.url: true,
		"": false, "http://lb.example:7431": false, s.url + "/behind-a-proxy": false, strings.Replace(s.url, "http", "https", 1): false,
	} {
		a := s.ask("GET", "/v1/clock", "", "Ballast-Given-Urls", given)
		if others, named := a.header["Ballast-Other-Members"]; named != learns || named && others[0] != "" {
			t.Errorf("a caller with %q is told %q", given, others)
		}
		if voters := a.header.Get("Ballast-Voters"); strings.HasPrefix(voters, s.url+"/cluster/") != (given != "" && !learns) {
			t.Errorf("a caller with %q is told of the voters %q", given, voters)
		}
	}
}

func TestALearnedURLLeadsOnlyToItsCluster(t *testing.T) {
	s := open(t)
	c, err := client.New([]string{testaddr.Of(s.host, 7401)}, client.WithoutChargesDir())
	must(t, err)
	defer c.Close()
	status, err := c.Operator().Status(t.Context(), testaddr.Of(s.host, 7401))
	must(t, err)
	own, credit := "/cluster/"+status.GetClusterId()+".0", `{"account": "a/b", "amount": "1.00"}`
	s.want(200, "POST", "/v1/accounts", `{"account": "a/b", "ledger": "usd"}`)
	for pinned, want := range map[string]int{own: 200, "/cluster/another.0": 503, "/cluster/" + status.GetClusterId() + ".1": 503} {
		if a := s.ask("POST", pinned+"/v1/credits", credit); a.status != want {
			t.Errorf("a credit at %s gets %d %s", pinned, a.status, a.body)
		}
	}
	a := s.ask("GET", own+"/v1/accounts/a%2Fb", "", "Ballast-Given-Urls", "http://gone.example:7431")
	if !strings.Contains(a.body, `"available":"1.00"`) || a.header.Get("Ballast-Other-Members") != s.url+own {
		t.Errorf("the answer is %s, with %v", a.body, a.header)
	}
}

func TestARequestThatNamesItsClusterIsServedOnlyThere(t *testing.T) {
	s := open(t)
	s.want(200, "POST", "/v1/accounts", `{"account": "pinned", "ledger": "usd"}`)
	own := s.ask("GET", "/v1/clock", "", "Ballast-Given-Urls", "http://lb.example").header.Get("Ballast-Cluster")
	id, _, _ := strings.Cut(own, ".")
	for pin, want := range map[string]int{own: 200, "another.0": 503, id + ".1": 503, "nonsense": 503} {
		a := s.ask("POST", "/v1/credits", `{"account": "pinned", "amount": "1.00"}`, "Ballast-Cluster", pin, "Idempotency-Key", client.NewID())
		if a.status != want || a.header.Get("Ballast-Cluster") != own {
			t.Errorf("a credit for %q gets %d %s, with %v", pin, a.status, a.body, a.header)
		}
	}
	if a := s.ask("GET", "/cluster/"+own+"/v1/clock", "", "Ballast-Cluster", id+".1"); a.status != 503 {
		t.Errorf("a caller that knows a later epoch gets %d at a URL that it has learned before", a.status)
	}
	if a := s.ask("GET", "/v1/accounts/pinned", ""); !strings.Contains(a.body, `"available":"1.00"`) {
		t.Errorf("the account is %s", a.body)
	}
}
