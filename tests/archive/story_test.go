package archive_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// processor is a shop's two handlers in front of a payment processor that has forgotten every
// idempotency key. So each request to charge takes money.
type processor struct {
	url string

	mu       sync.Mutex
	payments []payment
	// pending has the ids of which it does not know the outcome yet.
	pending map[string]bool
}

type payment struct {
	id, account string
	amount      int64
}

func (b *bank) startProcessor() *processor {
	p := &processor{pending: map[string]bool{}}
	server := httptest.NewServer(p)
	b.t.Cleanup(server.Close)
	p.url = server.URL
	b.env = append(b.env, "BALLAST_PROCESSOR_SECRET=whsec_"+base64.StdEncoding.EncodeToString(make([]byte, 32)))
	return p
}

func (p *processor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request struct {
		Type string
		Data struct {
			ID, Account string
			Units       string `json:"amount_units"`
		}
	}
	_ = json.NewDecoder(r.Body).Decode(&request) // an empty request is not found
	units, _ := strconv.ParseInt(request.Data.Units, 10, 64)
	if request.Type == "top_up.charge" {
		p.charge(payment{request.Data.ID, request.Data.Account, units})
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	answer := map[string]string{"id": request.Data.ID, "status": "not_found"}
	i := slices.IndexFunc(p.payments, func(made payment) bool { return made.id == request.Data.ID })
	switch {
	case p.pending[request.Data.ID], i >= 0 && p.payments[i].amount != units:
		answer["status"] = "unknown"
	case i >= 0:
		answer["status"] = "succeeded"
		answer["reference"] = fmt.Sprint("pi_", i)
	}
	_ = json.NewEncoder(w).Encode(answer)
}

func (p *processor) charge(made payment) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.payments = append(p.payments, made)
}

// paid returns what each account has paid. The test fails if an id was charged twice.
func (p *processor) paid(t *testing.T) (sums map[string]int64, count int) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	sums, seen := map[string]int64{}, map[string]bool{}
	for _, made := range p.payments {
		if seen[made.id] {
			t.Fatalf("the id %s was charged twice", made.id)
		}
		seen[made.id] = true
		sums[made.account] += made.amount
	}
	return sums, len(p.payments)
}

func (b *bank) noOpenTopUp(ctx context.Context) error {
	for open, err := range b.client.ListTopUps(ctx, false) {
		return errors.Join(fmt.Errorf("%v is open", open), err)
	}
	return nil
}

// allowWorkers ends the wait after a restore, for tests that run only a part of finish-restore.
func (b *bank) allowWorkers() {
	b.t.Helper()
	must(b.t, b.client.Operator().AllowWorkers(b.ctx))
}

// work runs a top-up worker until no top-up is open, even if a restore is unfinished.
func (b *bank) work(p *processor) {
	b.t.Helper()
	b.allowWorkers()
	defer b.background(b.command(b.ctx, "ballast", "topup", "worker", "--processor", p.url))()
	b.until("no top-up is open", b.noOpenTopUp)
}

// wantBalances compares the customers' balances with the callers' records plus the processor's.
func (b *bank) wantBalances(records map[string]int64, p *processor) {
	b.t.Helper()
	paid, _ := p.paid(b.t)
	compared := 0
	for a, err := range b.client.ListAccounts(b.ctx, client.Filter{Ledger: "usd"}) {
		must(b.t, err)
		if recorded, ok := records[a.GetId()]; ok {
			compared++
			if want := recorded + paid[a.GetId()]; a.GetPosted() != want {
				b.t.Errorf("%s has %d, want %d of which %d were paid by card", a.GetId(), a.GetPosted(), want, paid[a.GetId()])
			}
		}
	}
	if compared != len(records) {
		b.t.Errorf("found %d of %d accounts", compared, len(records))
	}
}

// TestAWrongJobIsUndone: a job debits 1,000 customers amid good traffic, and cards are charged,
// some for the job and some for real use. The runbook restores to before it and applies the rest
// again.
func TestAWrongJobIsUndone(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const customers, round, opening, wrong = 1000, 250, 100_00, 60_00
	b, target := connect(t, testcluster.Start(t, testcluster.Options{Peers: true}), false), t.TempDir()
	p := b.startProcessor()
	name := func(i int) string { return fmt.Sprintf("customer-%03d", i) }
	// records is what the good callers were told.
	records := map[string]int64{}
	ops := []*ballastv1.Operation{client.NewCreateLedger("usd", "USD", 2)}
	for i := range customers {
		ops = append(ops, client.NewCreateAccount(name(i), "usd", client.Limits{}), client.NewCredit(name(i), opening))
		records[name(i)] = opening
		policy := client.TopUpPolicy{Threshold: 50_00, Amount: 50_00, BackOff: time.Hour, KeyLifetime: time.Hour}
		if i%100 == 0 {
			policy.Amount = 0
			policy.Target = 120_00
		}
		if i%25 == 0 {
			ops = append(ops, client.NewSetTopUpPolicy(name(i), policy))
		}
	}
	b.submit(ops...)
	b.snapshot()
	archiver := b.startArchiver(nil, target, "--keep", "14d")
	worker := b.background(b.command(b.ctx, "ballast", "topup", "worker", "--processor", p.url))

	var first uint64
	var good []*ballastv1.Operation
	for from := 0; from < customers; from += round {
		var job, traffic []*ballastv1.Operation
		for i := from; i < from+round; i++ {
			job = append(job, client.NewDebit(name(i), wrong, client.ID(fmt.Sprint("job-", i))))
		}
		if sequence := b.submit(job...)[0].GetSequence(); first == 0 {
			first = sequence
		}
		b.until("the cards are charged", b.noOpenTopUp)
		for i := from; i < from+round; i += 5 {
			use := int64(1_00 + i)
			if i%50 == 0 { // enough for another top-up
				use = 75_00
			}
			traffic = append(traffic, client.NewDebit(name(i), use), client.NewTransfer(name(i+1), name(i+2), 2_00))
			records[name(i)] -= use
			records[name(i+1)] -= 2_00
			records[name(i+2)] += 2_00
		}
		refunded := b.submit(traffic...)[2].GetSequence()
		b.submit(client.NewReversePart(refunded, 1_00), client.NewSetFrozen(name(from+3), client.DebitsFrozen))
		records[name(from+5)] += 1_00
		good = append(good, traffic...)
	}
	b.until("the cards are charged", b.noOpenTopUp)
	worker()
	archiver.kill()
	_, charges := p.paid(t)

	commands := 0
	run := func(line []string, says ...string) {
		t.Helper()
		commands++
		b.run(0, line, says...)
	}
	run([]string{"ballast", "archive", "run", target, "--once", "--timeout", "2m"})
	b.destroy()
	run([]string{"ballastd", "restore", target, "--config", configOf(b.cluster.Member(1)), "--until-sequence", fmt.Sprint(first - 1)})
	for _, m := range b.cluster.Members {
		must(t, m.Start())
	}
	run(droppedLine("list", target, "--leave-out", "id=job-*"),
		"1000 left out", "4 freezes", fmt.Sprint(charges, " card payments"))
	apply := droppedLine("apply", target, "--leave-out", "id=job-*", "--processor", p.url)
	run(apply)
	t.Logf("%d commands undid the job, besides stopping and starting; %d cards were charged", commands, charges)

	b.work(p)
	b.wantBalances(records, p)
	if _, after := p.paid(t); after != charges || charges < 40 {
		t.Errorf("%d cards were charged before the restore, and %d in all", charges, after)
	}
	frozen, err := b.client.Account(b.ctx, name(753))
	if err != nil || !frozen.GetFrozen() {
		t.Errorf("the freeze is lost: %v, %v", frozen, err)
	}

	// Neither a second run nor the callers' own retries have an effect.
	if said := b.run(0, apply); strings.Contains(said, " applied") {
		t.Errorf("the second run says:\n%s", said)
	}
	for i, result := range b.submit(good...) {
		if !result.GetReplayed() {
			t.Fatalf("%v took effect again", good[i])
		}
	}
	b.wantBalances(records, p)

	// Later top-ups are charged under ids of their own.
	for i := 0; i < customers; i += 25 {
		a, err := b.client.Account(b.ctx, name(i))
		must(t, err)
		b.submit(client.NewDebit(name(i), a.GetPosted()-10_00))
		records[name(i)] -= a.GetPosted() - 10_00
	}
	b.work(p)
	b.wantBalances(records, p)
	if _, after := p.paid(t); after != charges+customers/25 {
		t.Errorf("%d more cards were charged, want %d", after-charges, customers/25)
	}
}
