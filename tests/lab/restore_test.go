//go:build lab

package lab

import (
	"context"
	"flag"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var restoreRounds = flag.Int("rounds", 1, "how often TestAllDisksAreLost destroys all disks")

const (
	// moreWorkers completes the guide's workers.toml.
	moreWorkers = `cat >> workers.toml <<TOML
[topup]
target = "https://10.77.0.254/pay"
[webhook]
target = "https://10.77.0.254/events"
flags = "--kind all --separate-renewals"
TOML
ballast cluster plan --workers workers.toml; ` + apply

	// Each caller's card is charged once for every 100 debits.
	cardAmount, debitAmount = 1000, 10
)

// TestAllDisksAreLost under load, with a top-up worker and both sinks. Each time, it types the
// commands of the runbook.
func TestAllDisksAreLost(t *testing.T) {
	l := openWithSSH(t)
	co := l.openCompany()
	db := pgtest.Session(t, co.database)
	l.succeeds(l.blockOf("operating/deployment.md"), examined)
	l.succeeds(moreWorkers, "topup: new")
	c := l.planned()
	l.prepareAccounts(c)
	for i := range callers {
		policy := client.TopUpPolicy{
			Threshold: cardAmount, Amount: cardAmount, Payment: "card", CountWindow: time.Hour, MaxCount: 10_000,
		}
		_, err := c.SetTopUpPolicy(l.ctx(), account(i), policy)
		must(t, err)
	}
	co.awaitEntries(l.entries(c))
	for round := 1; round <= *restoreRounds; round++ {
		stop := l.spend(c, round)
		co.worksGoOn(c)
		l.letArchiveLag(c, co)
		l.loseAllDisks()
		sent := stop()
		co.storeIsDown.Store(false)
		inTables := debitsIn(l, db)

		began, commands := time.Now(), strings.Split(strings.TrimSpace(l.blockOf("runbooks/restore-from-backup.md")), "\n")
		inArchive := map[string]int{}
		for i, command := range commands {
			typed := time.Now()
			l.succeeds(command)
			t.Logf("round %d: %.0f s for %s", round, time.Since(typed).Seconds(), strings.TrimSpace(command))
			c = l.planned()
			if i == 0 {
				inArchive = debitsOf(l.entries(c))
			}
		}
		took := time.Since(began)

		restored := debitsOf(l.entries(c))
		if len(inTables) <= len(inArchive) {
			t.Error("the tables had nothing beyond the archive")
		}
		for _, had := range []map[string]int{inArchive, inTables} {
			for id := range had {
				if restored[id] != 1 {
					t.Errorf("a copy had the debit %s, and the cluster has it %d times", id, restored[id])
				}
			}
		}
		t.Logf("round %d: %d commands, %.0f s; debits: %d in the archive, %d in the tables, %d restored",
			round, len(commands), took.Seconds(), len(inArchive), len(inTables), len(restored))
		for _, op := range sent { // as the runbook tells callers
			l.until("a caller's retry passes", func(ctx context.Context) error { return submit(ctx, c, op) })
		}
		co.checkCards(c)
		l.work(operator + `ballast reconcile --ledger usd --postgres '` + co.database + `' \
--query "select id, posted from ballast.accounts where not system" --position 'select sequence from ballast.position'`)
	}
}

// spend lets each caller debit its account until stop is called, which returns the last
// operations that were acknowledged.
func (l *lab) spend(c *client.Client, round int) (stop func() []*ballastv1.Operation) {
	ctx, cancel := context.WithCancel(l.t.Context())
	var running sync.WaitGroup
	var mu sync.Mutex
	var acknowledged []*ballastv1.Operation
	for i := range callers {
		running.Go(func() {
			for n := 0; wait.For(ctx, 20*time.Millisecond) == nil; n++ {
				op := client.NewDebit(account(i), debitAmount, client.ID(fmt.Sprintf("debit-%d-%d-%d", round, i, n)))
				if submit(ctx, c, op) == nil {
					mu.Lock()
					acknowledged = append(acknowledged, op)
					mu.Unlock()
				}
			}
		})
	}
	stop = func() []*ballastv1.Operation {
		cancel()
		running.Wait()
		return acknowledged[max(0, len(acknowledged)-1000):]
	}
	l.t.Cleanup(func() { stop() })
	return stop
}

func submit(ctx context.Context, c *client.Client, op *ballastv1.Operation) error {
	op.RetryRefused = true // the account may wait for its top-up
	results, err := c.Submit(ctx, op)
	if err != nil {
		return err
	}
	return client.AsRefusal(op, results[0])
}

// letArchiveLag shuts the store while the tables get about two seconds of load. The hosts do
// not fail at the same instant, so an archiver could otherwise upload everything.
func (l *lab) letArchiveLag(c *client.Client, co *company) {
	l.t.Helper()
	co.storeIsDown.Store(true)
	pgtest.Await(l.t, co.database, fmt.Sprint("(SELECT sequence FROM ballast.position) > ", len(l.entries(c))+300))
}

// loseAllDisks stops all hosts, and leaves them without Ballast and its data.
func (l *lab) loseAllDisks() {
	l.t.Helper()
	for _, h := range l.hosts {
		must(l.t, h.freeze(l.ctx()))
	}
	for _, h := range l.hosts {
		must(l.t, h.powerCut(l.ctx()))
		must(l.t, h.disk.wipe())
		must(l.t, sh("cd %s/etc; rm -rf ballast* systemd/system/ballast* systemd/system/*/ballast*", h.root))
	}
	l.boot(l.hosts...)
	for _, h := range l.hosts {
		l.on(h, "dpkg --purge ballast")
	}
}

func debitsOf(entries []*ballastv1.Entry) map[string]int {
	debits := map[string]int{}
	for _, e := range entries {
		if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_DEBIT {
			debits[e.GetOperationId()]++
		}
	}
	return debits
}

func debitsIn(l *lab, db *pgx.Conn) map[string]int {
	rows, _ := db.Query(l.ctx(), "SELECT operation_id FROM ballast.entries WHERE kind = 'debit'") // rows has the error
	ids, err := pgx.CollectRows(rows, pgx.RowTo[string])
	must(l.t, err)
	debits := map[string]int{}
	for _, id := range ids {
		debits[id]++
	}
	return debits
}

// checkCards waits until the accounts have got exactly what the cards have paid, and each debit is
// there once. A card that was charged twice would leave a balance above that of one top-up.
func (co *company) checkCards(c *client.Client) {
	l := co.l
	l.t.Helper()
	l.until("each payment is credited once", func(ctx context.Context) error {
		debits, total := debitsOf(l.entries(c)), int64(0)
		for i := range callers {
			a, err := c.Account(ctx, account(i))
			if err != nil || a.GetPosted() < cardAmount || a.GetPosted() >= 2*cardAmount {
				return fmt.Errorf("%v: %w", a, err)
			}
			total += a.GetPosted()
		}
		if want := int64(co.charged()*cardAmount - len(debits)*debitAmount); total != want {
			return fmt.Errorf("the accounts have %d, but payments and debits leave %d", total, want)
		}
		return nil
	})
	entries := l.entries(c)
	pgtest.Await(l.t, co.database, fmt.Sprint("(SELECT count(*) FROM ballast.entries) = ", len(entries)))
	co.awaitEvents(entries)
	l.t.Logf("%d cards were charged, and each payment is credited once", co.charged())
}
