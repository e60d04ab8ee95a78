package rediscmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/heap"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/redismove"
)

func newMoveCommand(a *cli.App) *cobra.Command {
	return cli.Noun("move", "Move balances from a running Redis to Ballast, or back",
		newRunCommand(a), newStatusCommand(a), newRehearseCommand(a), newAcceptCommand(a), newSwitchCommand(a), newBackCommand(a),
		newFinishCommand(a), newUnfenceCommand(a))
}

func addDirFlag(cmd *cobra.Command, dir *string) {
	cmd.Flags().StringVar(dir, "dir", "redis-move", "the mover's `folder`")
}

// addAcceptFlag adds --accept, which takes only the given words.
func addAcceptFlag(cmd *cobra.Command, accepted *[]string, risks []string) {
	cmd.Flags().StringSliceVar(accepted, "accept", nil, "continue despite these `checks`: "+strings.Join(risks, ", "))
	cmd.PreRunE = func(*cobra.Command, []string) error {
		for _, word := range *accepted {
			if !slices.Contains(risks, word) {
				return cli.Usagef("--accept %s: expected %s", word, strings.Join(risks, " or "))
			}
		}
		return nil
	}
}

func newRunCommand(a *cli.App) *cobra.Command {
	var from BookFlags
	var ids IDFlags
	var o redismove.Options
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Copy the balances, and follow their changes",
		Long: "Run the mover. It copies the balances into a ledger, follows their changes, and does what the other commands of\n" +
			"ballast redis move ask. Until the switch, the ledger takes no other money. After it, the mover keeps Redis current.\n" +
			"You can stop the mover at any time, and start it again with the same command.",
		Example: "  ballast redis move run --connect redis://old --match 'balance:*' --ledger usd",
		Args:    cli.Args(),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, _ []string) (err error) {
		if o.Ledger == "" || !from.Given() {
			return cli.Usagef("give --connect with the URL of the Redis server, and --ledger with the ledger for its balances")
		}
		o.Book, err = from.Book(a)
		if err != nil {
			return err
		}
		ids.scripts = cmp.Or(ids.scripts, os.Getenv("BALLAST_REDIS_SCRIPTS"))
		o.IDs, err = ids.Rules(ctx, a, o.Book)
		if err != nil {
			return err
		}
		ledger, err := c.Ledger(ctx, o.Ledger)
		if err != nil {
			return err
		}
		o.Book.SetLedger(ledger.GetScale(), ledger.GetAsset())
		o.Timeout = a.Timeout
		o.Note = a.Note
		o.Denied, o.Describe = cli.RoleRefused, cli.InWords
		heap.KeepSmall()
		return redismove.Run(ctx, c, o)
	})
	flags := cmd.Flags()
	from.addServerFlags(flags, "connect")
	ids.AddFlags(flags)
	flags.StringVar(&o.Ledger, "ledger", "", "the `ledger` for the balances")
	flags.BoolVar(&o.NoFence, "no-fence", false, "never make Redis refuse writes; you stop its writers")
	flags.BoolVar(&o.SkipBad, "skip-bad", false, "ignore keys that have no amount and no account")
	flags.BoolVar(&o.MissingAsZero, "missing-as-zero", false, "take a key that was deleted for a balance of 0")
	addDirFlag(cmd, &o.Dir)
	addAcceptFlag(cmd, &o.Accept, redismove.StartRisks)
	cli.MarkRare(flags, "docs/reference/redis-move.md", "accept", "keys", "major-units", "minor-units", "missing-as-zero", "round",
		"skip-bad", "unit")
	return cmd
}

// asking makes a command send a request to the mover, and show its answer.
func asking(a *cli.App, cmd *cobra.Command, request func(args []string) redismove.Request) *cobra.Command {
	var dir string
	addDirFlag(cmd, &dir)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r := request(args)
		answer, err := redismove.Ask(cmd.Context(), dir, r, a.Timeout)
		if errors.Is(err, redismove.ErrNoMover) && r.Step == redismove.Back {
			return fmt.Errorf("%w. %s", err, withoutBallastAdvice)
		}
		if errors.Is(err, redismove.ErrNoMover) {
			return err
		}
		if err != nil {
			return cli.CodeError{Code: cli.ExitUnknown, Err: err}
		}
		if err := showAnswer(a, dir, r, answer); err != nil {
			return err
		}
		return outcomeOf(r, answer)
	}
	return cmd
}

// stepUnless returns the request for a step, or for another one if a flag is set.
func stepUnless(step redismove.Step, flag *bool, other redismove.Step) func([]string) redismove.Request {
	return func([]string) redismove.Request {
		if *flag {
			return redismove.Request{Step: other}
		}
		return redismove.Request{Step: step}
	}
}

func newStatusCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show which side serves, the lag and the differences",
		Long: "Show which side serves, the progress, the lag and all differences. After the switch, the lag is that of Redis's\n" +
			"copy. Exits 5 if accounts differ or entries wait for your decision, and 3 if the mover waits.",
		Example: "  ballast redis move status --wait",
		Args:    cli.Args(),
	}
	wait := cmd.Flags().Bool("wait", false, "first wait until everything is compared")
	return asking(a, cmd, stepUnless(redismove.Show, wait, redismove.Wait))
}

func newRehearseCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rehearse",
		Short: "Let Ballast take test charges while Redis serves",
		Long: "Let the ledger take charges while Redis serves. They open no top-ups and send no alerts. Each charged account is a\n" +
			"difference, until you accept that Redis's balance overwrites it.",
		Example: "  ballast redis move rehearse\n  ballast redis move rehearse --end",
		Args:    cli.Args(),
	}
	end := cmd.Flags().Bool("end", false, "refuse charges again")
	return asking(a, cmd, stepUnless(redismove.Rehearse, end, redismove.EndRehearsal))
}

func newAcceptCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "accept CODE",
		Short: "Overwrite the differences that you have seen",
		Long: "Let the side that serves overwrite the differences that were listed with this code. An account that was charged\n" +
			"again since then stays a difference.",
		Example: "  ballast redis move accept 5d41402a",
		Args:    cli.Args("CODE"),
	}
	var accepted []string
	addAcceptFlag(cmd, &accepted, redismove.AcceptRisks)
	return asking(a, cmd, func(args []string) redismove.Request {
		return redismove.Request{Step: redismove.Accept, Code: args[0], Accept: accepted}
	})
}

func newSwitchCommand(a *cli.App) *cobra.Command {
	return handingOver(a, &redismove.Request{Step: redismove.Switch}, redismove.SwitchRisks, &cobra.Command{
		Use:   "switch",
		Short: "Stop Redis's writes, and let Ballast serve",
		Long: "Make Redis and its replicas refuse writes, bring over the last changes, compare them, and say \"go\". Ballast then\n" +
			"serves. If anything fails before that, Redis serves again. Ids whose payments may be missing are listed as\n" +
			"in doubt. First stop the old auto-recharge, and wait until its payments are credited.",
		Example: "  ballast redis move switch --dry-run\n  ballast redis move switch --recharge-stopped",
	})
}

func newFinishCommand(a *cli.App) *cobra.Command {
	return handingOver(a, &redismove.Request{Step: redismove.Finish}, redismove.FinishRisks, &cobra.Command{
		Use:   "finish",
		Short: "End the move",
		Long: "End the move, whichever side serves. The mover exits. If Ballast serves, Redis keeps the fence, and there is no\n" +
			"way back. If Redis serves, the ledger stays on standby.",
		Example: "  ballast redis move finish --dry-run\n  ballast redis move finish",
	})
}

func handingOver(a *cli.App, r *redismove.Request, risks []string, cmd *cobra.Command) *cobra.Command {
	step := r.Step
	cmd.Args = cli.Args()
	cmd.Flags().BoolVar(&r.DryRun, "dry-run", false, "only check that nothing is in the way")
	if step != redismove.Finish {
		durationflag.Var(cmd.Flags(), &r.MaxStop, "max-stop", 10*time.Second, "give up if writes have been stopped for this long")
	}
	if step == redismove.Switch {
		cmd.Flags().Lookup("dry-run").Usage = "only print the checklist"
		durationflag.Var(cmd.Flags(), &r.ClaimTime, "claim-time", redismove.DefaultClaimTime,
			"the longest time that a program takes from claiming an id to crediting; 0: only scripts write ids")
		cmd.Flags().BoolVar(&r.RechargeStopped, "recharge-stopped", false,
			"confirm that the old auto-recharge is stopped and its payments are credited, or that there is none")
	}
	addAcceptFlag(cmd, &r.Accept, risks)
	return asking(a, cmd, func([]string) redismove.Request {
		r.OnlyScripts = step == redismove.Switch && r.ClaimTime == 0
		return *r
	})
}

func showAnswer(a *cli.App, dir string, r redismove.Request, answer *redismove.Answer) error {
	grid := gridOf(answer)
	if a.Format != render.Table {
		showLists(a, a.Err, dir, r, answer)
		return a.Write(grid, answer)
	}
	if len(grid.Rows) > 0 {
		if err := a.Write(grid, answer); err != nil {
			return err
		}
	}
	showsChecks := r.DryRun && len(answer.Checks) > 0
	if showsChecks {
		for _, c := range answer.Checks {
			cli.Sayf(a.Out, checkIndent, "%-8s  %-8s  %s", c.Topic, c.Result, c.Detail)
		}
	}
	showLists(a, a.Out, dir, r, answer)
	cli.Sayf(a.Out, 2, "%s", headline(r, answer))
	if len(answer.UnbookedEntries) > 0 {
		a.Note("%s", unbookedAdvice)
	}
	for _, advice := range adviceOnDifferences(answer) {
		a.Note("%s", advice)
	}
	if answer.Code != "" && answer.OnlyInRedis == 0 {
		a.Note("To keep the balances of the side that serves: ballast redis move accept %s", answer.Code)
	}
	if showsChecks { // they include the warnings
		return nil
	}
	for _, warning := range answer.Cautions {
		a.Note("warning: %s", warning)
	}
	return nil
}

// adviceOnDifferences says what to do before accepting them.
func adviceOnDifferences(answer *redismove.Answer) (advice []string) {
	has := func(kind redismove.Kind) bool {
		return slices.ContainsFunc(answer.Differences, func(d redismove.Difference) bool { return d.Kind == kind })
	}
	if answer.LostData {
		advice = append(advice, "Redis has lost data that the mover cannot write again, such as changes and ids from before the switch. "+
			"Ballast has those changes, so they need no booking. Going back may need --accept ids.")
	}
	switch {
	case has(redismove.Lost):
		advice = append(advice, "Redis has lost changes that Ballast had copied, and may have taken new ones since. First send each "+
			"lost change to Redis again, under its own id. Each account's statement shows the amounts that were copied.")
	case !has(redismove.Written):
	case answer.OnlyInRedis > 0:
		advice = append(advice, "Redis has taken money that Ballast lacks. First book each listed change in Ballast, under its own id.")
	case len(answer.IDSources) > 0:
		advice = append(advice, "The mover has found no id that only Redis has. If a program has changed Redis without an id, "+
			"first book that change in Ballast. Otherwise nothing is left to book.")
	default:
		advice = append(advice, "If your records show that a program has changed Redis since the switch, and you have not booked "+
			"that change in Ballast yet, do that first.")
	}
	return advice
}

// checkIndent is the width of a check's topic and result.
const checkIndent = 20

func gridOf(answer *redismove.Answer) *render.Grid {
	if len(answer.UnbookedEntries) > 0 {
		return gridOfUnbooked(answer.UnbookedEntries)
	}
	if len(answer.Differences) == 0 && len(answer.Terms) > 0 {
		g := &render.Grid{Columns: []render.Column{{Name: "account"}, {Name: "terms"}}}
		for _, t := range answer.Terms {
			g.Add(t.Account, t.Terms)
		}
		return g
	}
	g := &render.Grid{Columns: []render.Column{
		{Name: "account"}, {Name: "kind"}, {Name: "redis", Right: true}, {Name: "ballast", Right: true}, {Name: "detail"},
	}}
	for _, d := range answer.Differences {
		g.Add(d.Account, string(d.Kind), d.Redis, d.Ballast, d.Detail)
	}
	return g
}

func headline(r redismove.Request, answer *redismove.Answer) string {
	word := map[redismove.Step]string{redismove.Switch: "go", redismove.Back: "back", redismove.Finish: "finished"}[r.Step]
	switch {
	case word == "", answer.Error != "", answer.Phase == redismove.Settling:
		return answer.String()
	case r.DryRun && r.Step == redismove.Switch && len(answer.Cautions) > 0:
		return fmt.Sprintf("%s. The switch would go ahead, despite %s.", answer.Serving(),
			render.Count(len(answer.Cautions), "warning", "warnings"))
	case r.DryRun:
		return answer.Serving() + ". Nothing is in the way."
	case r.Step == redismove.Finish && answer.Fenced:
		return fmt.Sprintf("%s: %s. Redis refuses writes until you run ballast redis move unfence.", word, answer.Serving())
	case r.Step == redismove.Finish:
		return fmt.Sprintf("%s: %s.", word, answer.Serving())
	case len(r.Book)+len(r.Drop) > 0:
		return fmt.Sprintf("%s: %s, and the mover has settled.", word, answer.Serving())
	case answer.StoppedSeconds == 0:
		return fmt.Sprintf("%s: %s already.", word, answer.Serving())
	}
	return fmt.Sprintf("%s: %s. Writes stopped for %.2f s, plus the time that your programs take to follow.",
		word, answer.Serving(), answer.StoppedSeconds)
}

func outcomeOf(r redismove.Request, answer *redismove.Answer) error {
	onlyShows := r.Step == redismove.Show || r.Step == redismove.Wait
	if r.Step == redismove.Back && answer.Error != "" && strings.HasPrefix(answer.Trouble, redismove.WaitsForBallast) &&
		answer.Phase != redismove.Settling {
		answer.Error += ". " + withoutBallastAdvice
	}
	switch {
	case answer.Unknown:
		return cli.CodeError{Code: cli.ExitUnknown, Err: errors.New(answer.Error + ". Run this command again to learn the outcome")}
	case onlyShows && answer.Trouble != "":
		return cli.CodeError{Code: cli.ExitUnavailable}
	case answer.Error != "":
		return errors.New(answer.Error)
	case onlyShows && answer.Differ+answer.Unbooked+answer.OnlyInRedis > 0:
		return cli.CodeError{Code: cli.ExitDiffers}
	}
	return nil
}
