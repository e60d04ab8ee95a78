//go:build compat

package compat

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// TestRecordedIDs: what was done under an id before an upgrade from 0.1.0 is not done again after
// it, and what was refused can be tried again.
func TestRecordedIDs(t *testing.T) {
	v010.requireLive(t)
	old, current := v010.programs(t), newPrograms()
	u := upgrade{t: t, cluster: testcluster.Start(t, testcluster.Options{Members: 1, Program: old.ballastd()})}
	c, err := client.New(u.cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	u.client = c
	run := func(program string, args ...string) (string, error) {
		out, err := try(u.ctx(), "", []string{"BALLAST_ENDPOINTS=" + u.cluster.Endpoints()[0]}, program, args...)
		t.Logf("ballast %s\n%s%v", strings.Join(args, " "), out, err)
		return out, err
	}
	done := func(program string, args ...string) string {
		t.Helper()
		out, err := run(program, args...)
		must(t, err)
		return out
	}
	done(old.ballast(), "ledger", "create", "usd", "--asset", "USD", "--scale", "2")
	done(old.ballast(), "account", "create", "alice", "--ledger", "usd")
	done(old.ballast(), "credit", "alice", "100")
	const uuid = "9B2F5C0E-1C7A-4D53-8E21-0A6D3F4B7C88" // upper case was another id then
	ids := []string{"invoice-90", uuid}
	for _, id := range ids {
		done(old.ballast(), "debit", "alice", "5", "--id", id)
	}
	soon := time.Now().Add(50 * time.Second).UnixMilli()
	early := fmt.Sprintf("%08X-%04X-7ABC-8123-456789ABCDEF", soon>>16, soon&0xffff)
	done(old.ballast(), "debit", "alice", "5", "--id", early)
	refused := []string{"debit", "alice", "120", "--id", "invoice-91"}
	if _, err := run(old.ballast(), refused...); err == nil {
		t.Fatal("more than there is was debited")
	}

	one := u.cluster.Member(1)
	must(t, one.Stop(u.ctx()))
	one.SetProgram(current.ballastd())
	must(t, one.Start())
	u.raise()
	must(t, testcluster.Until(u.ctx(), "the leader has surveyed history", func(context.Context) error {
		log, err := os.ReadFile(one.LogPath())
		if err == nil && !strings.Contains(string(log), "the operation ids from before the upgrade are read") {
			return errors.New("its log does not say so")
		}
		return err
	}))

	for _, id := range append(ids, strings.ToLower(uuid), strings.ToLower(early)) {
		if out := done(current.ballast(), "debit", "alice", "5", "--id", id); !strings.Contains(out, "applied before") {
			t.Errorf("%s: %s", id, out)
		}
	}
	done(current.ballast(), "credit", "alice", "100")
	if _, err := run(current.ballast(), refused...); err == nil || !strings.Contains(err.Error(), "refused before") {
		t.Errorf("a refused id: %v", err)
	}
	done(current.ballast(), append(refused, "--retry-refused")...)
	if account, err := c.Account(u.ctx(), "alice"); err != nil || account.GetPosted() != 6500 {
		t.Errorf("alice has %v, want 65.00 (%v)", account, err)
	}
}
