package archive_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// A renewal is no revocation, unless it has cut the old secret short.
func TestDroppedRenewalsOfTokens(t *testing.T) {
	b, target := alone(t), t.TempDir()
	ends := time.Now().Add(24 * time.Hour)
	oldEnds := map[string]time.Time{"routine": {}, "shortened": ends.Add(-time.Hour), "leaked": time.Now()}
	for name := range oldEnds {
		_, _, err := b.client.Operator().CreateToken(b.ctx, client.TokenTerms{Name: name, Role: "writer", Expires: ends})
		must(t, err)
	}
	shared := b.credit(accounts)
	b.run(0, archiveLine("run", target))
	b.submit(client.NewCredit(account(0), 1))
	for name, old := range oldEnds {
		_, _, err := b.client.Operator().RenewToken(b.ctx, client.TokenRenewal{Name: name, Expires: ends, OldExpires: old})
		must(t, err)
	}
	must(t, b.client.Operator().SetDailyLimit(b.ctx, "usd", new(int64(5000))))
	b.submit(client.NewCredit(account(0), 1))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	b.run(0, droppedLine("apply", target, "--all"), "had revoked: leaked, shortened.", "make them again: leaked, shortened.",
		"ballast token renew routine", "ballast ledger staff-limit usd --daily 50.00")
	tokens, err := b.client.Operator().Tokens(b.ctx)
	if err != nil || len(tokens) != 1 || tokens[0].GetName() != "routine" {
		t.Errorf("the tokens are %v, %v", tokens, err)
	}
}

// The archive has entries after the restored moment, but stops before a revocation. So nothing
// shows that the token has leaked.
func TestASourceWithoutLaterRevocationsAdvisesNewSecrets(t *testing.T) {
	b, target, backup := alone(t), t.TempDir(), filepath.Join(t.TempDir(), "backup")
	_, _, err := b.client.Operator().CreateToken(b.ctx, client.TokenTerms{Name: "leaked", Role: "writer", Expires: time.Now().Add(time.Hour)})
	must(t, err)
	shared := b.credit(accounts)
	b.run(0, archiveLine("run", target))
	b.run(0, []string{"ballast", "--timeout", "2m", "backup", backup})
	b.submit(client.NewCredit(account(0), 1))
	b.run(0, archiveLine("run", target))
	must(t, b.client.Operator().RevokeToken(b.ctx, "leaked"))
	if said, _ := b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared)); strings.Contains(said, "token confirm") {
		t.Errorf("the restore says: %s", said)
	}
	for _, source := range []string{backup, target} {
		_, said := b.dropped(0, "apply", source, "--all")
		advises := strings.Contains(said, "token renew leaked --overlap 0") && strings.Contains(said, "limits for staff")
		if !advises || strings.Contains(said, "confirm") || strings.Contains(said, "valid") {
			t.Errorf("%s: %s", source, said)
		}
	}
	b.run(0, []string{"ballast", "token", "renew", "leaked", "--overlap", "0"})
	tokens, err := b.client.Operator().Tokens(b.ctx)
	if err != nil || len(tokens) != 1 || tokens[0].GetUnconfirmed() || len(tokens[0].GetSecrets()) != 1 {
		t.Errorf("the tokens are %v, %v", tokens, err)
	}
}

// Tokens are dated by the time of day, and entries by the test clock.
func TestARevocationIsFoundWithATestClock(t *testing.T) {
	t.Parallel()
	b, target := openBank(t, testcluster.Options{Members: 1, Clock: time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)}), t.TempDir()
	_, _, err := b.client.Operator().CreateToken(b.ctx, client.TokenTerms{Name: "leaked", Role: "writer", Expires: time.Now().Add(time.Hour)})
	must(t, err)
	shared := b.credit(accounts)
	b.run(0, archiveLine("run", target))
	b.submit(client.NewCredit(account(0), 1))
	must(t, b.client.Operator().RevokeToken(b.ctx, "leaked"))
	b.submit(client.NewCredit(account(0), 1))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	b.run(0, droppedLine("apply", target, "--all"), "had revoked: leaked.")
}
