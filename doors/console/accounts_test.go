package console_test

import (
	"encoding/csv"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// many opens the accounts c-000, c-001 and so on.
func (s *site) many(n int, labels func(int) map[string]string) {
	s.t.Helper()
	var ops []*ballastv1.Operation
	for i := range n {
		ops = append(ops, client.NewCreateAccount(fmt.Sprintf("c-%03d", i), "usd", client.Limits{}, client.WithLabels(labels(i))))
	}
	_, err := s.client.Submit(s.t.Context(), ops...)
	must(s.t, err)
}

// onTwoPlans puts the accounts with even numbers on the plan pro.
func onTwoPlans(i int) map[string]string {
	return map[string]string{"name": fmt.Sprintf("Müller %03d", i), "plan": []string{"pro", "free"}[i%2], "region": fmt.Sprint("r", i%5)}
}

func (s *site) get(path string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(s.t.Context(), "GET", s.url+"/console/"+path, nil)
	must(s.t, err)
	return s.browser.Do(request)
}

// downloaded returns the first column of a whole list of accounts.
func (s *site) downloaded(path string) (ids []string) {
	s.t.Helper()
	answer, err := s.get(path)
	must(s.t, err)
	defer answer.Body.Close()
	file, err := io.ReadAll(answer.Body)
	must(s.t, err)
	table, last, _ := strings.Cut(string(file), "# whole: ")
	rows, err := csv.NewReader(strings.NewReader(table)).ReadAll()
	must(s.t, err)
	if rows[0][0] != "\uFEFFaccount" || !strings.Contains(last, fmt.Sprintf(" %d rows", len(rows)-1)) ||
		answer.Header.Get("Cache-Control") != "no-store" {
		s.t.Errorf("%s is %v\n%s", path, answer.Header, file)
	}
	for _, row := range rows[1:] {
		ids = append(ids, row[0])
	}
	return ids
}

func TestFirstPageSelectsAccounts(t *testing.T) {
	s := open(t)
	s.many(120, onTwoPlans)
	s.do(
		client.NewSetFrozen("c-002", client.DebitsFrozen), client.NewCloseAccount("c-003"),
		client.NewCreateAccount("=owes", "usd", client.Limits{Floor: new(int64(-5000))}), client.NewDebit("=owes", 700),
		client.NewCreateGrant("c-004", 500, client.GrantTerms{Expires: client.Expiry{In: 72 * time.Hour}}),
		client.NewCreateGrant("c-006", 900, client.GrantTerms{Expires: client.Expiry{In: 720 * time.Hour}}),
	)
	s.read("", "120 open customers Total balance 7.00 usd", "Müller 000 c-000 plan pro region r0 usd 0.00 0.00")
	first := s.read("?label=plan%3Dpro", "60 accounts", "c-098", "!c-100", "!c-001", "!First page")
	second := s.read(s.link(first, "Next page"), "60 accounts", "c-100", "c-118", "!c-098", "!c-101", "!Next page")
	s.read(s.link(second, "First page"), "60 accounts", "c-000")
	if ids := s.downloaded(s.link(second, "Download CSV")); len(ids) != 60 {
		t.Errorf("the file of the second page has %v", ids)
	}

	nextWeek := time.Now().AddDate(0, 0, 7).Format(time.DateOnly)
	for query, want := range map[string][]string{
		"status=frozen": {"c-002"}, "status=closed": {"c-003"}, "status=in-debt": {"'=owes"}, "expires_before=" + nextWeek: {"c-004"},
		"label=plan%3Dpro&label=region%3Dr1&label=&prefix=c-01": {"c-016"}, "search=M%C3%9CLLER+119&ledger=usd": {"c-119"},
		"below=6&expires_before=2200-01-01": {"c-004"}, "prefix=c-00&label=region%3Dr3": {"c-003", "c-008"},
	} {
		page := s.read("?"+query, fmt.Sprintf(" %d account", len(want)), strings.TrimPrefix(want[0], "'"))
		if ids := s.downloaded(s.link(page, "Download CSV")); !slices.Equal(ids, want) {
			t.Errorf("the file of %s has %v, want %v", query, ids, want)
		}
	}
	s.read("?expires_before=1970-01-01", "No account matches")
	s.read(s.link(s.read("books"), "Customers owe"), "1 account", "=owes In debt usd -7.00 43.00")

	// A mistake leaves the form in place, and never selects more than was asked for.
	s.do(client.NewCreateLedger("points", "PTS", 0))
	s.read("?ledger=points", "No account matches")
	for query, says := range map[string]string{
		"label=pro": "KEY=VALUE", "label=plan%3Da&label=plan%3Db": "given twice", "status=rich": "There is no status",
		"ledger=gold": "There is no ledger", "ledger=usd&below=1.005": "decimal", "expires_before=soon": "must look like",
		"search=" + strings.Repeat("x", 201): "at most 200 bytes", "below=5": "Choose a ledger",
	} {
		s.read("?"+query, says, "Has the label", "!c-000", "!Download")
		if code, _ := s.status("accounts.csv?" + query); code == http.StatusOK {
			t.Errorf("%s can be downloaded", query)
		}
	}
	s.read("?page=damaged", "This list cannot be shown")
}

// status returns the status of an answer, and the error of reading it to its end.
func (s *site) status(path string) (int, error) {
	answer, err := s.get(path)
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()
	_, err = io.Copy(io.Discard, answer.Body)
	return answer.StatusCode, err
}

// A count or a search may look at a million accounts. And a download is whole, or it fails.
func TestListsAskLittleAndHideNoFailure(t *testing.T) {
	s := open(t)
	s.many(1000, onTwoPlans)
	lists := make(chan struct{}, 100)
	s.failCalls(func(method string) error {
		if path.Base(method) == "ListAccounts" {
			lists <- struct{}{}
		}
		return nil
	})
	for query, want := range map[string]int{"": 2, "?status=frozen": 1, "?label=name%3DM%C3%BCller+007": 1, "?q=c-007": 0, "?q=ller": 3} {
		s.read(query)
		if len(lists) != want {
			t.Errorf("%q lists accounts %d times, want %d", query, len(lists), want)
		}
		for len(lists) > 0 {
			<-lists
		}
	}

	s.failAfter(3, func(method string) error { // the head, and all rows
		if path.Base(method) == "ExportAccounts" {
			return status.Error(codes.Unavailable, "the member has stopped")
		}
		return nil
	})
	if code, err := s.status("accounts.csv"); err == nil {
		t.Errorf("an export without its end gets the status %d", code)
	}
}

func TestLabelsNameACustomer(t *testing.T) {
	s := open(t)
	s.many(30, onTwoPlans)
	s.do(
		client.NewSetLabels("c-007", map[string]string{"email": "Ann+bills@example.com", "name": "Acme Ltd"}, []string{"region"}),
		client.NewCreateChildAccount("acme-key", "c-007", client.WithLabels(map[string]string{"name": "Production"})),
	)
	page := s.read("?q=c-007", "Acme Ltd · Ballast", "Acme Ltd c-007 · Ledger usd email Ann+bills@example.com plan free", "Labels changed",
		"Production acme-key", "!Müller")
	s.read(s.link(page, "<span>email</span> <bdi>Ann&#43;bills@example.com</bdi>"), "1 account", "Acme Ltd c-007")
	s.read("?q=ann%2BBILLS", "Accounts with “ann+BILLS” in a label", "Acme Ltd c-007", "!similar", "!There are more")
	s.read("?q=acme", "Accounts that begin with “acme”", "Production acme-key, below c-007", "in a label", "Acme Ltd c-007")
	s.read(s.link(s.read("?q=m%C3%BCller", "There are more", "!c-029"), "Open the whole list"), "29 accounts", "c-029")
	s.read("?q="+strings.Repeat("x", 201), "Nothing matches", "!could not be searched")

	s.do(client.NewSetLabels("c-007", nil, []string{"email", "name"}))
	s.read("?q=c-007", "c-007 · Ballast", "!Acme", "!example.com")
	s.read("?q=bills", "Nothing matches")
	s.do(client.NewSetLabels("c-007", map[string]string{"name": "\u200B "}, nil))
	s.read("?q=c-007", "c-007 · Ballast", "c-007 Ledger usd name")
}

func TestLabelsStayText(t *testing.T) {
	s := open(t)
	const value = "\"></title><script>alert(1)</script>&status=closed#\u2069\u202Ex"
	s.customer("ann")
	s.do(client.NewSetLabels("ann", map[string]string{"name": value, "note": value}, nil), client.NewDebit("ann", 1))
	s.signInAs("eve")
	label := url.QueryEscape("note=" + value)
	for _, path := range []string{"", "?q=ann", "?q=script", "?top=5", "?label=" + label, "freeze?account=ann"} {
		page, header := s.see(200, "GET", "/console/"+path)
		s.expect(page, "<script>alert(1)</script>&status=closed#\uFFFD\uFFFDx", "!\u202E")
		if strings.Contains(page, "<script>") || strings.Contains(page, "ZgotmplZ") || header.Get("Cache-Control") != "no-store" {
			t.Errorf("%s has a label as markup, or may be cached: %v\n%s", path, header, page)
		}
	}
	if ids := s.downloaded(s.link(s.read("?label="+label), "Download CSV")); !slices.Equal(ids, []string{"ann"}) {
		t.Errorf("the file has %v", ids)
	}
}

func TestLargestSpenders(t *testing.T) {
	s := open(t)
	s.many(4, onTwoPlans)
	s.do(client.NewCreateChildAccount("key", "c-002"))
	for i := range 4 {
		s.do(client.NewCredit(fmt.Sprintf("c-%03d", i), 10000))
	}
	s.do(client.NewReversePart(s.do(client.NewDebit("c-000", 9000)), 8000), client.NewDebit("c-001", 2000), client.NewDebit("key", 3000))
	const first, second = "1 Müller 002 c-002 plan pro region r2 30.00", "2 Müller 001 c-001 plan free region r1 20.00"
	s.read(s.link(s.read("books"), "Used"), first, second, "3 Müller 000", "spent 60.00 USD", "!c-003")
	s.read("?top=1", first, "spent 60.00 USD", "!c-001")
	pro := s.read(s.link(s.read("?label=plan%3Dpro"), "Largest spenders"), first, "2 Müller 000", "spent 40.00 USD", "!c-001")
	s.read(s.link(pro, "Accounts"), "2 accounts")
	s.read("?top=1001", "A ranking has at most 1000 accounts", first)
	s.read("?top=5&at=2020-05", "No selected customer has spent anything")
	for query, says := range map[string]string{"top=all": "not a number", "top=5&at=then": `"then"`} {
		s.read("?"+query, says, "!c-002")
	}
}

func TestTheListBeginsWithTheOpenCustomers(t *testing.T) {
	s := open(t)
	s.many(160, onTwoPlans)
	s.do(client.NewCreateChildAccount("a-key", "c-002", client.WithLabels(map[string]string{"env": "prod"})),
		client.NewCloseAccount("c-003"), client.NewCredit("c-002", 10000), client.NewDebit("a-key", 3725),
		client.NewCreateGrant("c-004", 500, client.GrantTerms{Expires: client.Expiry{At: time.Date(2100, 3, 4, 12, 0, 0, 0, time.UTC)}}),
		client.NewSetAllowance("c-006", client.Allowance{Amount: 900, Every: client.Month}))
	first := s.read("", "159 open customers Total balance 76.75 usd", "!a-key", "!c-003", "!Previous page")
	third := s.read(s.link(s.read(s.link(first, "Next page")), "Next page"), "159 open customers", "c-101", "!c-100")
	second := s.read(s.link(third, "Previous page"), "c-051", "c-100", "!c-101")
	s.read(s.link(second, "Previous page"), "c-000", "!Previous page", "!First page")
	s.read(s.link(s.read("?status=", "a-key", "c-003"), "Next page"), "161 accounts")

	free := s.read(s.link(first, "<span>plan</span> <bdi>free</bdi>"), "79 accounts")
	s.read(s.link(free, "<span>region</span> <bdi>r3</bdi>"), "15 accounts")
	s.read("?without_label=plan", "1 account", "a-key")
	s.read("?q=002+muller", "Müller 002 c-002", "!c-004")
	s.read("?q=a-key", "below Müller 002 (c-002)")
	s.read("?top=5&label=env%3Dprod", "1 selected account with a parent spent 37.25 USD", "!No selected")
	s.read("?top=5", "All selected customers spent 37.25 USD", "!with a parent")
	s.read("?expires_before=2200-01-01", "2 accounts Total balance 14.00 usd")
	s.read("?expires_before=2200-01-01&no_renewals=true", "1 account", "c-004", "Expiring", "first expiry", "2100")

	answer, err := s.get("accounts.csv?prefix=c-002&label_column=name,+plan")
	must(t, err)
	defer answer.Body.Close()
	if file, err := io.ReadAll(answer.Body); err != nil || !strings.Contains(string(file), ",Müller 002,pro\n") {
		t.Errorf("the file lacks the labels as columns: %v\n%s", err, file)
	}
}
