package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/migrate/pgmove"
)

const (
	postgresCopyHelp = `Make a ledger on standby equal to one snapshot of the views in the schema ballast_move: the balances,
the past payments, the recent ids and the keys. PostgreSQL goes on serving. You can repeat the command at any time.

docs/guides/postgres-move.md has the SQL, and all steps.`

	postgresSwitchHelp = `Copy, make the table's writers wait, copy the rest, raise the fence, and let Ballast serve. If the copy fails,
PostgreSQL goes on serving. The way back needs ballast sink postgres, so that sink must be running on the same database.`

	postgresBackHelp = `Book Ballast's changes in the table, put the ledger on standby, lift the fence, and let PostgreSQL serve.
The command lists the grants, holds, caps, freezes, overdrafts and open top-ups that the table cannot take.

If Ballast is down or cut off, give --without-ballast. That books what the sink's tables have. When Ballast returns, run
ballast postgres move settle.`

	postgresSettleHelp = `After a way back without Ballast, put the ledger on standby, and book the changes that the sink's tables lacked.
A change whose id PostgreSQL has is not booked again. Exit 5: some changes need your decision, and are in ballast_move.unbooked.`
)

func newPostgresCommand(a *cli.App) *cobra.Command {
	return cli.Noun("postgres", "Move balances from a table in PostgreSQL",
		cli.Noun("move", "Copy a table's balances, switch to Ballast, or go back",
			newPostgresCopyCommand(a), newPostgresSwitchCommand(a), newPostgresBackCommand(a), newPostgresSettleCommand(a)))
}

// postgresStep completes the command of a step. The client connects only when the step calls it.
func postgresStep(a *cli.App, cmd *cobra.Command, step func(context.Context, *client.Client, *pgmove.Move) error) *cobra.Command {
	var connect string
	cmd.Args = cli.Args()
	cmd.Flags().StringVar(&connect, "connect", "", "`URL` of the database, for the table's owner (default: PGHOST, PGDATABASE, ...)")
	run := func(ctx context.Context, c *client.Client, _ []string) error {
		m, err := pgmove.Open(ctx, connect, a.Timeout)
		if err != nil {
			return err
		}
		defer m.Close(ctx)
		if c != nil {
			if standby, err := c.Account(ctx, limits.StandbyAccount(m.Ledger())); err == nil {
				if err := checkNoRedisMove(ctx, c, standby); err != nil {
					return err
				}
			}
		}
		if err = step(ctx, c, m); cli.RoleRefused(err) {
			a.Note("The move needs access to all ledgers. Use the operator's certificate.")
		}
		return err
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if alone, _ := cmd.Flags().GetBool("without-ballast"); alone { // false if the command has no such flag
			return run(cmd.Context(), nil, args)
		}
		return a.Connected(run)(cmd, args)
	}
	return cmd
}

func newPostgresCopyCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "copy", Short: "Make a ledger on standby equal to the table", Long: postgresCopyHelp,
		Example: "  ballast postgres move copy --connect postgres://owner@db/shop",
	}
	return postgresStep(a, cmd, func(ctx context.Context, c *client.Client, m *pgmove.Move) error {
		copied, err := m.Copy(ctx, c)
		if err != nil {
			return err
		}
		return showCopied(a, copied, copied, "PostgreSQL serves. "+copiedInWords(copied))
	})
}

func copiedInWords(c pgmove.Copied) string {
	return fmt.Sprintf("Ledger %s has %s with a total of %s, %s, %s and %s.", c.Ledger,
		render.Count(c.Balances, "balance", "balances"), c.Total, render.Count(c.Payments, "past payment", "past payments"),
		render.Count(c.IDs, "other id", "other ids"), render.Count(c.Keys, "key", "keys"))
}

func showCopied(a *cli.App, c pgmove.Copied, view any, headline string) error {
	defer printWarnings(a, c.Warnings)
	if a.Format == render.Table {
		cli.Sayf(a.Out, 2, "%s", headline)
		return nil
	}
	grid := &render.Grid{Columns: []render.Column{
		{Name: "ledger"}, {Name: "balances"}, {Name: "total"}, {Name: "payments"}, {Name: "ids"}, {Name: "keys"}, {Name: "changed"},
	}}
	grid.Add(c.Ledger, strconv.Itoa(c.Balances), c.Total, strconv.Itoa(c.Payments), strconv.Itoa(c.IDs), strconv.Itoa(c.Keys),
		strconv.Itoa(c.Changed))
	return a.Write(grid, view)
}

func newPostgresSwitchCommand(a *cli.App) *cobra.Command {
	var rechargeStopped, ignoreReplicas bool
	var maxStop time.Duration
	cmd := &cobra.Command{
		Use: "switch", Short: "Stop the table's writers, and let Ballast serve", Long: postgresSwitchHelp,
		Example: "  ballast postgres move switch --recharge-stopped",
		PreRunE: func(*cobra.Command, []string) error {
			if !rechargeStopped {
				return cli.Usagef("after the switch, your old auto-recharge would charge cards, and fail to credit them. Stop it, wait until " +
					"its payments are credited, and confirm that with --recharge-stopped. If you have none, give that flag too")
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&rechargeStopped, "recharge-stopped", false, "confirm that no old auto-recharge is running")
	cmd.Flags().BoolVar(&ignoreReplicas, "ignore-replicas", false, "do not wait for PostgreSQL's replicas")
	durationflag.Var(cmd.Flags(), &maxStop, "max-stop", 5*time.Second, "give up if writes would stop for longer")
	return postgresStep(a, cmd, func(ctx context.Context, c *client.Client, m *pgmove.Move) error {
		s, err := m.Switch(ctx, c, maxStop, ignoreReplicas)
		switch {
		case err != nil:
			return err
		case s.Already:
			return showCopied(a, s.Copied, s, "Ballast serves already.")
		}
		return showCopied(a, s.Copied, s, fmt.Sprintf("Ballast serves. Writes stopped for %.2f s. %s", s.StoppedSeconds, copiedInWords(s.Copied)))
	})
}

func newPostgresBackCommand(a *cli.App) *cobra.Command {
	var withoutBallast, callersStopped, dryRun bool
	cmd := &cobra.Command{
		Use: "back", Short: "Book Ballast's changes in the table, and let PostgreSQL serve", Long: postgresBackHelp,
		Example: "  ballast postgres move back --dry-run\n  ballast postgres move back --without-ballast --callers-stopped",
		PreRunE: func(*cobra.Command, []string) error {
			if withoutBallast && !callersStopped && !dryRun {
				return cli.Usagef("a cluster that is only cut off, or that returns, goes on taking money and charging cards. Stop its top-up " +
					"workers, and every caller that does not ask PostgreSQL first. Then confirm that with --callers-stopped")
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&withoutBallast, "without-ballast", false, "read the sink's tables instead of asking Ballast")
	cmd.Flags().BoolVar(&callersStopped, "callers-stopped", false, "confirm that Ballast's callers and top-up workers are stopped")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "book and list, but roll back")
	return postgresStep(a, cmd, func(ctx context.Context, c *client.Client, m *pgmove.Move) (err error) {
		var b pgmove.Booked
		if withoutBallast {
			b, err = m.BackWithoutBallast(ctx, dryRun)
		} else {
			b, err = m.Back(ctx, c, dryRun)
		}
		switch {
		case errors.Is(err, pgmove.ErrPostgresServes):
			a.Note("PostgreSQL serves already. If you went back without Ballast, run ballast postgres move settle when Ballast returns.")
			return nil
		case errors.Is(err, client.ErrUnavailable):
			a.Note("To go back while Ballast is down, give --without-ballast.")
			return err
		case err != nil:
			return err
		case dryRun:
			return showBooked(a, b, "Nothing was changed. A way back would book")
		case withoutBallast:
			defer printWarnings(a, []string{"PostgreSQL lacks what Ballast has booked after that entry, so that money can be spent twice. " +
				"Keep the top-up workers stopped. When Ballast returns, run: ballast postgres move settle"})
		}
		return showBooked(a, b, "PostgreSQL serves. Booked")
	})
}

func newPostgresSettleCommand(a *cli.App) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use: "settle", Short: "Stop a ledger that has returned, and book its last changes", Long: postgresSettleHelp,
		Example: "  ballast postgres move settle --connect postgres://owner@db/shop",
	}
	cmd.Flags().BoolVar(&force, "force", false, "stop the ledger although this database records no way back")
	return postgresStep(a, cmd, func(ctx context.Context, c *client.Client, m *pgmove.Move) error {
		b, err := m.Settle(ctx, c, force)
		if err != nil {
			return err
		}
		return showBooked(a, b, "PostgreSQL serves, and the ledger is on standby. Booked")
	})
}

// showBooked prints a headline that the number of changes continues, and what the table lacks.
func showBooked(a *cli.App, b pgmove.Booked, headline string) error {
	text := fmt.Sprintf("%s %s, up to entry %d", headline, render.Count(b.Changes, "change", "changes"), b.Entry)
	if b.Time != nil {
		text += " of " + timetext.Words(b.Time.UnixNano())
	}
	if b.Repeats > 0 {
		text += fmt.Sprintf(". The table had %d more already", b.Repeats)
	}
	grid := &render.Grid{Columns: []render.Column{
		{Name: "what", Title: "not in the table"}, {Name: "account"}, {Name: "id"}, {Name: "amount", Right: true}, {Name: "note"},
	}}
	for _, left := range b.Left {
		grid.Add(left.What, left.Account, left.ID, left.Amount, left.Note)
	}
	if a.Format == render.Table {
		cli.Sayf(a.Out, 2, "%s.", text)
	}
	if a.Format != render.Table || len(b.Left) > 0 {
		if err := a.Write(grid, b); err != nil {
			return err
		}
	}
	if b.Unbooked == 0 {
		return nil
	}
	return cli.CodeError{Code: cli.ExitDiffers, Err: fmt.Errorf("%s not booked. %s",
		render.Count(b.Unbooked, "change was", "changes were"), pgmove.DecideUnbooked)}
}
