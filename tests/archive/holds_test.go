package archive_test

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TestHoldsSurviveARestore: a hold is open in a backup, is captured afterwards, and its time is
// over before the restore. Its capture can be sent again, and is done once.
func TestHoldsSurviveARestore(t *testing.T) {
	slow.Test(t)
	b, target := alone(t), t.TempDir()
	b.run(1, []string{"ballast", "backup", "-", "--newest", "--timeout", "1h"}, "has no snapshot", "leave out --newest")
	b.submit(client.NewCredit(account(0), 100_000), client.NewHold(account(0), 1, client.HoldTerms{Timeout: 48 * time.Hour},
		client.ID("long")))
	file := filepath.Join(t.TempDir(), "bank.backup")
	// On a busy machine the holds may expire before they are saved. Then longer ones are tried.
	var job *ballastv1.HoldRecord
	for timeout := time.Second; job.GetState() != ballastv1.HoldState_HOLD_STATE_OPEN; timeout *= 2 {
		var holds []*ballastv1.Operation
		for i := range 1500 { // more than one command extends
			holds = append(holds, client.NewHold(account(0), 3, client.HoldTerms{Timeout: timeout}, client.ID(fmt.Sprint("job-", timeout, i))))
		}
		b.submit(holds...)
		b.run(0, []string{"ballast", "backup", file, "--force"})
		b.run(0, []string{"ballast", "archive", "run", target, "--once"})
		var err error
		job, err = b.client.GetHold(b.ctx, holds[len(holds)-1].GetId())
		must(t, err)
	}
	b.until("the holds have expired", func(context.Context) error {
		if left := time.Until(time.Unix(0, job.GetExpires())); left > 0 {
			return fmt.Errorf("they last for %v", left)
		}
		return nil
	})
	capture := func() *ballastv1.Operation {
		return client.NewCaptureAll(job.GetId(), client.ID("job-done"))
	}
	name := []string{"--name", b.cluster.Member(1).Name, "--cluster-id"}
	for _, source := range [][]string{{uuid.New().String(), file}, {b.cluster.ID.String(), target}} {
		b.destroy()
		if said, _ := b.restoreFirst(append(name, source...)...); !strings.Contains(said, "1500 open holds will last until") {
			t.Errorf("the restore says:\n%s", said)
		}
		b.submit(capture())
		b.submit(capture())
		got, err := b.client.Account(b.ctx, account(0))
		if err != nil || got.GetPosted() != 100_000-3 || got.GetHeld() != 1499*3+1 {
			t.Errorf("from %s the account is %v, %v", source[1], got, err)
		}
	}

	b.destroy()
	said, _ := b.restoreFirst(append(name, uuid.New().String(), file, "--hold-grace", "0")...)
	if !strings.Contains(said, "Enter their captures as debits") || !strings.Contains(said, fmt.Sprintf("hold %q of 0.03", job.GetId())) {
		t.Errorf("without a grace the restore says:\n%.1000s", said)
	}
	if _, err := b.client.CaptureAll(b.ctx, job.GetId()); err == nil {
		t.Error("without a grace the hold can be captured")
	}
}
