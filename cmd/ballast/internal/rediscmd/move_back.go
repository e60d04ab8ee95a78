package rediscmd

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/redismove"
)

const (
	backHelp = `Stop the ledger's writes, bring the last changes to Redis, and let Redis serve. The mover follows Redis again, so
you can switch again.

If Ballast is down or cut off, first stop its callers and top-up workers, and then give --without-ballast. That needs
only Redis: it says up to which entry Redis is current, and lifts the fence. When Ballast returns, the mover puts the
ledger on standby, and books in Redis what is missing there. Until then that money can be spent twice. The mover lists
the entries that a caller may have sent to Redis again: decide on them with --book and --drop.`

	withoutBallastAdvice = "If Ballast is down, see --without-ballast in ballast help redis move back"
	unbookedAdvice       = "Ballast has booked these entries, and Redis may lack them. Check in your records which ones were sent to " +
		"Redis again, even if Redis refused them. Then: ballast redis move back --drop ENTRY,ENTRY --book all"
)

// leaveFlags are the flags of going back without Ballast.
type leaveFlags struct {
	withoutBallast, callersStopped bool
	serverFlags
}

// serverFlags name a move for a command that runs without the mover.
type serverFlags struct{ connect, password, ledger string }

func (f *serverFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.connect, "connect", "", "`URL` of a Redis server, as for the mover")
	flags.StringVar(&f.password, "password", "", "`password` of the Redis server; or set REDISCLI_AUTH, which ps does not show")
	flags.StringVar(&f.ledger, "ledger", "", "the `ledger` of the move")
}

func (f *serverFlags) options(a *cli.App, dir string) (redismove.Options, error) {
	if f.connect == "" || f.ledger == "" {
		return redismove.Options{}, cli.Usagef("give --connect and --ledger, as the mover has them")
	}
	server, err := redisbook.ParseServer(f.connect, f.password, os.Getenv("REDISCLI_AUTH"), a.Timeout)
	if err != nil {
		return redismove.Options{}, cli.Usagef("--connect: %v", err)
	}
	return redismove.Options{Book: &redisbook.Book{Server: server}, Ledger: f.ledger, Dir: dir}, nil
}

// showOutcome prints the answer of a command that has run without the mover.
func showOutcome(a *cli.App, headline string, answer *redismove.Answer) error {
	if a.Format != render.Table {
		return a.Write(gridOf(answer), answer)
	}
	cli.Sayf(a.Out, 2, "%s", headline)
	for _, warning := range answer.Cautions {
		a.Note("warning: %s", warning)
	}
	return nil
}

func newBackCommand(a *cli.App) *cobra.Command {
	r := &redismove.Request{Step: redismove.Back}
	cmd := handingOver(a, r, redismove.BackRisks, &cobra.Command{
		Use:   "back",
		Short: "Stop Ballast's writes, and let Redis serve",
		Long:  backHelp,
		Example: "  ballast redis move back --dry-run\n  ballast redis move back\n" +
			"  ballast redis move back --without-ballast --callers-stopped \\\n      --connect redis://old --ledger usd",
	})
	var f leaveFlags
	flags := cmd.Flags()
	flags.BoolVar(&f.withoutBallast, "without-ballast", false, "ask neither Ballast nor the mover; needs --connect and --ledger")
	flags.BoolVar(&f.callersStopped, "callers-stopped", false, "confirm that Ballast's callers and top-up workers are stopped")
	f.add(cmd)
	flags.StringSliceVar(&r.Book, "book", nil, "book these listed `entries` in Redis; all: those that --drop does not name, and Redis lacks")
	flags.StringSliceVar(&r.Drop, "drop", nil, "take these `entries` off the list unbooked; all: those that --book does not name")
	askMover := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case f.withoutBallast:
			return f.leave(cmd.Context(), a, flags.Lookup("dir").Value.String(), *r)
		case f != leaveFlags{}:
			return cli.Usagef("--callers-stopped, --connect, --password and --ledger work only with --without-ballast")
		}
		return askMover(cmd, args)
	}
	return cmd
}

func (f *leaveFlags) leave(ctx context.Context, a *cli.App, dir string, r redismove.Request) error {
	o, err := f.options(a, dir)
	switch {
	case err != nil:
		return err
	case len(r.Book)+len(r.Drop) > 0:
		return cli.Usagef("--book and --drop need the mover, so they do not work with --without-ballast")
	case !f.callersStopped && !r.DryRun:
		return cli.Usagef("a cluster that is only cut off goes on taking money and charging cards. Stop its callers and its top-up " +
			"workers, and confirm that with --callers-stopped")
	}
	answer, err := redismove.Leave(ctx, o, r)
	if err != nil {
		return err
	}
	return showOutcome(a, leaveHeadline(r, answer), answer)
}

func leaveHeadline(r redismove.Request, answer *redismove.Answer) string {
	position := fmt.Sprintf("Redis is current up to entry %d", answer.RedisEntry)
	switch {
	case answer.Phase == redismove.Following && len(answer.Cautions) == 0:
		return "back: Redis serves already. If your programs do not follow, Redis has come back with old data: give --accept copy."
	case answer.Phase == redismove.Following:
		position = "There has been no switch"
	case answer.RedisEntry == 0:
		position = "Redis has no position, so the mover will settle all entries since the switch"
	case answer.RedisTime.IsZero():
		position += ", the switch"
	default:
		position += ", of " + answer.RedisTime.Format(time.RFC3339)
	}
	if r.DryRun {
		return position + ". Nothing was changed."
	}
	return "back: Redis serves. " + position + "."
}

func gridOfUnbooked(list []redismove.Unbooked) *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "entry", Right: true}, {Name: "id"}, {Name: "account"}, {Name: "amount", Right: true}, {Name: "reason"},
	}}
	for _, u := range list {
		if len(u.Changes) == 0 { // it stands for entries that have expired
			g.Add(strconv.FormatUint(u.Entry, 10), "", "", "", u.Reason)
		}
		for _, c := range u.Changes {
			g.Add(strconv.FormatUint(u.Entry, 10), u.ID, c.Account, c.Amount, u.Reason)
		}
	}
	return g
}
