package archive_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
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
	b.submit(client.NewCredit(account(0), 1))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	b.run(0, droppedLine("apply", target, "--all"), "had revoked: leaked, shortened.", "make them again: leaked, shortened.",
		"ballast token confirm routine", "ballast token renew routine")
	tokens, err := b.client.Operator().Tokens(b.ctx)
	if err != nil || len(tokens) != 1 || tokens[0].GetName() != "routine" {
		t.Errorf("the tokens are %v, %v", tokens, err)
	}
}
