package archivecmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// finisher is one run of ballast cluster finish-restore. Each of its steps finds out from the
// cluster and the tables what is left to do, so it keeps no record of its own.
type finisher struct {
	applyFlags
	plan                        string
	yes, dryRun                 bool
	raise, takeTables           bool
	noLookups, noTables         bool
	noSource                    bool
	confirmTokens, allowWorkers bool

	a     *cli.App
	c     *client.Client
	cards topup.Processor
	loss  *dropped.Loss
	// stuck means that tables of this cluster stay ahead of it, so their sink cannot go on.
	stuck bool
	// willRewind means that a step rewinds tables.
	willRewind bool
}

// step is one change that the command announces and then makes.
type step struct {
	text string
	do   func(context.Context) error
}

// NewFinishRestoreCommand returns "ballast cluster finish-restore".
func NewFinishRestoreCommand(a *cli.App, processorFlags ProcessorFlags) *cobra.Command {
	f := &finisher{a: a}
	cmd := &cobra.Command{
		Use:   "finish-restore [SOURCE...] [--plan DIR]",
		Short: "Bring a restored cluster back into service",
		Long: "After a restore or a recovery, apply what any source still has, look card payments up, and rewind the sinks' tables. " +
			"Top-ups and events wait until that is done. It shows its steps, asks, and is safe to repeat. " +
			"A plan supplies its archive, tables, processor and credentials." + sourceHelp,
		Example: "  ballast cluster finish-restore --plan plan\n" +
			"  ballast cluster finish-restore s3://backups/bank --postgres dbname=billing \\\n    --processor https://shop.example/pay",
		Args: cli.Args("[SOURCE...]"),
	}
	flags := cmd.Flags()
	flags.Var(cli.NotEmpty(&f.plan), "plan", "`directory` of the cluster's plan")
	f.register(cmd, processorFlags)
	flags.BoolVar(&f.yes, "yes", false, "do not ask; tokens and workers then need their own flags")
	flags.BoolVar(&f.dryRun, "dry-run", false, "only show the steps")
	flags.BoolVar(&f.confirmTokens, "confirm-tokens", false, "switch the tokens on: none was revoked after the sources' end")
	flags.BoolVar(&f.allowWorkers, "allow-workers", false, "allow top-ups and events although the id is new, or work is left")
	flags.BoolVar(&f.raise, "raise-version", false, "raise the cluster version as far as needed; this cannot be undone")
	flags.BoolVar(&f.whole, "whole", false, "the old cluster has written nothing after the sources' end")
	flags.BoolVar(&f.takeTables, "take-tables", false, "rewind tables although their cluster has another id, or ran on")
	flags.BoolVar(&f.noLookups, "no-lookups", false, "go on without a processor")
	flags.BoolVar(&f.noTables, "no-tables", false, "do not use the plan's tables")
	flags.BoolVar(&f.noSource, "no-source", false, "you have nothing of the old history: only let tokens and workers go on")
	cli.MarkRare(flags, droppedPage, "history", "identity", "confirm-tokens", "allow-workers", "raise-version", "whole", "take-tables",
		"no-lookups", "no-tables", "no-source")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if f.all && len(f.leaveOut) > 0 {
			return cli.Usagef(chooseAdvice)
		}
		if slices.Contains(args, "-") && !f.yes && !f.dryRun {
			return cli.Usagef("Standard input has the backup, so it cannot have your answers. Add --dry-run to see the steps, and then --yes.")
		}
		if f.noSource {
			if err := checkNoSource(flags, args); err != nil {
				return err
			}
		}
		a.In = bufio.NewReader(a.In) // all questions share what was read ahead
		if f.plan == "" {
			f.c, err = a.Connect()
		} else if f.c, err = f.followPlan(flags); err == nil {
			defer f.c.Close()
		}
		if err != nil {
			return err
		}
		if f.noSource {
			return f.runWithoutSource(cmd.Context())
		}
		return f.run(cmd.Context(), args)
	}
	return cmd
}

func (f *finisher) run(ctx context.Context, names []string) (err error) {
	var done func()
	if f.cards, done, err = f.processor(f.a); err != nil {
		return err
	}
	defer done()
	defer f.source.close()
	if f.loss, err = f.find(ctx, f.a, f.c, names); err != nil {
		return err
	}
	f.showSources()
	steps, err := f.steps(ctx)
	if err != nil {
		return err
	}
	for i, s := range steps {
		cli.Sayf(f.a.Err, 4, "%2d. %s", i+1, s.text)
	}
	question := f.warnOfRewind()
	if f.dryRun {
		return nil
	}
	if err := f.confirm(ctx, question); err != nil {
		return err
	}
	for i, s := range steps {
		f.a.Note("[%d/%d] %s", i+1, len(steps), s.text)
		if err := s.do(ctx); err != nil {
			f.a.Note(repeatAdvice)
			return cli.CodeError{Code: cli.ExitFailed, Err: err}
		}
	}
	return f.handOver(ctx)
}

func (f *finisher) confirm(ctx context.Context, question string) error {
	if !f.yes && !f.a.Confirm(ctx, question) {
		return cli.CodeError{Code: cli.ExitFailed, Err: errors.New("nothing was done. To go on without this question, add --yes")}
	}
	return nil
}

// steps returns the steps, or an error if the operator must say more first.
func (f *finisher) steps(ctx context.Context) ([]step, error) {
	if err := f.checkChoices(); err != nil {
		return nil, err
	}
	if err := f.checkFatal(ctx, f.c, f.loss); err != nil {
		return nil, err
	}
	rewinds, err := f.rewinds(ctx)
	if err != nil {
		return nil, err
	}
	steps, err := f.raises(ctx)
	if err != nil {
		return nil, err
	}
	apply := "apply " + render.Count(countOf(f.loss.Items, dropped.Missing), "operation", "operations") + " again"
	if n := countOf(f.loss.Items, dropped.LeftOut); n > 0 {
		apply += fmt.Sprintf(", and leave %d out", n)
	}
	if n := len(f.loss.Cards()); n > 0 && f.cards != nil {
		apply += "; look up the card payments of " + render.Count(n, "account", "accounts")
	}
	steps = append(steps, step{apply, func(ctx context.Context) error { return f.lookups.apply(ctx, f.a, f.c, f.loss, f.cards) }})
	if f.whole {
		steps = append(steps, step{"let numbers above the old history's end work without made_by", f.loss.EndGuard})
	}
	return append(steps, rewinds...), nil
}

// checkChoices refuses to go on if a default could move money wrongly.
func (f *finisher) checkChoices() error {
	switch loss := f.loss; {
	case !f.all && len(f.leaveOut) == 0 && countOf(loss.Items, dropped.Missing) > 0 && !f.keptAll():
		return cli.Usagef("Nothing was done. The restore may have stopped before a mistake, which this command would apply again. %s "+
			"ballast dropped list shows the operations.", chooseAdvice)
	case f.cards == nil && !f.noLookups && len(loss.Cards()) > 0:
		return cli.Usagef("Nothing was done. Cards may have been charged after the sources' end, and %s a top-up policy. Give --processor "+
			"with the URL of your top-up worker's handlers. If you have no such handlers, give --no-lookups, and search the processor yourself.",
			render.Count(len(loss.Cards()), "account has", "accounts have"))
	case f.whole && !loss.CanBeWhole():
		return cli.Usagef("Nothing was done. --whole needs an undamaged archive or data directory that has the last dropped entry.")
	}
	return nil
}

// keptAll reports whether the cluster is known to have been restored to the end of an archive.
func (f *finisher) keptAll() bool {
	for i, history := range f.source.histories {
		if found := f.loss.Histories[i]; history.isArchive() && history.until == "" && found.Later == 0 && found.Shared == f.loss.Shared {
			return !f.loss.StoppedEarly()
		}
	}
	return false
}

// raises returns the step that raises the cluster version, if one is needed or wanted. The raise to
// the floor has a question of its own, because it cannot be undone.
func (f *finisher) raises(ctx context.Context) ([]step, error) {
	version, err := cli.VersionInForce(ctx, f.c)
	if err != nil {
		return nil, err
	}
	wanted := uint32(feature.OldestServed)
	switch old := f.loss.Old.ClusterVersion; {
	case f.raise:
		wanted = max(wanted, old)
	case version < wanted:
		f.a.Note("warning: %s. A raise cannot be undone, so first read docs/runbooks/version-not-served.md.", feature.NotServed(version))
		if !f.dryRun && (f.yes || !f.a.Confirm(ctx, fmt.Sprintf("Raise the cluster version to %d?", wanted))) {
			return nil, cli.CodeError{Code: cli.ExitFailed, Err: errors.New("nothing was done. To raise the version, add --raise-version")}
		}
	case version < old:
		f.a.Note("The old history was raised to cluster version %d, and the cluster has %d. To raise it again, add --raise-version.",
			old, version)
	}
	if version >= wanted {
		return nil, nil
	}
	return []step{{fmt.Sprintf("raise the cluster version from %d to %d", version, wanted), func(ctx context.Context) error {
		return f.raiseTo(ctx, wanted)
	}}}, nil
}

// raiseTo keeps every debt limit. Above the floor it only repeats a raise of the old history, where
// the operator has chosen already. A limit that was removed there goes with its dropped entry.
func (f *finisher) raiseTo(ctx context.Context, version uint32) error {
	ledgers, err := f.c.Ledgers(ctx)
	if err != nil {
		return err
	}
	request := &ballastv1.RaiseClusterVersionRequest{Version: version}
	for _, l := range ledgers {
		request.KeepDebtLimits = append(request.KeepDebtLimits, l.GetName())
	}
	_, err = f.c.Operator().Raise(ctx, request)
	return cli.OperatorError(err)
}
