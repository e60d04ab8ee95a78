package archivecmd

import (
	"context"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/timetext"
)

// This file tells what a restore has done to tokens and to the limits for staff. Neither has
// entries.

// showsRevocations reports whether the sources can show the last revocations of the old cluster.
// An archive lacks at least the last seconds, when an operator may have revoked a thief's token.
func (s *sources) showsRevocations(loss *dropped.Loss) bool {
	i := slices.Index(loss.Histories, loss.State)
	return i >= 0 && !s.histories[i].isBackup && !s.histories[i].isArchive() && !loss.Old.Damage.EndUnknown && loss.StateTime == loss.Old.Time
}

func noteTokens(a *cli.App, tokens dropped.Tokens) {
	if len(tokens.Revoked) > 0 {
		a.Note("REVOCATION of tokens that the old history had revoked: %s.", strings.Join(tokens.Revoked, ", "))
	}
	if len(tokens.Lost) > 0 {
		a.Note("These tokens were made after the restored moment, so make them again: %s.", strings.Join(tokens.Lost, ", "))
	}
	for _, name := range tokens.Renewed {
		a.Note("This token's newest secret is lost, so give its callers a new secret: ballast token renew %s", cli.ShellWord(name))
	}
}

// noteTokensOff advises a confirmation only as far as the source shows revocations.
func noteTokensOff(a *cli.App, names []string, loss *dropped.Loss, showsRevocations bool) {
	if len(names) == 0 {
		return
	}
	if !showsRevocations {
		a.Note("These tokens are off, and this source cannot show whether they were revoked after its end. " +
			"Replace the secret of each token that you still need, and revoke the others:")
		for _, name := range names {
			a.Note("  ballast token renew %s --overlap 0", cli.ShellWord(name))
		}
		return
	}
	a.Note("These tokens are off, and were valid when this data directory ends, at %s. If other members ran on, replace the "+
		"secrets with ballast token renew NAME --overlap 0. Otherwise switch the tokens on:", timetext.Format(loss.Old.Time))
	for _, name := range names {
		a.Note("  ballast token confirm %s", cli.ShellWord(name))
	}
}

func noteStaffLimits(ctx context.Context, a *cli.App, loss *dropped.Loss, showsChanges bool) error {
	lost, err := loss.StaffLimits(ctx)
	if err != nil {
		return cli.OperatorError(err)
	}
	for _, limit := range lost {
		daily := "none"
		if limit.Amount != oldhistory.NoLimit {
			daily = amount.Format(limit.Amount, limit.Scale)
		}
		a.Note("The old history ends with another limit for staff. To set it again: ballast ledger staff-limit %s --daily %s",
			cli.ShellWord(limit.Ledger), daily)
	}
	if !showsChanges {
		a.Note("This source cannot show whether the limits for staff changed after its end. Check each: ballast ledger staff-limit LEDGER")
	}
	return nil
}

func noteWorkers(a *cli.App, loss *dropped.Loss) {
	if p := loss.Precautions; p.GetWorkersWait() {
		c := conditions.OfRestore(!p.GetKeepsId())
		a.Note("note: %s: %s.", c.What, c.Do)
	}
}
