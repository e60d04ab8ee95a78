package money_test

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/testing/slow"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// business is a row of the manual's table of sizing.
type business struct {
	customer string
	// terms are set once, and purchase is made in every period. Either may be nil.
	terms, purchase func(account string) any
	period          time.Duration
	periods         int
}

func allowance(every string, price *int64, rollover int64) func(string) any {
	return func(account string) any {
		return &ballastv1.SetAllowance{Account: account, Amount: 5000, Every: every, Price: price, Rollover: rollover}
	}
}

func businesses() []business {
	const month = 730 * time.Hour
	price := new(int64(4000))
	policy := func(account string) any {
		terms := eagerTopUps(account, 5000, 0)
		terms.Threshold = 1
		return terms
	}
	use := func(account string) any { return &ballastv1.TransferUpTo{DebitAccount: account, Amount: 5000} }
	pack := func(account string) any {
		return &ballastv1.CreateGrant{Account: account, Amount: 500, ExpiresIn: int64(month), Price: price}
	}
	return []business{
		{"a plain balance", nil, nil, month, 1},
		{"a monthly allowance without a price", allowance("month", nil, 0), nil, month, 24},
		{"a top-up each month", policy, use, month, 24},
		{"a pack each month", nil, pack, month, 24},
		{"a paid monthly plan", allowance("month", price, 0), nil, month, 24},
		{"a paid monthly plan with a rollover", allowance("month", price, 1000), nil, month, 24},
		{"an hourly allowance without a price", allowance("1h", nil, 0), nil, time.Hour, 9 * 24},
	}
}

// TestSizing measures the manual's figures, as ballast_memory_state_bytes without the ids.
func TestSizing(t *testing.T) {
	slow.Test(t)
	page, err := os.ReadFile("../../docs/operating/sizing.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range businesses() {
		t.Run(b.customer, func(t *testing.T) {
			measured := b.bytesOfCustomer(t)
			t.Logf("%d bytes", measured)
			row := regexp.MustCompile(`(?m)^\| ` + b.customer + ` \| ([0-9,]+) \|$`).FindSubmatch(page)
			if row == nil {
				t.Fatal("the manual has no such row")
			}
			stated, _ := strconv.ParseUint(strings.ReplaceAll(string(row[1]), ",", ""), 10, 64)
			if measured > stated || measured < stated*8/10 {
				t.Errorf("the manual says %d bytes", stated)
			}
		})
	}
}

func (b business) bytesOfCustomer(t *testing.T) uint64 {
	const customers = 1000
	m := servertest.NewForBulk(t)
	m.RaiseVersion(t, fsm.SupportedVersion)
	m.Open(t)
	_, empty := m.Fsm.Footprint()
	var accounts []string
	for i := range customers {
		accounts = append(accounts, fmt.Sprint("customer-", i))
	}
	forEach := func(names []string, kind func(string) any) {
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
	for range b.periods {
		forEach(accounts, b.purchase)
		var topUps []string
		m.Fsm.Read(func(s *ledger.State) { topUps = s.DueTopUps(s.LogTime(), customers) })
		forEach(topUps, func(id string) any {
			return &ballastv1.SettleTopUp{TopUp: id, Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED}
		})
		m.Pass(t, b.period)
		for at, ok := m.Fsm.NextDue(); ok && at <= m.Now.UnixNano(); at, ok = m.Fsm.NextDue() {
			m.Pass(t, 0)
		}
	}
	_, full := m.Fsm.Footprint()
	return (full - empty) / customers
}
