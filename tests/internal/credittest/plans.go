package credittest

import (
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
)

// PlayPlans goes on after PlayPayments, until 20 June 2027, with credit for certain codes, several
// allowances, prorating and grants that start later. It needs cluster version 4.
//
//   - fay has a plan for each quarter, and one for images, which she changes twice in May.
//   - gus signs three contracts that start in May. He cancels one, and disputes another.
func PlayPlans(t testing.TB, c *client.Client, check func()) {
	t.Helper()
	h := history{t, c, check}
	date := func(month time.Month, day int) time.Time { return time.Date(2027, month, day, 0, 0, 0, 0, time.UTC) }
	_, err := c.NameCode(t.Context(), "usd", 21, "image")
	must(t, err)
	images := func(price int64, options ...client.OpOption) []client.OpOption {
		return append(options, client.WithAllowanceName("images"), client.WithPrice(price, ""))
	}
	monthly := func(amount int64) client.Allowance {
		return client.Allowance{Amount: amount, Every: client.Month, From: "2027-04-01", Rollover: 500}
	}
	h.do(
		client.NewCreateAccount("fay", "usd", client.Limits{}), client.NewCreateChildAccount("fay-key", "fay"),
		client.NewSetAllowance("fay", client.Allowance{Amount: 1000, Every: client.Months(3), From: "2027-04-01"}),
		client.NewSetAllowance("fay", monthly(2000), images(1500, client.WithOnly("image"), client.WithAlerts(50))...),
		client.NewCreateGrant("fay", 600, client.GrantTerms{Expires: client.Expiry{In: 30 * day}, Free: true},
			client.WithID("for-video"), client.WithOnly("22", "23"), client.WithWarning(7*day)),
	)
	charge := h.do(client.NewDebit("fay-key", 2100, client.WithCode(21)))
	h.do(client.NewReverse(charge, 700), hold("clip", "fay", 200, client.WithCode(22)))
	h.do(client.NewCaptureHold("clip", client.Capture{Amount: 150}))

	h.do(client.NewCreateAccount("gus", "usd", client.Limits{Floor: new(int64(-500))}), client.NewDebit("gus", 300))
	for _, id := range []string{"contract", "cancelled", "disputed"} {
		h.do(client.NewCreateGrant("gus", 12000, client.GrantTerms{Expires: client.Expiry{In: 365 * day}},
			client.WithID(id), client.WithPrice(10000, ""), client.WithStart(date(time.May, 1))))
	}
	h.do(client.NewRevokePart("cancelled", 1200), client.NewRevokeGrant("cancelled"))
	dispute := h.do(client.NewChargeback(client.Dispute{Payment: "disputed", Amount: 5000}))

	h.advanceTo(date(time.May, 10))
	h.do(client.NewReverse(dispute, 0), client.NewSetAllowance("fay", monthly(8200), images(4600, client.WithProrate())...))
	h.advanceTo(date(time.May, 21))
	h.do(client.NewSetAllowance("fay", monthly(5100), images(3050, client.WithProrate())...))
	h.advanceTo(date(time.June, 20))
	h.do(client.NewEndAllowance("fay", client.WithAllowanceName("images")))
}
