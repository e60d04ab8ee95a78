package e2e

import (
	"context"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var eachAccounts = flag.Int("each-accounts", 100_000, "the number of accounts in TestEachChangesEveryAccountOnceDespiteKills")

// The first run is undisturbed, and is timed. In the second, the command and the leader are each
// killed twice.
func TestEachChangesEveryAccountOnceDespiteKills(t *testing.T) {
	slow.Test(t)
	b := newBank(t, testcluster.Options{Config: map[string]string{"log_level": "info"}})
	program := filepath.Join(testbuild.Programs(t, "ballast"), "ballast")
	total := *eachAccounts
	name := func(i int) string { return fmt.Sprintf("customer-%07d", i) }
	for first := 0; first < total; first += 1000 {
		var ops []*operation
		for i := first; i < min(first+1000, total); i++ {
			ops = append(ops, client.NewCreateAccount(name(i), "usd", client.Limits{}, client.WithLabels(map[string]string{"plan": "pro"})))
		}
		_, err := b.client.Submit(b.ctx(), ops...)
		must(t, err)
	}
	var out strings.Builder
	each := func(words ...string) *exec.Cmd {
		out.Reset()
		common := []string{"each", "--endpoints", strings.Join(b.cluster.Endpoints(), ","), "--label", "plan=pro", "--yes"}
		cmd := exec.CommandContext(t.Context(), program, append(common, words...)...)
		cmd.Stdout, cmd.Stderr = &out, &out
		must(t, cmd.Start())
		return cmd
	}
	succeeds := func(cmd *exec.Cmd) {
		if err := cmd.Wait(); err != nil {
			t.Fatalf("%v\n%s", err, &out)
		}
	}

	before := b.callersP99(func() { <-time.After(3 * time.Second) })
	var took time.Duration
	meanwhile := b.callersP99(func() {
		began := time.Now()
		succeeds(each("--id", "timed", "--", "grant", "create", "1.00", "--free", "--expires", "30d"))
		took = time.Since(began)
	})
	t.Logf("%d accounts took %v; the callers' p99 was %v before and %v meanwhile", total, took.Round(time.Millisecond), before, meanwhile)

	// At this rate the run lasts long enough for all four kills, even if it is small.
	disturbed := []string{"--id", "disturbed", "--rate", fmt.Sprint(min(5000, max(1, total/10))), "--", "credit", "2.00"}
	const granted, credited = 1_000_000, 2_000_000
	hasChange := func(ctx context.Context, i int) bool {
		account, err := b.client.Account(ctx, name(i))
		return err == nil && account.GetPosted() > granted
	}
	cmd := each(disturbed...)
	for kill := range 4 {
		must(t, testcluster.Until(b.ctx(), "the run has come further", func(ctx context.Context) error {
			if i := total * (kill + 1) / 6; !hasChange(ctx, i) {
				return fmt.Errorf("%s is not changed yet", name(i))
			}
			return nil
		}))
		if hasChange(b.ctx(), total-1) {
			t.Fatalf("the run was over before kill %d", kill+1)
		}
		if kill%2 == 0 {
			must(t, cmd.Process.Kill())
			_ = cmd.Wait() // it says that it was killed
			cmd = each(disturbed...)
			continue
		}
		leader := b.leader()
		must(t, leader.Kill())
		must(t, leader.Start())
	}
	succeeds(cmd)
	t.Logf("the last call printed:\n%s", &out)

	count := 0
	for account, err := range b.client.ListAccounts(b.ctx(), client.Filter{Match: &ballastv1.AccountFilter{Prefix: "customer-"}}) {
		must(t, err)
		count++
		if account.GetPosted() != granted+credited {
			t.Fatalf("%s has %d, want %d", account.GetId(), account.GetPosted(), granted+credited)
		}
	}
	if count != total {
		t.Errorf("%d accounts were checked, want %d", count, total)
	}
	b.checkEqual()
}

// callersP99 returns the 99th percentile of the time that four callers wait for a credit, while
// during runs. Each caller pauses for 2 ms between its calls.
func (b *bank) callersP99(during func()) time.Duration {
	ctx, stop := context.WithCancel(b.ctx())
	waits := make([][]time.Duration, 4)
	var callers sync.WaitGroup
	for i := range waits {
		callers.Go(func() {
			for ctx.Err() == nil {
				began := time.Now()
				if _, err := b.client.Credit(ctx, fmt.Sprintf("account-%d", i), 1); err != nil && ctx.Err() == nil {
					b.t.Errorf("a caller failed: %v", err)
				}
				waits[i] = append(waits[i], time.Since(began))
				<-time.After(2 * time.Millisecond)
			}
		})
	}
	func() {
		defer callers.Wait()
		defer stop()
		during()
	}()
	all := slices.Sorted(slices.Values(slices.Concat(waits...)))
	return all[len(all)*99/100].Round(10 * time.Microsecond)
}
