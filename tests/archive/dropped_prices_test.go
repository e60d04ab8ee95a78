package archive_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// sell gives an account a policy that sells 55.00 for a price in EUR.
func sell(i int, price int64) *ballastv1.Operation {
	policy := client.TopUpPolicy{Threshold: 10_00, Amount: 55_00, KeyLifetime: time.Hour}
	return client.NewSetTopUpPolicy(account(i), policy, client.WithPrice(price, "EUR"))
}

// wantSold compares the revenue report with the processor's total.
func (b *bank) wantSold(p *processor, charges int, total int64) {
	b.t.Helper()
	sums, count := p.paid(b.t)
	var paid, sold int64
	for _, sum := range sums {
		paid += sum
	}
	request := &ballastv1.ExportRevenueRequest{Ledger: "usd", Period: &ballastv1.Period{}}
	revenue, err := b.client.ExportRevenue(b.ctx, b.cluster.Member(1).ClientAddress, request)
	must(b.t, err)
	for _, row := range revenue.Currencies {
		if row.GetCurrency() == "EUR" {
			sold = row.GetSold()
		}
	}
	b.t.Logf("%d charges, %d at the processor, %d sold", count, paid, sold)
	if count != charges || paid != total || sold != total {
		b.t.Fatalf("want %d charges and a total of %d", charges, total)
	}
}

// The worker and the leader die after the card is charged, and before the worker hears of it.
func TestAPriceIsChargedOnceThroughKillsAndARestore(t *testing.T) {
	t.Parallel()
	b, target := openBank(t, testcluster.Options{Members: 3}), t.TempDir()
	p := b.startProcessor()
	for i := range 3 {
		b.submit(client.NewCredit(account(i), 100_00), sell(i, 40_00))
	}
	b.spend(nil, 0)
	b.spend(nil, 1)
	shared := b.submit(client.NewSetLowBalance(account(7), 1))[0].GetSequence() // two top-ups are open here
	b.submit(sell(1, 45_00))

	charged := make(chan struct{})
	tell := sync.OnceFunc(func() { close(charged) })
	silent := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		p.ServeHTTP(httptest.NewRecorder(), r)
		tell()
		<-r.Context().Done()
	}))
	t.Cleanup(silent.Close)
	kill := b.background(b.command(b.ctx, "ballast", "topup", "worker", "--processor", silent.URL, "--lease", "3s"))
	select {
	case <-charged:
	case <-b.ctx.Done():
		t.Fatal("no card is charged")
	}
	kill()
	leader, err := b.cluster.WaitLeader(b.ctx)
	must(t, err)
	must(t, leader.Kill())
	b.work(p)
	must(t, leader.Start())
	b.until("all members are equal", func(ctx context.Context) error { return b.cluster.WaitEqual(ctx) })
	b.until("the client has connected to the first member again", func(ctx context.Context) error {
		request := &ballastv1.ExportRevenueRequest{Ledger: "usd", Period: &ballastv1.Period{}}
		_, err := b.client.ExportRevenue(ctx, b.cluster.Member(1).ClientAddress, request)
		return err
	})
	b.wantSold(p, 2, 85_00)

	b.run(0, archiveLine("run", target))
	b.spend(nil, 2) // only the processor will know this payment
	b.work(p)
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	for range 2 {
		b.dropped(0, "apply", target, "--all", "--processor", p.url)
		b.work(p)
		b.wantSold(p, 3, 125_00)
	}
}

// The restored cluster has the top-up open with the same id and amount, but with another price.
func TestARestoreBooksThePriceThatWasPaid(t *testing.T) {
	b, target := alone(t), t.TempDir()
	p := b.startProcessor()
	shared := b.submit(client.NewCredit(account(0), 100_00), sell(0, 40_00))[1].GetSequence()
	mistake := sell(0, 4_00)
	mistake.Id = "mistake"
	b.submit(mistake)
	b.spend(nil, 0)
	b.work(p)
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	b.dropped(0, "apply", target, "--leave-out", "id=mistake", "--processor", p.url)
	b.work(p)
	b.wantSold(p, 1, 4_00)

	b.spend(nil, 0)
	b.work(p)
	b.wantSold(p, 2, 44_00)
}
