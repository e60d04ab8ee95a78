package archivecmd

import (
	"context"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
)

const (
	droppedPage = "docs/operating/dropped.md"
	sourceHelp  = " Each SOURCE has the old history: an archive, a stopped member's old data directory, or a backup. " +
		"With -, the backup comes from standard input. --postgres adds a sink's tables (" + droppedPage + ")."
)

// ProcessorFlags adds the flags that name a top-up worker's handlers. open returns nil if they were
// not given.
type ProcessorFlags func(flags *pflag.FlagSet, help string) (open func(hclog.Logger) (_ topup.Processor, done func(), _ error))

// NewDroppedCommand returns "ballast dropped" with its verbs.
func NewDroppedCommand(a *cli.App, processor ProcessorFlags) *cobra.Command {
	return cli.Noun("dropped", "List and replay what a restore has dropped",
		newDroppedListCommand(a), newDroppedNumbersCommand(a), newDroppedApplyCommand(a, processor))
}

// droppedFlags are the flags of all commands that read an old history.
type droppedFlags struct {
	source   sources
	leaveOut []string
	checked  uint64
	// whole means that the old cluster has written nothing after the sources' end.
	whole bool
}

func (f *droppedFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.leaveOut, "leave-out", nil, "`pattern` of operations to skip, such as id=job-*; can be repeated")
	f.source.register(flags)
	flags.Uint64Var(&f.checked, "checked", 0, "you have checked the cluster's reversals and chargebacks up to this `entry`")
	cli.MarkRare(flags, droppedPage, "checked")
}

// find compares the cluster with the sources. Close f.source afterwards, even if find fails.
func (f *droppedFlags) find(ctx context.Context, a *cli.App, c *client.Client, names []string) (*dropped.Loss, error) {
	var patterns []dropped.Pattern
	for _, text := range f.leaveOut {
		pattern, err := dropped.ParsePattern(text)
		if err != nil {
			return nil, cli.Usagef("--leave-out %v", err)
		}
		patterns = append(patterns, pattern)
	}
	if _, err := c.CommittedIndex(ctx); err != nil { // it waits for members that have just started
		return nil, err
	}
	if err := f.source.open(ctx, a, c, names); err != nil {
		return nil, err
	}
	loss, err := dropped.Find(ctx, c, f.source.all(), patterns)
	if err != nil {
		return nil, cli.CodeError{Code: cli.ExitFailed, Err: err}
	}
	return loss, nil
}

func newDroppedListCommand(a *cli.App) *cobra.Command {
	var f droppedFlags
	var sums, expired bool
	cmd := &cobra.Command{
		Use:     "list SOURCE...",
		Short:   "List the dropped entries of each account",
		Long:    "List the entries that an old history has and this cluster lacks. It changes nothing." + sourceHelp,
		Example: "  ballast dropped list s3://backups/bank --leave-out 'id=job-*'",
		Args:    cli.Args("SOURCE..."),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		defer f.source.close()
		loss, err := f.find(ctx, a, c, args)
		if err != nil {
			return err
		}
		misdirected := loss.Misdirected(f.checked)
		switch {
		case expired:
			noteDamage(a, loss)
			return writeLapses(a, loss.Lapses())
		case sums:
			err = writeDroppedSums(a, loss.Items)
		default:
			err = writeDropped(a, slices.Concat(loss.Items, loss.Leftovers, misdirected))
		}
		if err != nil {
			return err
		}
		_, err = f.summarize(ctx, a, loss, misdirected)
		noteWorkers(a, loss)
		return err
	})
	f.register(cmd)
	cmd.Flags().BoolVar(&sums, "sums", false, "one row for each account")
	cmd.Flags().BoolVar(&expired, "expired", false, "list the grants that have expired since its end instead")
	cmd.MarkFlagsMutuallyExclusive("sums", "expired")
	return cmd
}

// applyFlags are the flags of the commands that apply an old history.
type applyFlags struct {
	droppedFlags
	all           bool
	lookups       lookupFlags
	openProcessor func(hclog.Logger) (topup.Processor, func(), error)
}

func (f *applyFlags) register(cmd *cobra.Command, processorFlags ProcessorFlags) {
	f.droppedFlags.register(cmd)
	cmd.Flags().BoolVar(&f.all, "all", false, "leave nothing out")
	f.openProcessor = processorFlags(cmd.Flags(), "look charges up at the top-up worker's `URL`")
	f.lookups.register(cmd.Flags())
	cli.MarkRare(cmd.Flags(), droppedPage, "secret-file", "authorization-file", "allow-http", "lookup-rate", "lookup-patience")
}

// processor returns nil if there is none. Call done after its last use.
func (f *applyFlags) processor(a *cli.App) (_ topup.Processor, done func(), _ error) {
	if err := f.lookups.check(); err != nil {
		return nil, nil, err
	}
	return f.openProcessor(hclog.New(&hclog.LoggerOptions{Name: "lookup", Output: a.Err}))
}

// checkFatal returns an error if applying a loss might crash the members.
func (f *applyFlags) checkFatal(ctx context.Context, c *client.Client, loss *dropped.Loss) error {
	if loss.Old.Damage.Doubt == nil || f.source.sendFatal {
		return nil
	}
	if err := refuseDoubtful(loss, cli.LookAround(ctx, c)); err != nil {
		return cli.CodeError{Code: cli.ExitFailed, Err: err}
	}
	return nil
}

const (
	chooseAdvice = "Give either --leave-out with the operations to skip, such as --leave-out 'id=job-*', or --all to replay everything."
	repeatAdvice = "It stopped before the end. Run the same command again: nothing takes effect twice."
)

func newDroppedApplyCommand(a *cli.App, processorFlags ProcessorFlags) *cobra.Command {
	var f applyFlags
	cmd := &cobra.Command{
		Use:   "apply SOURCE...",
		Short: "Replay the operations that a restore dropped",
		Long: "Send the dropped operations again with their own ids, and credit each card payment once. Run it before callers and " +
			"workers come back. It lists what you must check by hand, and is safe to repeat. It is one step of " +
			"ballast cluster finish-restore." + sourceHelp,
		Example: "  ballast dropped apply s3://backups/bank --leave-out 'id=job-*' \\\n    --processor https://shop.example/pay",
		Args:    cli.Args("SOURCE..."),
	}
	f.register(cmd, processorFlags)
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		if f.all == (len(f.leaveOut) > 0) {
			return cli.Usagef(chooseAdvice)
		}
		processor, done, err := f.processor(a)
		if err != nil {
			return err
		}
		defer done()
		defer f.source.close()
		loss, err := f.find(ctx, a, c, args)
		if err != nil {
			return err
		}
		if err := f.checkFatal(ctx, c, loss); err != nil {
			return err
		}
		if err := f.lookups.apply(ctx, a, c, loss, processor); err != nil {
			a.Note(repeatAdvice)
			return cli.CodeError{Code: cli.ExitFailed, Err: err}
		}
		off, isDone, err := f.reportApplied(ctx, a, c, loss, processor != nil)
		if err != nil {
			return err
		}
		noteTokensOff(a, off, loss, f.source.showsRevocations(loss))
		noteWorkers(a, loss)
		if !isDone {
			return cli.CodeError{Code: cli.ExitFailed}
		}
		return nil
	})
	return cmd
}

// reportApplied lists what is left for a person, and revokes the tokens that the old history had
// revoked. It returns the tokens that are off, and whether no entry needs a person.
func (f *droppedFlags) reportApplied(
	ctx context.Context, a *cli.App, c *client.Client, loss *dropped.Loss, lookedUp bool,
) (off []string, isDone bool, _ error) {
	misdirected := loss.Misdirected(f.checked)
	var open []*dropped.Item
	for _, item := range slices.Concat(loss.Items, loss.Leftovers, misdirected) {
		if item.Status.NeedsOperator() {
			open = append(open, item)
		}
	}
	if err := writeOpen(a, open); err != nil {
		return nil, false, err
	}
	tokens, err := f.summarize(ctx, a, loss, misdirected)
	if err != nil {
		return nil, false, err
	}
	for _, name := range tokens.Revoked {
		if err := c.Operator().RevokeToken(ctx, name); err != nil {
			return nil, false, cli.OperatorError(err)
		}
	}
	if !f.whole {
		a.Note("If the old cluster ran after %s, callers must send what came later again. Then check who has paid twice: %s",
			timetext.Format(loss.Old.Time), f.source.listExpired())
	}
	noteLookups(a, loss, lookedUp)
	return tokens.Off, len(open) == 0 && !loss.Incomplete(), nil
}

// summarize counts the items and says how the tokens and the limits for staff differ.
func (f *droppedFlags) summarize(ctx context.Context, a *cli.App, loss *dropped.Loss, misdirected []*dropped.Item) (dropped.Tokens, error) {
	tokens, err := loss.Tokens(ctx)
	if err != nil {
		return tokens, cli.OperatorError(err)
	}
	noteLoss(a, loss, len(tokens.Revoked))
	noteDamage(a, loss)
	noteStandby(a, loss)
	noteConflicts(a, loss.Items)
	noteLapses(a, loss.Lapses(), f.source.listExpired())
	if n := len(misdirected); n > 0 {
		a.Note("CHECK %s by a number that both histories have. Once you have repaired the wrong ones, add --checked %d.",
			render.Count(n, "reversal or chargeback", "reversals or chargebacks"), misdirected[n-1].NewSequence)
	}
	noteTokens(a, tokens)
	return tokens, noteStaffLimits(ctx, a, loss, f.source.showsRevocations(loss))
}
