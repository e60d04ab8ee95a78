package money_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/slow"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// action returns an operation for an account.
type action func(account string) any

// business is a row of the manual's table of sizing.
type business struct {
	customer string
	// terms are set once. A twentieth of the customers get signUp in each of the first periods.
	// purchases are made in every period.
	terms, signUp action
	purchases     []action
	// hourly periods reach the state of years within days, because the id window is 7 days.
	hourly bool
}

const month = 730 * time.Hour

func allowance(every string, price *int64, rollover int64) action {
	return func(account string) any {
		return &ballastv1.SetAllowance{Account: account, Amount: 5000, Every: every, Price: price, Rollover: rollover}
	}
}

func autoRecharge(price *int64, lifetime time.Duration) action {
	return func(account string) any {
		terms := eagerTopUps(account, 5000, lifetime)
		terms.Threshold, terms.Price = 1, price
		return terms
	}
}

func pricedPack(lifetime time.Duration) action {
	return func(account string) any {
		return &ballastv1.CreateGrant{Account: account, Amount: 5000, ExpiresIn: int64(lifetime), Price: new(int64(4000))}
	}
}

func businesses() []business {
	price := new(int64(4000))
	use := func(account string) any { return &ballastv1.TransferUpTo{DebitAccount: account, Amount: 20_000} }
	trial := func(account string) any {
		return &ballastv1.CreateGrant{Account: account, Amount: 500, ExpiresIn: int64(14 * day), Free: true}
	}
	allowDebt := func(account string) any { return &ballastv1.SetLimits{Account: account, DebtLimit: new(int64(1000))} }
	overrun := func(account string) any { return &ballastv1.Debit{Account: account, Amount: 100, Overrun: true} }
	return []business{
		{customer: "a plain balance"},
		{customer: "a lapsed trial", signUp: trial},
		{customer: "a monthly allowance without a price", terms: allowance("month", nil, 0)},
		{customer: "a top-up each month", terms: autoRecharge(nil, 0), purchases: []action{use}},
		{customer: "a pack each month", purchases: []action{pricedPack(month)}},
		{customer: "a paid monthly plan", terms: allowance("month", price, 0)},
		{customer: "a paid monthly plan with a rollover", terms: allowance("month", price, 1000)},
		{
			customer: "a paid monthly plan, and each month a pack that lasts a year",
			terms:    allowance("month", price, 0), purchases: []action{pricedPack(12 * month), use},
		},
		{customer: "an hourly allowance without a price", terms: allowance("1h", nil, 0), hourly: true},
		{customer: "a top-up with a price each month that lasts a year", terms: autoRecharge(price, 12*month), purchases: []action{use}},
		{customer: "a top-up with a price each month that never expires", terms: autoRecharge(price, 0), purchases: []action{use}},
		{customer: "a pack each month that never expires", purchases: []action{pricedPack(0), use}},
		{customer: "a pack each month that pays debt", terms: allowDebt, purchases: []action{pricedPack(month), use, overrun}},
	}
}

// TestSizing measures the manual's figures, as ballast_memory_state_bytes without the ids.
func TestSizing(t *testing.T) {
	slow.Test(t)
	long.Sweep(t)
	page, err := os.ReadFile("../../docs/operating/sizing.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range businesses() {
		t.Run(b.customer, func(t *testing.T) {
			sizes := b.bytesOfCustomer(t)
			t.Logf("%d bytes after two years, %d after five", sizes[0], sizes[1])
			row := regexp.MustCompile(`(?m)^\| ` + b.customer + ` \| ([0-9,]+) \| ([0-9,]+) \|$`).FindSubmatch(page)
			if row == nil {
				t.Fatal("the manual has no such row")
			}
			for i, measured := range sizes {
				stated, _ := strconv.ParseUint(strings.ReplaceAll(string(row[1+i]), ",", ""), 10, 64)
				if measured > stated || measured < stated*8/10 {
					t.Errorf("the manual says %d bytes instead of %d", stated, measured)
				}
			}
		})
	}
}

// bytesOfCustomer returns a customer's state after two years and after five.
func (b business) bytesOfCustomer(t *testing.T) (sizes []uint64) {
	const customers = 1000
	m := servertest.NewForBulk(t)
	m.RaiseVersion(t, fsm.SupportedVersion)
	m.Open(t)
	_, empty := m.Fsm.Footprint()
	var accounts []string
	for i := range customers {
		accounts = append(accounts, fmt.Sprint("customer-", i))
	}
	forEach := func(names []string, kind action) {
		if kind == nil || len(names) == 0 {
			return
		}
		var operations []*ballastv1.Operation
		for _, name := range names {
			operations = append(operations, m.Stamped(fakes.Op(fmt.Sprint(name, "/", m.Fsm.Head().Sequence), kind(name))))
		}
		m.Submit(t, strings.TrimSpace(strings.Repeat("APPLIED ", len(names))), operations...)
	}
	forEach(accounts, func(id string) any {
		return &ballastv1.CreateAccount{Account: id, Ledger: "usd", Labels: map[string]string{"email": id + "@example.com"}}
	})
	forEach(accounts, func(id string) any { return &ballastv1.Credit{Account: id, Amount: 5000} })
	forEach(accounts, b.terms)
	period, ages := month, []int{24, 60}
	if b.hourly {
		period, ages = time.Hour, []int{9 * 24, 10 * 24}
	}
	signUps := slices.Collect(slices.Chunk(accounts, customers/20))
	for age := range ages[1] {
		if age < len(signUps) {
			forEach(signUps[age], b.signUp)
		}
		for _, purchase := range b.purchases {
			forEach(accounts, purchase)
		}
		var topUps []string
		m.Fsm.Read(func(s *ledger.State) { topUps = s.DueTopUps(s.LogTime(), customers) })
		forEach(topUps, func(id string) any {
			return &ballastv1.SettleTopUp{TopUp: id, Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED}
		})
		m.Pass(t, period)
		for at, ok := m.Fsm.NextDue(); ok && at <= m.Now.UnixNano(); at, ok = m.Fsm.NextDue() {
			m.Pass(t, 0)
		}
		if slices.Contains(ages, age+1) {
			_, full := m.Fsm.Footprint()
			sizes = append(sizes, (full-empty)/customers)
		}
	}
	return sizes
}
