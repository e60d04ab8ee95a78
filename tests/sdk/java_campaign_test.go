package sdk

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/views/activity"
)

// TestJavaCampaign runs the recipe with TLS and a charger's token, and kills the leader while the
// messages are being debited.
func TestJavaCampaign(t *testing.T) {
	t.Parallel()
	const messages, price, funds = 50_000, 79, 500_0000
	folder := installJavaPage(t, "docs/recipes/campaign.md")
	s := openShop(t, testcluster.Options{TLS: true})
	_, err := s.operator.CreateLedger(t.Context(), "sms", "USD", 4)
	must(t, err)
	s.open(t, "acme", "sms", funds, 0)
	leader, urls := (&bank{cluster: s.cluster}).leader(t)
	program := exec.CommandContext(t.Context(), "java", slices.Concat(quickJava[1:], []string{"-cp", ".:lib/*", "Campaign"})...)
	var printed strings.Builder
	program.Dir, program.Stdout, program.Stderr = folder, &printed, t.Output()
	program.Env = slices.Concat(program.Environ(), s.env, []string{"BALLAST_URL=" + urls})
	must(t, program.Start())
	var debited int64
	must(t, until(t, "the campaign has begun", func(ctx context.Context) error {
		account, err := s.operator.Account(ctx, "acme")
		if debited = (funds - account.GetPosted()) / price; debited < 1000 {
			return errors.New("too few messages are debited")
		}
		return err
	}))
	must(t, leader.Kill())
	must(t, program.Wait())
	t.Logf("the leader was killed after %d debits: %s", debited, &printed)
	if debited > messages*9/10 {
		t.Error("the leader was killed too late")
	}
	printsWhatThePageShows(t, folder, printed.String())

	s.awaitBalance(t, "acme", "108.9500")
	booked := map[string]int64{}
	for e, err := range s.operator.Statement(t.Context(), "acme", 0, client.WithPageSize(1000)) {
		must(t, err)
		booked[e.GetOperationId()] += e.GetAmount()
	}
	for n := 1; n <= messages; n++ {
		id := fmt.Sprint("acme-spring-", n)
		if booked[id] != price || (booked[id+"/refund"] == price) != (n%100 == 0) {
			t.Fatalf("%s was charged %d, and refunded %d", id, booked[id], booked[id+"/refund"])
		}
	}
	account, err := s.operator.Account(t.Context(), "acme")
	must(t, err)
	page, err := activity.Read(t.Context(), s.operator, account, activity.Range{Limit: 600})
	must(t, err)
	if slices.ContainsFunc(page.Events, func(e *activity.Event) bool { return e.TwiceOf != 0 }) {
		t.Error("a message is marked as a likely duplicate")
	}
}
