package archive_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// startAndAwait starts a command, and waits until it has logged a text.
func (b *bank) startAndAwait(text string, line ...string) {
	b.t.Helper()
	log, err := os.Create(filepath.Join(b.t.TempDir(), "log"))
	must(b.t, err)
	cmd := b.command(b.ctx, line...)
	cmd.Stderr = log
	b.background(cmd)
	must(b.t, log.Close())
	b.until("it logs "+text, func(context.Context) error {
		said, err := os.ReadFile(log.Name())
		if err == nil && !strings.Contains(string(said), text) {
			err = errors.New(string(said))
		}
		return err
	})
}

// TestACopyDoesNothingOutside until an operator allows it, even if it is restored once more.
func TestACopyDoesNothingOutside(t *testing.T) {
	const advice = "ballast token confirm --allow-workers"
	const suspended = "journal_retention_time is suspended"
	production, target := alone(t), t.TempDir()
	records := production.withCards(client.TopUpPolicy{Amount: 50_00})
	production.run(0, []string{"ballast", "--timeout", "2m", "token", "create", "shop", "--role", "writer"})
	production.run(0, []string{"ballast", "--timeout", "2m", "settings", "set", "journal_retention_time=400d", "--forget"})
	production.run(0, archiveLine("run", target))
	b := connect(t, testcluster.Start(t, testcluster.Options{Members: 1, ByHand: true}), false)
	b.restoreAgain(target)
	b.spend(records, 0)
	own := t.TempDir()
	b.run(0, archiveLine("run", own))
	if said, _ := b.restoreAgain(own); !strings.Contains(said, advice) || !strings.Contains(said, suspended) {
		t.Errorf("the restore says: %s", said)
	}
	b.run(0, []string{"ballast", "--timeout", "2m", "token", "confirm", "shop"}, "top-ups and events wait")

	p, m := b.startProcessor(), b.cluster.Member(1)
	var events atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { events.Add(1) }))
	t.Cleanup(receiver.Close)
	b.env = append(b.env, strings.Replace(b.env[len(b.env)-1], "PROCESSOR", "WEBHOOK", 1))
	b.startAndAwait(advice, "ballast", "--timeout", "2m", "topup", "worker", "--processor", p.url)
	b.startAndAwait(advice, "ballast", "--timeout", "2m", "sink", "webhook", "--name", "shop", "--url", receiver.URL, "--after", "0")
	b.awaitState(m, advice)
	b.awaitState(m, suspended)
	b.awaitPage(m, "/metrics", "\nballast_workers_waiting 1\n")
	for open, err := range b.client.ListTopUps(b.ctx, false) {
		must(t, err)
		if _, err := b.client.Submit(b.ctx, client.NewLeaseTopUp(open.GetId(), time.Second)); !strings.Contains(fmt.Sprint(err), advice) {
			t.Errorf("a lease by id gives %v", err)
		}
	}
	if _, charges := p.paid(t); charges > 0 || events.Load() > 0 {
		t.Fatalf("the copy has made %d charges and sent %d events", charges, events.Load())
	}

	for range 2 {
		b.run(0, append(strings.Fields(advice), "--timeout", "2m"))
	}
	b.awaitPage(m, "/metrics", "\nballast_workers_waiting 0\n")
	b.until("the same workers go on", func(ctx context.Context) error {
		if _, charges := p.paid(t); charges != 1 || events.Load() == 0 {
			return fmt.Errorf("%d charges and %d events", charges, events.Load())
		}
		return b.noOpenTopUp(ctx)
	})
	b.wantBalances(records, p)
}

// TestADrillIsNotTakenForProduction, although it has the same id, began last and wrote last.
func TestADrillIsNotTakenForProduction(t *testing.T) {
	b, target := alone(t), t.TempDir()
	m := b.cluster.Member(1)
	pay := func(amount int64) {
		b.submit(client.NewCredit(account(0), amount))
		b.run(0, archiveLine("run", target))
	}
	swap := func(away, back string) {
		b.kill(m)
		must(t, os.Rename(m.DataDir(), m.DataDir()+away))
		must(t, os.Rename(m.DataDir()+back, m.DataDir()))
		b.start(m)
	}
	pay(100)
	b.kill(m)
	must(t, os.Rename(m.DataDir(), m.DataDir()+".production"))
	b.restoreAgain(target)
	pay(9999)
	swap(".drill", ".production")
	pay(500)
	b.run(2, droppedLine("apply", target, "--all"), "may be a drill's")
	swap(".production", ".drill")
	pay(9999)
	b.run(1, archiveLine("verify", target), "may be a drill's")

	b.restoreAgain(target, "--history", b.cluster.ID.String()+".0")
	b.dropped(0, "apply", target, "--all")
	b.wantBalances(map[string]int64{account(0): 600}, &processor{})
	pay(1)
	b.run(0, archiveLine("verify", target), "sound")
}
