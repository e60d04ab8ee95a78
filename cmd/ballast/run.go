package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/archivecmd"
	"github.com/ballastdb/ballast/cmd/ballast/internal/certscmd"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/clustercmd"
	"github.com/ballastdb/ballast/cmd/ballast/internal/devcmd"
	"github.com/ballastdb/ballast/cmd/ballast/internal/rediscmd"
	"github.com/ballastdb/ballast/cmd/ballast/internal/workercmd"
	"github.com/ballastdb/ballast/cmd/internal/manpages"
	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/views/doctor"
)

// The help lists the commands in the order in which newRoot adds them.
func init() { cobra.EnableCommandSorting = false }

// run executes one command line and returns its exit code.
func run(ctx context.Context, args []string, io cli.Streams) int {
	io = io.Guarded()
	a := &cli.App{Streams: io}
	defer a.Close()
	root := newRoot(a)
	if asksForCompletions(args) {
		addCompletions(a, root)
	}
	addCompletion(root)
	root.SetIn(io.In)
	root.SetOut(io.Out)
	root.SetErr(io.Err)
	began := time.Now()
	err := cmp.Or(checkNoSecret(root, args), checkValuesGiven(root, args))
	cmd := root
	if err == nil {
		root.SetArgs(correctMixUps(a, root, args))
		cmd, err = root.ExecuteContextC(ctx)
	}
	code := exitCode(err)
	switch {
	case err == nil || err.Error() == "":
	case code == cli.ExitUnavailable && cli.NeedsTLS(err):
		fmt.Fprintln(io.Err, "error:", doctor.CertificatesMissing)
	case errors.Is(err, client.ErrMemoryLow):
		fmt.Fprintln(io.Err, "error: memory low:", cli.InWords(err))
	case errors.Is(err, client.ErrReadTooLong):
		fmt.Fprintln(io.Err, "error:", cli.InWords(err))
		fmt.Fprintln(io.Err, "A longer --timeout gives the read more time, up to 1m.")
	case code == cli.ExitUnavailable && ctx.Err() == nil:
		fmt.Fprintln(io.Err, "error: unavailable:", cli.InWords(err))
		if advice := a.TimeoutAdvice(time.Since(began)); advice != "" {
			fmt.Fprintln(io.Err, advice)
		}
		fmt.Fprintln(io.Err, "Run ballast status to see which members answer and what to do. "+
			"Reads with --stale need only one member, unless you use a token.")
	default:
		fmt.Fprintln(io.Err, "error:", cli.Inert(cli.InWords(err)))
	}
	if missing, is := errors.AsType[missingError](err); is {
		missing.explain(a, cmd)
	}
	return code
}

// newRoot builds all commands, in the order in which the help lists them.
func newRoot(a *cli.App) *cobra.Command {
	root := &cobra.Command{
		Use:           "ballast",
		Short:         "Ballast keeps account balances correct on three or more machines.",
		SilenceUsage:  true,
		SilenceErrors: true,
		Version:       version.String(),
		Args:          cobra.ArbitraryArgs,
		RunE:          cli.ChooseVerb,
		PersistentPreRunE: func(cmd *cobra.Command, _ []string) error {
			return cmp.Or(a.CheckFlags(cmd.Flags()), checkMixUps(cmd))
		},
	}
	root.CompletionOptions.HiddenDefaultCmd = false
	root.SetFlagErrorFunc(flagError)
	root.SetHelpFunc(writeHelp)
	a.AddFlags(root.PersistentFlags())

	addGroup(
		root, "Money",
		newBalanceCommand(a), newCreditCommand(a).Command, newDebitCommand(a), newChargeCommand(a), newTransferCommand(a),
		cli.Noun("hold", "Set money aside for a later ballast charge", newHoldCreateCommand(a), newHoldCaptureCommand(a), newHoldVoidCommand(a),
			newHoldExtendCommand(a), newHoldGetCommand(a), newHoldListCommand(a)),
		newRefundCommand(a), newReverseCommand(a), newPayoutCommand(a), newChargebackCommand(a), newWriteOffCommand(a),
		newGrantCommand(a), newAllowanceCommand(a),
		cli.Noun("account", "Open, show and change accounts", newAccountCreateCommand(a), newAccountListCommand(a), newAccountGetCommand(a),
			newAccountActivityCommand(a), newAccountHistoryCommand(a), newAccountBudgetCommand(a), newAccountChildrenCommand(a),
			newAccountSpendersCommand(a),
			newAccountSetCommand(a).Command, newAccountCapCommand(a).Command, newAccountLowCommand(a).Command,
			newAccountSuspendCommand(a).Command, newAccountFreezeCommand(a).Command, newAccountUnfreezeCommand(a).Command,
			newAccountLabelCommand(a).Command, newAccountCloseCommand(a)),
		cli.Noun("ledger", "Create, list and change ledgers",
			newLedgerCreateCommand(a), newLedgerListCommand(a), newLedgerSetCommand(a), newLedgerStandbyCommand(a),
			clustercmd.NewDailyLimitCommand(a)),
		cli.Noun("topup", "Charge customers before their balance runs out", newTopUpPolicyCommand(a), newTopUpListCommand(a),
			newTopUpGetCommand(a),
			workercmd.NewTopUpWorkerCommand(a), newTopUpLeaseCommand(a), newTopUpSettleCommand(a)),
	)
	addGroup(
		root, "Books",
		newStatementCommand(a), newReportCommand(a), newUsageCommand(a), newFindCommand(a),
		cli.Noun("operation", "Look up the outcome of an operation", newOperationGetCommand(a)),
		newWatchCommand(a), newApplyCommand(a), newEachCommand(a), newImportCommand(a),
		cli.Noun("export", "Save all accounts or entries to a file", newExportAccountsCommand(a), newExportEntriesCommand(a)),
		newReconcileCommand(a), newShadowCommand(a), newCodeCommand(a),
		workercmd.NewSinkCommand(a),
	)
	addGroup(
		root, "Cluster",
		clustercmd.NewStatusCommand(a),
		clustercmd.NewConsoleCommand(a),
		clustercmd.NewClusterCommand(a, archivecmd.NewFinishRestoreCommand(a, workercmd.OptionalProcessor)),
		clustercmd.NewMembersCommand(a),
		clustercmd.NewLeaderCommand(a),
		clustercmd.NewSettingsCommand(a),
		clustercmd.NewSnapshotCommand(a),
		workercmd.NewWorkersCommand(a, newRoot),
		archivecmd.NewArchiveCommand(a),
		archivecmd.NewBackupCommand(a),
		archivecmd.NewHistoryCommand(a),
		archivecmd.NewDroppedCommand(a, workercmd.OptionalProcessor),
		certscmd.NewCertsCommand(a),
		clustercmd.NewTokenCommand(a),
		clustercmd.NewClockCommand(a),
		clustercmd.NewAuditCommand(a),
		rediscmd.NewRedisCommand(a),
		newPostgresCommand(a),
		clustercmd.NewDebugCommand(a),
		devcmd.NewDevCommand(a, workercmd.Commands(newRoot).RunWorkers),
		devcmd.NewBenchCommand(a),
	)
	root.AddCommand(cli.Hidden(newVersionCommand(a)), cli.Hidden(clustercmd.NewDoctorCommand(a)),
		manpages.Command(func(err error) error { return err }))
	root.AddCommand(shortcuts(a)...)
	addAliases(root)
	root.SetVersionTemplate("ballast {{.Version}}\n")
	return root
}

// addGroup adds commands that the help lists together.
func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, cmd := range commands {
		cmd.GroupID = title
		root.AddCommand(cmd)
	}
}
