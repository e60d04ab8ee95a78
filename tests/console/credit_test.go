package console

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/internal/credittest"
)

// markup matches charts and tags.
var markup = regexp.MustCompile(`(?s)<svg role="img".*?</figure>|<[^>]*>|&nbsp;`)

// TestGrantsAndBudgets reads the pages of a history with grants, refunds in parts and budgets.
func TestGrantsAndBudgets(t *testing.T) {
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, HTTP: true, Clock: credittest.Start})
	c, err := client.New(cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	credittest.Play(t, c, func() {})
	see := func(path string, texts ...string) string {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+cluster.Member(1).HTTPAddress+"/console/"+path, nil)
		must(t, err)
		request.Close = true
		answer, err := http.DefaultClient.Do(request)
		must(t, err)
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		must(t, err)
		page := strings.Join(strings.Fields(markup.ReplaceAllString(string(body), " ")), " ")
		for _, text := range texts {
			if !strings.Contains(page, text) {
				t.Errorf("%s lacks %q:\n%s", path, text, page)
			}
		}
		return page
	}

	see("?q=alice", "Allowances Allowance", "20.00 every month (Europe/Berlin), rollover up to 25.00", "The next comes in 21 days",
		"rollover 23.50 of 25.00", "Plain balance 10.00", "1.50 from the rollover",
		"pack 30.00 of 30.00 ends in 297 days 1 Jan 2028, 00:00", "0.70 of it refunded")
	see("?q=bob", "Debt limit 5.00", "It is switched off", "Overrun charge", "1.50 above the hold is in the next entry")
	see("?q=acme", "Accounts below it used · Last 30 days team 11.00 11.50 of 200.00 a month", "Charge for key-1")
	key := see("?q=key-1", "below acme › team", "Can spend now 1.50",
		"10.00 a day Asia/Tokyo 85 % 8.50 used, alert at 80 % resets in 15 hours", "200.00 a month for all of team",
		"Cap alert request-1 9.00 used of 10.00/day")
	if strings.Contains(key, "Balance") {
		t.Errorf("a key has a balance:\n%s", key)
	}
	see("?q=key-2", "Open holds request-3 1.00")

	// The trial ended at the first instant of 15 January, but its entry was written on the 21st.
	see("books?at=2027-01-15", "at their end 0.00 0.80 0.80")
	// The refund and the capture have no codes of their own.
	see("books?at=2027-01-21", "given back 0.00 0.50 0.50 Code 7 0.00 0.50 0.50", "Code 8 0.00 0.30 0.30", "at their end 0.00 1.20 1.20")
	see("books?at=2027-01", "Closing balance 81.00", "Code 7 0.00 3.00 3.00 Code 9 2.50 0.00 2.50")

	credittest.PlayPayments(t, c, func() {})
	see("?q=erin", "Paid out", "2.00 of it reversed", "Chargeback", "40.00 of the payment in entry")
	see("?q=dan", "for 3000 JPY", "bought for 3000 JPY, of which 2400 JPY is deferred")
	see("books?at=2027-03", "Of what was revoked,", "was paid out and")
	see("books?at=2027-03&view=revenue", "USD JPY", "Of which paid out", "Download journal")
	see("journal.csv?at=2027-03", "usd-2027-03-31-JPY,2027-03-31,credit sold,assets:payments clearing,3000,,JPY")
}
