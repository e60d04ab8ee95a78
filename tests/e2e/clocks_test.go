package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// By the wrong clock, the token has expired, and every certificate has expired or is not valid yet.
func TestAMemberWithAWrongClockAcceptsTokensAndCertificates(t *testing.T) {
	t.Parallel()
	w := openWebOn(t, testcluster.Start(t, testcluster.Options{TLS: true, HTTP: true}))
	ctx, cancel := context.WithTimeout(t.Context(), 3*patience)
	defer cancel()
	const decades = 20 * 365 * 24 * time.Hour
	for i, m := range w.cluster.Members {
		must(t, m.SetFaults(faults.Faults{ClockOffset: []time.Duration{decades, -decades, decades}[i]}))
		token := w.token(ctx, "at-"+m.Name, "writer")
		for _, key := range []string{client.NewID(), "at-" + m.Name} {
			if status, text := w.ask(ctx, m, token, "POST", "/v1/credits", `{"account": "in-usd", "amount": "1"}`, key); status != http.StatusOK {
				t.Errorf("%s answers the key %s with %d %s", m.Name, key, status, text)
			}
		}
		for _, answer := range dial(t, w.cluster, tlsauth.Operator).Operator().StatusOfAll(ctx) {
			if answer.Err != nil {
				t.Errorf("with a wrong clock on %s, %s refuses a new connection: %v", m.Name, answer.Endpoint, answer.Err)
			}
		}
		must(t, m.SetFaults(faults.Faults{}))
	}
}

func TestReadsOfAQuietClusterAreTrueNow(t *testing.T) {
	// The test counts entries. A cluster of peers would be too young to be quiet.
	b := openBank(t, testcluster.Options{ByHand: true, Config: map[string]string{"clock_step_limit": "unlimited"}})
	c, ctx := b.client, b.ctx()
	day := client.CalendarCap{Period: client.Day, Limit: 10, From: time.Now().UTC().Add(-time.Hour).Format("2006-01-02T15:04:05")}
	keys := map[string]client.Caps{
		"daily":   {Calendar: []client.CalendarCap{day}},
		"rolling": {Rolling: []client.Cap{{Window: time.Hour, Limit: 10}}},
	}
	for key, caps := range keys {
		b.submitAll([]*operation{
			client.NewCreateAccount(key, "usd", client.Limits{}), client.NewCredit(key, 100),
			client.NewSetCaps(key, caps), client.NewDebit(key, 10),
		})
	}
	_, err := c.Credit(ctx, "account-0", 1)
	must(t, err)
	hold, _, err := c.Hold(ctx, "account-0", 1, client.HoldTerms{Timeout: 48 * time.Hour})
	must(t, err)
	stepTo := func(by time.Duration) {
		for _, m := range b.cluster.Members {
			must(t, m.SetFaults(faults.Faults{ClockOffset: by}))
		}
	}
	spendable := func(ctx context.Context, from *client.Client, want int64, options ...client.ReadOption) error {
		for key := range keys {
			budget, err := from.GetBudget(ctx, key, options...)
			if err != nil {
				return err
			}
			if budget.GetSpendable() != want {
				return fmt.Errorf("%s can spend %d, want %d", key, budget.GetSpendable(), want)
			}
		}
		return nil
	}
	must(t, spendable(ctx, c, 0))
	before, err := c.GetBudget(ctx, "daily")
	must(t, err)

	stepTo(24 * time.Hour)
	must(t, testcluster.Until(ctx, "the leader shows the new room", func(ctx context.Context) error { return spendable(ctx, c, 10) }))
	for _, m := range b.followers() {
		follower, err := client.New([]string{m.ClientAddress})
		must(t, err)
		must(t, testcluster.Until(ctx, "a follower shows the new room", func(ctx context.Context) error {
			return spendable(ctx, follower, 10, client.Stale())
		}))
		must(t, follower.Close())
	}
	after, err := c.GetBudget(ctx, "daily")
	must(t, err)
	if written := after.GetState().GetIndex() - before.GetState().GetIndex(); written > 1 { // the checkpoint of the last change
		t.Errorf("the reads have caused %d entries", written)
	}

	stepTo(49 * time.Hour)
	must(t, testcluster.Until(ctx, "the hold expires", func(ctx context.Context) error {
		record, err := c.GetHold(ctx, hold)
		if err == nil && record.GetState() != ballastv1.HoldState_HOLD_STATE_EXPIRED {
			return fmt.Errorf("it is %v", record)
		}
		return err
	}))
}

func TestExpiresBeforeCountsFromNowOnAQuietCluster(t *testing.T) {
	program := filepath.Join(testbuild.Programs(t, "ballast"), "ballast")
	b := openBank(t, testcluster.Options{Members: 1, Config: map[string]string{"clock_step_limit": "unlimited"}})
	_, _, err := b.client.CreateGrant(b.ctx(), "account-0", 1, client.GrantTerms{Expires: client.Expiry{In: 72 * time.Hour}})
	must(t, err)
	must(t, b.cluster.Members[0].SetFaults(faults.Faults{ClockOffset: 48 * time.Hour}))
	must(t, testcluster.Until(b.ctx(), "two days have passed", func(ctx context.Context) error {
		now, _, err := b.client.Clock(ctx)
		if err == nil && time.Until(now) < 47*time.Hour {
			return fmt.Errorf("it is %v", now)
		}
		return err
	}))
	for within, want := range map[string]bool{"23h": false, "25h": true} {
		if out := b.ballastOut(program, "account", "list", "--expires-before", within); strings.Contains(out, "account-0") != want {
			t.Errorf("the grant has 24 hours left, but --expires-before %s lists:\n%s", within, out)
		}
	}
}

func TestAWorkerWithAWrongClockSettlesItsTopUps(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	policy := client.TopUpPolicy{Threshold: 30, Amount: 50, BackOff: time.Second, KeyLifetime: time.Hour}
	b.submitAll([]*operation{
		client.NewCredit("account-0", 30), client.NewSetTopUpPolicy("account-0", policy), client.NewDebit("account-0", 1),
	})
	worker, err := client.New(b.cluster.Endpoints(), client.WithClock(func() time.Time { return time.Now().Add(24 * time.Hour) }))
	must(t, err)
	defer worker.Close()
	leased, err := worker.LeaseTopUps(b.ctx(), "worker", 1, time.Minute)
	if err != nil || len(leased) != 1 {
		t.Fatalf("leased %v: %v", leased, err)
	}
	paid := client.Settlement{Lease: leased[0].GetLease(), Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED}
	_, err = worker.SettleTopUp(b.ctx(), leased[0].GetId(), paid)
	must(t, err)
}

func TestDevFollowsAnyStepOfTheClock(t *testing.T) {
	t.Parallel()
	programs, dir := testbuild.Programs(t, "ballast", "ballastd"), t.TempDir()
	startDev(t, filepath.Join(programs, "ballast"), "--dir", dir)
	show := exec.CommandContext(t.Context(), filepath.Join(programs, "ballastd"), "config", "show",
		"--config", filepath.Join(dir, "node-1", "ballastd.toml"))
	out, err := show.CombinedOutput()
	if err != nil || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), "clock_step_limit unlimited") {
		t.Errorf("the member's configuration is (%v):\n%s", err, out)
	}
}
