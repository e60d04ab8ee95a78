package archivecmd

import (
	"context"
	"os"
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
	sourceHelp  = " SOURCE has the old history: an archive, a stopped member's old data directory, or a backup. " +
		"With -, the backup comes from standard input (" + droppedPage + ")."
)

// ProcessorFlags adds the flags that name a top-up worker's handlers. open returns nil if they were
// not given.
type ProcessorFlags func(flags *pflag.FlagSet, help string) (open func(hclog.Logger) (_ topup.Processor, done func(), _ error))

// NewDroppedCommand returns "ballast dropped" with its verbs.
func NewDroppedCommand(a *cli.App, processor ProcessorFlags) *cobra.Command {
	return cli.Noun("dropped", "List and replay what a restore has dropped",
		newDroppedListCommand(a), newDroppedNumbersCommand(a), newDroppedApplyCommand(a, processor))
}

// droppedFlags are the flags of both verbs.
type droppedFlags struct {
	source   oldSource
	leaveOut []string
	checked  uint64
}

func (f *droppedFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&f.leaveOut, "leave-out", nil, "`pattern` of operations to skip, such as id=job-*; can be repeated")
	flags.StringArrayVar(&f.source.identities, "identity", nil, "`file` with age secret keys; can be repeated")
	flags.StringVar(&f.source.history, "history", "", "`name` from ballast archive list (default: the restored one)")
	flags.StringVar(&f.source.until, "until", "", "read an archive only up to this `time`")
	flags.Uint64Var(&f.checked, "checked", 0, "you have checked the cluster's reversals and chargebacks up to this `entry`")
	flags.BoolVar(&f.source.sendFatal, "send-fatal", false, "all members are repaired, so include an operation that has crashed a member")
	cli.MarkRare(flags, droppedPage, "until", "checked", "send-fatal")
}

func (f *droppedFlags) find(ctx context.Context, a *cli.App, c *client.Client, source string) (*dropped.Loss, error) {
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
	if source == "-" {
		var err error
		if source, err = saveInput(a.In); err != nil {
			return nil, cli.CodeError{Code: cli.ExitFailed, Err: err}
		}
		defer func() { _ = os.Remove(source) }() // a temporary copy
	}
	if err := f.source.open(ctx, a, c, source); err != nil {
		return nil, err
	}
	f.source.warnOfArchiveFlags(a)
	if f.source.isBackup {
		a.Note("warning: a backup cannot show later entries or revocations. If possible, name the archive or an old data directory.")
	}
	loss, err := dropped.Find(ctx, c, &f.source, patterns)
	if err != nil {
		return nil, cli.CodeError{Code: cli.ExitFailed, Err: err}
	}
	return loss, nil
}

func newDroppedListCommand(a *cli.App) *cobra.Command {
	var f droppedFlags
	var sums, expired bool
	cmd := &cobra.Command{
		Use:     "list SOURCE",
		Short:   "List the dropped entries of each account",
		Long:    "List the entries that an old history has and this cluster lacks. It changes nothing." + sourceHelp,
		Example: "  ballast dropped list s3://backups/bank --leave-out 'id=job-*'",
		Args:    cli.Args("SOURCE"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		loss, err := f.find(ctx, a, c, args[0])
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
			err = writeDropped(a, slices.Concat(loss.Items, misdirected))
		}
		if err != nil {
			return err
		}
		return f.summarize(ctx, a, c, loss, misdirected, false)
	})
	f.register(cmd)
	cmd.Flags().BoolVar(&sums, "sums", false, "one row for each account")
	cmd.Flags().BoolVar(&expired, "expired", false, "list the grants that have expired since its end instead")
	cmd.MarkFlagsMutuallyExclusive("sums", "expired")
	return cmd
}

func newDroppedApplyCommand(a *cli.App, processorFlags ProcessorFlags) *cobra.Command {
	var f droppedFlags
	var all bool
	var lookups lookupFlags
	cmd := &cobra.Command{
		Use:   "apply SOURCE",
		Short: "Replay the operations that a restore dropped",
		Long: "Send the dropped operations again with their own ids, and credit each card payment once. Run it before callers and " +
			"workers come back. It lists what you must check by hand, and is safe to repeat." + sourceHelp,
		Example: "  ballast dropped apply s3://backups/bank --leave-out 'id=job-*' \\\n    --processor https://shop.example/pay",
		Args:    cli.Args("SOURCE"),
	}
	f.register(cmd)
	cmd.Flags().BoolVar(&all, "all", false, "leave nothing out")
	openProcessor := processorFlags(cmd.Flags(), "look charges up at the top-up worker's `URL`")
	lookups.register(cmd.Flags())
	cli.MarkRare(cmd.Flags(), droppedPage, "secret-file", "authorization-file", "allow-http", "lookup-rate", "lookup-patience")
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		if all == (len(f.leaveOut) > 0) {
			return cli.Usagef("Give either --leave-out with the operations to skip, such as --leave-out 'id=job-*', or --all to " +
				"replay everything.")
		}
		if err := lookups.check(); err != nil {
			return err
		}
		processor, done, err := openProcessor(hclog.New(&hclog.LoggerOptions{Name: "lookup", Output: a.Err}))
		if err != nil {
			return err
		}
		defer done()
		loss, err := f.find(ctx, a, c, args[0])
		if err != nil {
			return err
		}
		if loss.Old.Damage.Doubt != nil && !f.source.sendFatal {
			if err := refuseDoubtful(loss, cli.LookAround(ctx, c)); err != nil {
				return cli.CodeError{Code: cli.ExitFailed, Err: err}
			}
		}
		if err := lookups.apply(ctx, a, c, loss, processor); err != nil {
			a.Note("It stopped before the end. Run the same command again: nothing takes effect twice.")
			return cli.CodeError{Code: cli.ExitFailed, Err: err}
		}
		return f.reportApplied(ctx, a, c, loss, processor != nil)
	})
	return cmd
}

func (f *droppedFlags) reportApplied(ctx context.Context, a *cli.App, c *client.Client, loss *dropped.Loss, lookedUp bool) error {
	misdirected := loss.Misdirected(f.checked)
	var open []*dropped.Item
	for _, item := range slices.Concat(loss.Items, misdirected) {
		if item.Status.NeedsOperator() {
			open = append(open, item)
		}
	}
	if err := writeOpen(a, open); err != nil {
		return err
	}
	if err := f.summarize(ctx, a, c, loss, misdirected, true); err != nil {
		return err
	}
	a.Note("If the old cluster ran after %s, callers must send what came later again. Then check ballast dropped list SOURCE --expired.",
		timetext.Format(loss.Old.Time))
	switch {
	case len(loss.Old.Cards) == 0:
	case lookedUp && !loss.LookedUp:
	case lookedUp:
		a.Note("The next top-ups of each policy were looked up. If a policy was set or changed after that time, its top-ups cannot be " +
			"found this way.")
	default:
		a.Note("Cards may have been charged after that time too: add --processor to look those top-ups up.")
	}
	if len(open) > 0 || loss.Incomplete() {
		return cli.CodeError{Code: cli.ExitFailed}
	}
	return nil
}

// summarize counts the items and says how the tokens and the limits for staff differ. It may revoke
// the tokens that the old history had revoked.
func (f *droppedFlags) summarize(
	ctx context.Context, a *cli.App, c *client.Client, loss *dropped.Loss, misdirected []*dropped.Item, revoke bool,
) error {
	tokens, err := loss.Tokens(ctx)
	if err != nil {
		return cli.OperatorError(err)
	}
	noteLoss(a, loss, len(tokens.Revoked))
	noteDamage(a, loss)
	noteLapses(a, loss.Lapses())
	if loss.Precautions.GetWorkersWait() {
		a.Note("Top-ups and webhooks wait. If this cluster replaces production, end with: ballast token confirm --allow-workers")
	}
	if n := len(misdirected); n > 0 {
		a.Note("CHECK %s by a number that both histories have. Once you have repaired the wrong ones, add --checked %d.",
			render.Count(n, "reversal or chargeback", "reversals or chargebacks"), misdirected[n-1].NewSequence)
	}
	noteTokens(a, tokens)
	if revoke {
		for _, name := range tokens.Revoked {
			if err := c.Operator().RevokeToken(ctx, name); err != nil {
				return cli.OperatorError(err)
			}
		}
		noteTokensOff(a, tokens.Off, loss, f.source.showsRevocations(loss))
	}
	return noteStaffLimits(ctx, a, loss, f.source.showsRevocations(loss))
}
