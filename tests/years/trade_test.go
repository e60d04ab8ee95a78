package years

import (
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
)

const (
	// estimate is what a job holds, and the most that it costs.
	estimate = 5_00
	// Below threshold, a customer with cash is warned and pays, or gets a top-up.
	threshold, topUp = 10_00, 10_00
)

// description is long, so that a segment of the history fills, and later expires, every few months.
var description = client.WithReference(strings.Repeat("a rendered film ", 8))

// job is work that a hold covers.
type job struct {
	customer *customer
	hold     string
	cost     int64
}

// trade is one day of business.
func (s *shop) trade() {
	s.chargeOverdueJobs()
	for _, c := range s.open {
		if c.leaving {
			continue
		}
		if c.tariff == plain && c.cash < threshold {
			s.pay(c, 20_00)
			continue
		}
		// Each customer draws once, so that the timing of card payments does not change the story.
		luck := s.random.Int64()
		switch deed, detail := luck%300, luck/300; {
		case deed < 100:
			s.work(job{c, s.newID("job"), 1 + detail%estimate}, deed < 10)
		case deed == 100:
			s.dispute(c, detail)
		case deed < 104:
			s.refund(c, detail)
		case deed < 107:
			s.repeatCharge(c, detail)
		case deed < 110:
			op := client.NewDebit(c.spender, 1_000_00, client.ID(s.newID("refusal")))
			s.queue = append(s.queue, call{op: op, refusal: client.ErrInsufficientFunds})
		case deed < 113:
			c.email = s.newID("mail") + "@example.com"
			s.send(client.NewSetLabels(c.id, map[string]string{"email": c.email}, nil))
		case deed < 116 && c.tariff == byPlan:
			s.choosePlan(c)
		}
	}
	s.flush()
}

func (s *shop) work(j job, hangs bool) {
	c := j.customer
	s.send(client.NewHold(c.spender, estimate, client.HoldTerms{Timeout: time.Hour}, client.ID(j.hold), description))
	if hangs && c.tariff == plain {
		s.overdue = append(s.overdue, j)
		return
	}
	s.send(client.NewCapture(j.hold, j.cost, client.ID(j.hold+"-end"), description))
	s.books.Used += j.cost
	if c.granted > 0 {
		c.left -= j.cost
		return
	}
	c.cash -= j.cost
	c.charges = append(c.charges, receipt{j.hold, j.cost, s.now()})
}

// chargeOverdueJobs does what the libraries do: it learns that a hold has expired, and debits.
func (s *shop) chargeOverdueJobs() {
	for _, j := range s.overdue {
		s.queue = append(s.queue, call{op: client.NewCapture(j.hold, j.cost), refusal: client.ErrHoldExpired})
		s.send(client.NewDebit(j.customer.id, j.cost, client.ID(s.newID("late-charge"))))
		j.customer.cash -= j.cost
		s.books.Used += j.cost
	}
	s.overdue = nil
}

// take removes a receipt of the last 400 days from a list. Half of the time, that is the oldest.
func (s *shop) take(list *[]receipt, luck int64) (r receipt, ok bool) {
	*list = slices.DeleteFunc(*list, func(r receipt) bool { return s.now().Sub(r.ended) > retention-time.Hour })
	if len(*list) == 0 {
		return r, false
	}
	i := max(0, int(luck%int64(2*len(*list)))-len(*list))
	r = (*list)[i]
	*list = slices.Delete(*list, i, i+1)
	return r, true
}

// dispute charges a payment back. This month's grant pays the debt, or else a new payment.
func (s *shop) dispute(c *customer, luck int64) {
	payment, ok := s.take(&c.payments, luck)
	if !ok || c.granted > 0 && c.left-payment.amount < 5*estimate { // the month's other jobs need that much
		return
	}
	if s.now().Sub(payment.ended) > 365*day {
		s.deeds[oldDispute(c.tariff)]++
	}
	if c.tariff == byPlan {
		payment.id = s.grantOfPeriod(c, payment.ended)
	}
	if c.granted > 0 {
		c.left -= payment.amount
	} else {
		s.send(client.NewCredit(c.id, payment.amount))
		s.books.PaidIn += payment.amount
	}
	s.send(client.NewChargeback(client.Dispute{Payment: payment.id}, client.ID(s.newID("dispute"))))
	s.books.Revoked += payment.amount
	if c.tariff == byCard {
		s.send(client.NewResumeTopUpPolicy(c.id))
	} else if !c.paused {
		c.paused = true
		s.deeds[pauseWithoutPolicy]++
	}
}

// pauseWithoutPolicy counts the customers whose first chargeback has stored a pause.
const pauseWithoutPolicy = "pause without a policy"

func oldDispute(t tariff) string { return "dispute after a year with " + string(t) }

func (s *shop) grantOfPeriod(c *customer, ended time.Time) string {
	for g, err := range s.client.ListGrants(s.ctx(), c.id, true) {
		must(s.t, err)
		if g.GetExpiresAt() == ended.UnixNano() {
			return g.GetId()
		}
	}
	s.t.Fatalf("%s: %s cannot dispute the period that ended at %v, because its grant is not listed", s.today(), c.id, ended)
	return ""
}

func (s *shop) refund(c *customer, luck int64) {
	if charge, ok := s.take(&c.charges, luck); ok {
		s.send(client.NewRefund(charge.id, client.ID(s.newID("refund"))))
		c.cash += charge.amount
		s.books.Refunded += charge.amount
	}
}

// repeatCharge sends a capture again, as a queue does that is replayed months later.
func (s *shop) repeatCharge(c *customer, luck int64) {
	if charge, ok := s.take(&c.charges, luck); ok {
		s.deeds["repeat"]++
		op := client.NewCapture(charge.id, charge.amount, client.ID(charge.id+"-end"), description)
		s.queue = append(s.queue, call{op: op, replayed: true})
	}
}

func (s *shop) checkCalls() {
	s.t.Logf("the slowest call took %v, and the customers have done: %v", s.slowestCall, s.deeds)
	if s.slowestCall > 15*time.Second {
		s.t.Error("a customer has waited too long")
	}
	for _, t := range tariffs {
		if s.deeds[oldDispute(t)] == 0 {
			s.t.Errorf("the story has no %s", oldDispute(t))
		}
	}
}
