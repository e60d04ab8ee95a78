package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const eachHelp = `Apply a command to every selected account. Write the command after --, without its ACCOUNT: allowance set,
grant create, credit, or account cap, set, low, freeze, unfreeze or label. With --run, it is grant revoke.

A preview comes first, and then a question. Each account gets the change once, so after any interruption, run the same command again.
An allowance that is off stays off, unless you give it --keep-off=false. The exit code is 1 if an account was refused.`

const (
	// maxRunID leaves room for the account in an operation's id.
	maxRunID = 128
	// defaultEachRate is a small part of what a cluster can do. 100,000 accounts take 20 s.
	defaultEachRate = 5000
)

// idInRun returns the id of a run's operation for an account. A run's id has no slash, so two runs
// never share an id.
func idInRun(run, account string) string { return "each/" + run + "/" + account }

// eachFlags are the flags before "--".
type eachFlags struct {
	which              selectionFlags
	id, undone, report string
	all, yes           bool
	rate               uint32
}

func newEachCommand(a *cli.App) *cobra.Command {
	var f eachFlags
	cmd := &cobra.Command{
		Use:   "each --label KEY=VALUE | --all --id RUN -- COMMAND",
		Short: "Apply a command to many accounts, once to each",
		Long:  eachHelp,
		Example: "  ballast each --label plan=free --id raise-2027 -- allowance set 8.00\n" +
			"  ballast each --all --id sorry-0430 -- grant create 5.00 --free --expires 30d\n" +
			"  ballast each --run sorry-0430 --id undo-0430 -- grant revoke",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: completeEach,
	}
	cmd.RunE = func(_ *cobra.Command, words []string) error {
		if cmd.ArgsLenAtDash() != 0 || len(words) == 0 {
			return cli.Usagef("write the command after --, as in: ballast each --label plan=free --id raise-2027 -- allowance set 8.00")
		}
		r := &eachRun{eachFlags: &f, a: a}
		if err := r.parseCommand(words); err != nil {
			return err
		}
		if !cmd.Flags().Changed("timeout") {
			a.Timeout = importTimeout
		}
		return a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
			r.c = c
			return r.run(ctx)
		})(cmd, nil)
	}
	flags := cmd.Flags()
	f.which.addFlags(cmd)
	markSelectionRare(cmd)
	flags.BoolVar(&f.all, "all", false, "select all accounts")
	flags.Var(cli.NotEmpty(&f.id), "id", "the `name` of this run, which you need to repeat it")
	flags.Var(once{cli.NotEmpty(&f.undone)}, "run", "select the grants that the run with this `name` made")
	flags.Bool("dry-run", false, "stop after the preview")
	flags.BoolVarP(&f.yes, "yes", "y", false, "do not ask")
	flags.Uint32Var(&f.rate, "rate", defaultEachRate, "change at most this many accounts a second")
	flags.Var(cli.NotEmpty(&f.report), "report", "write a row for each account to this CSV `file`")
	// Lists let the last value of these flags win, and released scripts may rely on that.
	for _, name := range []string{"ledger", "prefix", "below"} {
		flag := flags.Lookup(name)
		flag.Value = once{flag.Value}
	}
	return cmd
}

// commandsForEach returns a tree of the commands that ballast each takes. revoke builds the
// operation of grant revoke.
func commandsForEach(a *cli.App, revoke func(account string) *ballastv1.Operation) (*cobra.Command, map[*cobra.Command]*accountChange) {
	changes := map[*cobra.Command]*accountChange{}
	listed := func(all ...*accountChange) (commands []*cobra.Command) {
		for _, change := range all {
			changes[change.Command] = change
			commands = append(commands, change.Command)
		}
		return commands
	}
	revocation := newAccountChange(a, &cobra.Command{Use: "revoke", Args: cli.Args("ACCOUNT")})
	revocation.build = func(_ context.Context, _ *client.Client, t target) (*ballastv1.Operation, error) {
		return revoke(t.args[0]), nil
	}
	root := cli.Noun("ballast", "", append(listed(newCreditCommand(a)),
		cli.Noun("allowance", "", listed(newAllowanceSetCommand(a))...),
		cli.Noun("grant", "", listed(newGrantCreateCommand(a), revocation)...),
		cli.Noun("account", "", listed(newAccountCapCommand(a), newAccountSetCommand(a), newAccountLowCommand(a),
			newAccountFreezeCommand(a), newAccountUnfreezeCommand(a), newAccountLabelCommand(a))...))...)
	addAliases(root)
	return root, changes
}

func completeEach(_ *cobra.Command, words []string, _ string) (names []string, _ cobra.ShellCompDirective) {
	root, _ := commandsForEach(&cli.App{}, nil)
	if cmd, rest, err := root.Find(words); err == nil && len(rest) == 0 {
		for _, child := range cmd.Commands() {
			names = append(names, child.Name())
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// parseCommand reads the words after "--" with the command's own flags and checks.
func (r *eachRun) parseCommand(words []string) error {
	root, changes := commandsForEach(r.a, func(account string) *ballastv1.Operation {
		return client.NewRevokeGrant(idInRun(r.undone, account))
	})
	cmd, rest, _ := root.Find(words) // an unknown command is not in changes
	r.command = changes[cmd]
	if r.command == nil {
		return cli.Usagef("ballast each takes only these commands: allowance set, grant create, grant revoke, credit, and " +
			"account cap, set, low, freeze, unfreeze and label")
	}
	if err := checkValuesGiven(root, words); err != nil {
		return err
	}
	flags := cmd.Flags()
	if err := cmd.ParseFlags(rest); err != nil {
		return cli.Usagef("%v. The flags of ballast each itself go before --", flagError(cmd, err))
	}
	for _, name := range []string{"id", "dry-run"} {
		if flags.Changed(name) {
			return cli.Usagef("--%s belongs to ballast each: write it before --", name)
		}
	}
	for _, name := range []string{"attempt", "retry-refused", "issued-at", "if-version", "optimistic"} {
		if flags.Changed(name) {
			return cli.Usagef("--%s is for a single operation, so leave it out. A repeated run tries refused accounts again by itself", name)
		}
	}
	if isRevoke := cmd.Name() == "revoke"; isRevoke != (r.undone != "") {
		return cli.Usagef("--run and grant revoke need each other, as in: ballast each --run sorry-0430 --id undo-0430 -- grant revoke")
	}
	r.args = flags.Args()
	args := append([]string{"ACCOUNT"}, r.args...)
	if err := cmd.ValidateArgs(args); err != nil {
		return cli.Usagef("%v. With ballast each, leave out ACCOUNT", err)
	}
	if cmd.PreRunE != nil {
		if err := cmd.PreRunE(cmd, args); err != nil {
			return err
		}
	}
	if keepOff := flags.Lookup("keep-off"); keepOff != nil && !keepOff.Changed {
		return keepOff.Value.Set("true")
	}
	return nil
}

// check checks the flags before "--", given what they select.
func (f *eachFlags) check(selected selection, dryRun bool) error {
	switch {
	case f.all && selected.filter != nil:
		return cli.Usagef("--all cannot be used together with %s", selected.words)
	case !f.all && selected.filter == nil && selected.ledger == "" && f.undone == "":
		return cli.Usagef("Select the accounts, such as with --label plan=free, or give --all.")
	case f.id == "" && !dryRun:
		return cli.Usagef("--id is missing. Name the run, such as --id raise-2027, so that repeating it changes no account twice.")
	case strings.Contains(f.id+f.undone, "/") || max(len(f.id), len(f.undone)) > maxRunID:
		return cli.Usagef("The name of a run has at most %d bytes, and no slash.", maxRunID)
	case f.id != "" && f.id == f.undone:
		return cli.Usagef("--id must differ from --run, because revoking the grants is a run of its own.")
	case f.rate == 0:
		return cli.Usagef("--rate 0: it must be at least 1")
	case f.report == "-":
		return cli.Usagef("--report needs the name of a file, because standard output has the summary.")
	}
	return nil
}

// run previews the command for all selected accounts, asks, and then makes the changes.
func (r *eachRun) run(ctx context.Context) (err error) {
	if r.selected, err = r.which.read(ctx, r.c); err != nil {
		return err
	}
	if err := cmp.Or(r.check(r.selected, r.a.DryRun), checkLedgerExists(ctx, r.c, r.selected.ledger)); err != nil {
		return err
	}
	r.id = cmp.Or(r.id, r.c.NewID())
	report, err := newEachReport(r.a, r.report)
	if err != nil {
		return err
	}
	defer report.discard()
	plan, err := newEachPlan()
	if err != nil {
		return err
	}
	defer plan.close()

	preview := &eachSummary{Run: r.id, Preview: true}
	err = r.previewAll(ctx, func(row *eachRow) error {
		preview.add(row)
		return plan.add(row)
	})
	if err != nil {
		return fmt.Errorf("%w\nnothing was changed by this call", err)
	}
	if r.undone != "" && preview.Selected == 0 {
		return fmt.Errorf("no grant of the run %q is known. Check the name. Grants that ended long ago are forgotten", r.undone)
	}
	r.warn(ctx)
	if r.a.DryRun || preview.Changed == 0 {
		preview.Preview = r.a.DryRun
		return r.finish(preview, report, plan.each(report.add))
	}
	if err := r.confirm(ctx, preview); err != nil {
		return err
	}
	done := &eachSummary{Run: r.id}
	return r.finish(done, report, r.changeAll(ctx, plan, preview.Selected, func(row *eachRow) error {
		done.add(row)
		return report.add(row)
	}))
}

// warn points out the mistakes that the command points out for a single account.
func (r *eachRun) warn(ctx context.Context) {
	switch op := r.example; {
	case op.GetSetVelocity() != nil:
		tellMinutes(r.a, r.args)
	case op.GetCreateGrant() != nil:
		warnOfPriceInUnits(ctx, r.a, r.c, op.GetCreateGrant(), r.ledger)
	case op.GetSetAllowance() != nil:
		warnOfPriceInUnits(ctx, r.a, r.c, op.GetSetAllowance(), r.ledger)
	}
}

// confirm shows the preview on standard error, and asks whether to go on.
func (r *eachRun) confirm(ctx context.Context, preview *eachSummary) error {
	if err := render.Write(r.a.Err, render.Table, preview.grid(), nil); err != nil {
		return err
	}
	preview.explain(r.a, r.example.GetSetAllowance() != nil)
	if r.yes {
		fmt.Fprintln(r.a.Err)
		return nil
	}
	fmt.Fprintf(r.a.Err, "Change %s? [y/N] ", render.Count(preview.Changed, "account", "accounts"))
	answers := make(chan string, 1)
	go func() { // a read cannot be interrupted, so after Ctrl-C it ends with the program
		line, _ := bufio.NewReader(r.a.In).ReadString('\n') // without an answer, nothing is changed
		answers <- line
	}()
	var answer string
	select {
	case answer = <-answers:
	case <-ctx.Done():
	}
	fmt.Fprintln(r.a.Err)
	answer = strings.ToLower(strings.TrimSpace(answer))
	if answer != "y" && answer != "yes" {
		return errors.New("nothing was changed. To go on without this question, add --yes")
	}
	return nil
}

// finish writes the summary and the report, also of a run that has stopped early, and chooses the
// exit code.
func (r *eachRun) finish(summary *eachSummary, report *eachReport, stopped error) error {
	unwritten := errors.Join(report.keep(), r.a.Write(summary.grid(), summary.view()))
	summary.explain(r.a, r.example.GetSetAllowance() != nil)
	switch {
	case stopped != nil:
		return fmt.Errorf("the run stopped after %s: %w\nTo finish it, run the same command again. No account gets the change twice",
			render.Count(summary.Selected, "account", "accounts"), errors.Join(stopped, unwritten))
	case unwritten != nil:
		return fmt.Errorf("the run is complete, but its summary or report could not be written: %w", unwritten)
	case summary.Refused > 0 && summary.Preview:
		return fmt.Errorf("%s would be refused", render.Count(summary.Refused, "account", "accounts"))
	case summary.Refused > 0:
		return fmt.Errorf("%s refused. Once the reason is gone, run the same command again",
			render.Count(summary.Refused, "account was", "accounts were"))
	}
	return nil
}
