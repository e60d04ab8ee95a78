package peers

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// inRun calls test within a benchmark's run. It skips if a server is not installed.
func inRun(t *testing.T, test func(context.Context, *driver.Run, []string) error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil { // for servers that run as somebody else
		t.Fatal(err)
	}
	cmd := driver.Command(&cobra.Command{Use: "test", SilenceUsage: true}, 1, test)
	cmd.SetArgs([]string{"--smoke", "--dir", dir, "--out", dir})
	cmd.SetErr(t.Output())
	err := cmd.ExecuteContext(t.Context())
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestRedisKeepsItsPromise(t *testing.T) {
	inRun(t, func(ctx context.Context, r *driver.Run, _ []string) error {
		p, err := StartRedisWithTLS(ctx, r, driver.Accounts{Count: 10})
		if err == nil {
			keepsPromise(t, p.processes, p.Verify, driver.TargetFunc(p.SubmitScript), p)
		}
		return err
	})
}

func TestPostgresKeepsItsPromise(t *testing.T) {
	inRun(t, func(ctx context.Context, r *driver.Run, _ []string) error {
		p, err := StartPostgres(ctx, r, 10)
		if err == nil {
			keepsPromise(t, p.processes, p.Verify, p)
		}
		return err
	})
}

// keepsPromise checks that the targets work, that the first has a floor, and that none acknowledges
// a write once both replicas are gone.
func keepsPromise(t *testing.T, p *processes, verify func(context.Context) error, targets ...workload.Target) {
	t.Helper()
	if err := verify(t.Context()); err != nil {
		t.Error(err)
	}
	for _, target := range targets {
		exercise(t, target)
	}
	tooMuch := client.NewDebit(workload.AccountID(3), -lowest+1)
	if refused, err := targets[0].Submit(t.Context(), []*ballastv1.Operation{tooMuch}); err != nil || refused != 1 {
		t.Errorf("a debit below the floor: %d refused, %v", refused, err)
	}
	for i := 1; i < members; i++ {
		p.running[i].Stop(time.Minute)
	}
	if verify(t.Context()) == nil {
		t.Error("two of three are gone, and the promise is said to hold")
	}
	for _, target := range targets {
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		if _, err := target.Submit(ctx, []*ballastv1.Operation{client.NewCredit(workload.AccountID(1), 1)}); err == nil {
			t.Errorf("%T acknowledges what nobody else has", target)
		}
		cancel()
	}
}

func exercise(t *testing.T, target workload.Target) {
	t.Helper()
	a, b := workload.AccountID(1), workload.AccountID(2)
	for _, call := range [][]*ballastv1.Operation{
		{client.NewCredit(a, 5)},
		{client.NewDebit(a, 5)},
		{client.NewTransfer(a, b, 5)},
		{client.NewTransfer(b, a, 5), client.NewTransfer(a, b, 5), client.NewCredit(a, 1), client.NewDebit(b, 1)},
	} {
		if refused, err := target.Submit(t.Context(), call); err != nil || refused > 0 {
			t.Errorf("%T: %v: %d refused, %v", target, call, refused, err)
		}
	}
	reader, ok := target.(workload.Reader)
	if !ok {
		return
	}
	for _, stale := range []bool{false, true} {
		if err := reader.Read(t.Context(), []string{a}, stale); err != nil {
			t.Errorf("%T: read, stale %v: %v", target, stale, err)
		}
	}
}
