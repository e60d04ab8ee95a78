package archivecmd

import (
	"context"
	"strings"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has the end of finish-restore, which lets tokens and workers go on.

// handOver reports, asks for the decisions about tokens and workers, and says what comes next.
func (f *finisher) handOver(ctx context.Context) error {
	a, loss := f.a, f.loss
	off, isDone, err := f.reportApplied(ctx, a, f.c, loss, f.cards != nil)
	if err != nil {
		return err
	}
	if err := f.decideTokens(ctx, off); err != nil {
		return err
	}
	if f.cards != nil && !loss.LookedUp {
		a.Note("The restore is unfinished, because some card payments could not be looked up. Run the same command again. " +
			"If you have searched the processor yourself, give --no-lookups instead of --processor.")
		return cli.CodeError{Code: cli.ExitFailed}
	}
	isDone = isDone && !f.stuck
	waits, err := f.decideWorkers(ctx, loss.Precautions, isDone)
	switch {
	case err != nil:
		return err
	case isDone:
		f.sayNext(waits, off)
		return nil
	case waits:
		a.Note("Some work is left for you, as listed above, so top-ups and events still wait. First do what needs no caller, and run the " +
			"same command again. If you have seen to everything, but rows stay listed, add --allow-workers. Only then start the callers.")
	case f.allowWorkers: // a row such as a gap stays listed forever
		a.Note("Some rows are still listed above, so the command exits with 1. Once you have seen to them, start the workers that you " +
			"have stopped, and then the callers.")
	default:
		a.Note("Some work is left for you, as listed above. First do what needs no caller, and run the same command again. " +
			"Only then start the callers.")
	}
	return cli.CodeError{Code: cli.ExitFailed}
}

// decideWorkers finishes the restore, and otherwise reports that workers still wait. The operator
// must agree if the cluster may be a copy, or if work is left.
func (f *finisher) decideWorkers(ctx context.Context, p *ballastv1.GetPrecautionsResponse, isDone bool) (waits bool, _ error) {
	switch {
	case !p.GetWorkersWait():
		return false, nil
	case f.allowWorkers, isDone && p.GetKeepsId():
	case !isDone, f.yes:
		return true, nil
	case !f.a.Confirm(ctx, "This cluster has a new id. Does it replace production, so that it may charge cards and send events?"):
		return true, nil
	}
	if err := f.c.Operator().AllowWorkers(ctx); err != nil {
		return true, cli.OperatorError(err)
	}
	f.a.Note("The restore is finished: top-ups and events are allowed.")
	return false, nil
}

// sayNext ends a run that has left no work. off has the tokens that were off before the run.
func (f *finisher) sayNext(workersWait bool, off []string) {
	if workersWait {
		f.a.Note("Top-ups and events still wait. If this cluster replaces production, end with: ballast token confirm --allow-workers")
	}
	if len(off) > 0 && !f.confirmTokens {
		f.a.Note("warning: these tokens are still off, so their callers are refused: %s. If none was revoked after the sources' end, "+
			"run the same command with --confirm-tokens. Otherwise replace their secrets, as shown above.", strings.Join(off, ", "))
	}
	f.a.Note("Next, start the workers that you have stopped, and then the callers.")
}

// decideTokens switches the tokens on if the operator says so. Only a person can know whether one
// was revoked in the time that no source has.
func (f *finisher) decideTokens(ctx context.Context, off []string) error {
	if len(off) == 0 {
		return nil
	}
	if !f.confirmTokens && !f.yes {
		known := "the restored moment"
		if f.loss.StateTime != 0 {
			known = timetext.Format(f.loss.StateTime)
		}
		f.a.Note("These tokens are off: %s. Their revocations are known only up to %s.", strings.Join(off, ", "), known)
		f.confirmTokens = f.a.Confirm(ctx, "Are you sure that none was revoked later, so that they may be switched on?")
	}
	if !f.confirmTokens {
		noteTokensOff(f.a, off, f.loss, f.source.showsRevocations(f.loss))
		return nil
	}
	for _, name := range off {
		if err := f.c.Operator().ConfirmToken(ctx, name); err != nil {
			return cli.OperatorError(err)
		}
	}
	f.a.Note("These tokens are on again: %s.", strings.Join(off, ", "))
	return nil
}

func checkNoSource(flags *pflag.FlagSet, sources []string) error {
	if len(sources) > 0 {
		return cli.Usagef("Give either a SOURCE or --no-source.")
	}
	return cli.Excludes(flags, "no-source", "postgres", "processor", "leave-out", "whole", "raise-version")
}

// runWithoutSource finishes a restore of whose old history nothing is left.
func (f *finisher) runWithoutSource(ctx context.Context) (err error) {
	if f.loss, err = dropped.Unknown(ctx, f.c); err != nil {
		return cli.OperatorError(err)
	}
	f.a.Note("warning: without a source, no entry comes back, no card payment is looked up, and no table is rewound. " +
		"To look payments up, take a backup of this cluster, and give that as SOURCE, with --processor.")
	if f.dryRun {
		return nil
	}
	if err := f.confirm(ctx, "Finish the restore without a source?"); err != nil {
		return err
	}
	tokens, err := f.loss.Tokens(ctx)
	if err != nil {
		return cli.OperatorError(err)
	}
	if err := f.decideTokens(ctx, tokens.Off); err != nil {
		return err
	}
	waits, err := f.decideWorkers(ctx, f.loss.Precautions, true)
	if err == nil {
		f.sayNext(waits, tokens.Off)
	}
	return err
}
