package importtest

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/doors/httpapi"
	"github.com/ballastdb/ballast/tests/internal/credittest"
)

// TestBooksOfCharges reads what stayed uncharged with each command.
func TestBooksOfCharges(t *testing.T) {
	t.Parallel()
	dev, c := startWithClock(t)
	dev.must("ledger", "create", "usd", "--asset", "USD", "--scale", "2")
	credittest.PlayCharges(t, c, func() {})
	month := " --month " + credittest.Start.Format("2006-01")

	dev.says(t, 0, "watch --after 0 --to-newest", "in the next entry, 4.00 uncharged", "charge 0.00 from uma", ", 2.50 uncharged")
	dev.says(t, 0, "watch --after 0 --to-newest -o json", `"uncharged":"4.00","uncharged_units":"400"`, `"uncharged":"0.00"`)
	dev.says(t, 0, "statement uma", "UNCHARGED", "2.50")
	dev.says(t, 0, "statement uma -o csv", ",uncharged,refunded ", ",4.00, ", ",,1.00 ")
	dev.says(t, 0, "statement uma-key -o json", `"uncharged": "4.00"`)
	dev.says(t, 0, "account activity uma", "charge 0.00, 2.50 uncharged", "charge -1.00, balance")
	dev.says(t, 0, "account activity uma -o csv", ",uncharged ", ",2.50 ")
	dev.says(t, 0, "find large-job", "UNCHARGED", "4.00")
	dev.says(t, 0, "report"+month, "CLOSING UNCHARGED", "1.00 6.50", "uncharged 6.50")
	dev.says(t, 0, "report -o json"+month, `"uncharged":"6.50"`, `"uncharged":"4.00"`)
	dev.says(t, 0, "report --revenue -o json"+month, `"sold": "9.00"`, `"earned": "8.00"`)
	dev.says(t, 0, "usage uma --per child -o csv"+month,
		"free,uncharged uma,3.00,1.00,2.00,1.00,1.00,2.50 uma-key,7.00,0.00,7.00,7.00,0.00,4.00")

	unpaid, err := c.Operation(t.Context(), "unpaid-job")
	noError(t, err)
	if event := string(httpapi.WebhookEvent(unpaid.GetEntry())); !strings.Contains(event, `"uncharged":"2.50"`) {
		t.Errorf("webhooks and brokers get %s", event)
	}
	if unpaid.GetEntry().InheritedCode != nil {
		t.Errorf("a charge's own debit is taken for an excess: %v", unpaid.GetEntry())
	}
}
