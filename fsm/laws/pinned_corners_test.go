package laws

import (
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// corners has the situations in which a cluster version changed a rule, and which a few random
// histories do not reach. A run leaves out the operations that its version lacks.
var corners = map[string]struct {
	since uint32
	play  func(version uint32) *run
}{
	"refusals by caps":            {format.Version1, playRefusalsByCaps},
	"a declined card":             {format.Version1, playDeclinedCard},
	"holds that reuse records":    {format.Version1, playReusedHolds},
	"an outage":                   {format.Version3, playOutage},
	"a refund of debt":            {format.Version3, playRefundOfDebt},
	"a job that is charged twice": {format.Version3, playRivals},
	"downgrades after heavy use":  {format.Version4, playDowngrades},
	"revocations in parts":        {format.Version4, playRevocations},
}

// withoutCard returns an account that has 5.00, and no policy.
func withoutCard(version uint32) *cardholder {
	c := newCardholder(version, time.Hour)
	c.send(noPolicy)
	return c
}

func playRefusalsByCaps(version uint32) *run {
	c := withoutCard(version)
	tooLarge := format.Operation{Kind: format.KindDebit, Debit: customerID, Amount: 200}
	rolling := format.Operation{Kind: format.KindSetVelocity, Credit: customerID}
	rolling.Caps[0] = format.Cap{Window: int64(day), Limit: 100}
	daily := func(limit int64) format.Operation {
		caps := []format.CalendarCap{{Period: format.PeriodDay, Limit: limit}}
		return format.Operation{Kind: format.KindSetVelocity, Credit: customerID, Terms: &format.Terms{Caps: caps}}
	}
	for _, op := range []format.Operation{rolling, tooLarge, daily(50), tooLarge, daily(0), tooLarge} {
		c.send(op)
	}
	return c.run
}

func playDeclinedCard(version uint32) *run {
	c := newCardholder(version, time.Hour).live(day)
	c.send(cardPolicy(time.Hour, "card-1"))
	c.live(3 * time.Hour)
	c.send(withThreshold(900))
	return c.live(day, smallCharge).run
}

// playRefundOfDebt refunds a charge that more grants have paid off than an entry can name.
func playRefundOfDebt(version uint32) *run {
	c := withoutCard(version)
	daily := &format.AllowanceTerms{Amount: 1, Period: format.PeriodDay}
	c.send(format.Operation{Kind: format.KindSetLimits, Credit: customerID, HasFloor: true, Floor: -300})
	c.do(action{ID: []byte("job"), Kind: format.KindDebit, Debit: customerID, Amount: 600})
	c.send(format.Operation{Kind: format.KindSetAllowance, Credit: customerID, Terms: &format.Terms{Allowance: daily}})
	c.play(&step{jump: 80 * day})
	c.do(action{ID: []byte("refund"), Kind: format.KindReverse, of: "job"})
	return c.run
}

// playReusedHolds lets holds expire together whose records are not in the order of their age.
func playReusedHolds(version uint32) *run {
	s := newScript(version)
	account := s.open("a", 100)
	wait := func() {
		for range 5 {
			s.now += int64(10 * day)
			s.call(call{})
		}
	}
	s.hold(account, 1, time.Hour)
	s.hold(account, 1, 60*day)
	wait()
	s.hold(account, 1, 10*day)
	wait()
	return s.run
}

func playRivals(version uint32) *run {
	c := withoutCard(version)
	overrun := &format.Terms{Overrun: true}
	const earlyJob = "01c00000-0000-7000-8000-000000000001" // its time is in 2031
	for _, job := range []string{"job", earlyJob} {
		part := format.Operation{ID: []byte(job + "/part1"), Kind: format.KindDebit, Debit: customerID, Amount: 3, Terms: overrun}
		c.do(action{Operation: part})
	}
	c.do(action{ID: []byte("job"), Kind: format.KindCharge, Debit: customerID, Amount: 5})
	return c.run
}

// playDowngrades moves from a paid plan to a free one, and on to a smaller free one.
func playDowngrades(version uint32) *run {
	events := []event{{changes, 5}, {spends, 182}, {waits, 21}, {changes, 1}, {spends, 151}, {waits, 51}, {changes, 0}}
	return life{law: 11, version: version, scale: 2, events: events}.live().run
}

// playRevocations takes back credit whose value is no whole number of cents.
func playRevocations(version uint32) *run {
	s := life{law: 12, version: version, scale: 6}.live()
	s.change(priceList[7])
	s.add(event{revokes, 10}, event{disputesPart, 0}, event{revokes, 30})
	return s.run
}
