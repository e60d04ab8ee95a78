// Package workercmd has the commands that keep running beside a cluster, the sinks and the top-up
// worker, and those that manage sinks.
package workercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/workers"
	"github.com/ballastdb/ballast/workers/pgsink"
)

const sinkHelp = `Keep tables in a PostgreSQL database (15 or newer) up to date: ledgers, accounts, holds, grants and every entry. The
tables also store how far they are, so each entry takes effect there exactly once, even after a crash: just run
the same command again. It runs until you stop it (Ctrl-C, SIGTERM) or, with --once, until the tables are up to
date. If the database is down, it waits; if a member fails, it continues with another one. It exits with 1 if a
problem needs your attention. A second sink stands by.

--create first creates the tables, in a new or empty schema. --create-if-missing accepts tables that exist.
--print-schema prints the statements
for that. docs/guides/postgresql.md describes the tables.`

func newSinkPostgresCommand(a *cli.App) *cobra.Command {
	config := pgsink.Config{Env: a.Getenv}
	var create sinkCreation
	var show bool
	var status string
	cmd := &cobra.Command{
		Use:   "postgres --connect STRING",
		Short: "Keep tables of a PostgreSQL database up to date",
		Long:  sinkHelp,
		Example: "  ballast sink postgres --print-schema\n" +
			"  ballast sink postgres --connect 'host=/run/postgresql dbname=billing' --create",
		Args: cli.Args(),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := pgsink.CheckSchema(config.Schema); err != nil {
			return cli.Usagef("--schema: %v", err)
		}
		if show {
			_, err := io.WriteString(a.Out, pgsink.DDL(config.Schema))
			return err
		}
		if config.Connect == "" {
			return cli.Usagef("--connect is missing: give the database, such as 'host=/run/postgresql dbname=billing'")
		}
		if config.Batch < 1 || config.Batch > maxSinkBatch {
			return cli.Usagef("--batch %d: it must be 1 to %d", config.Batch, maxSinkBatch)
		}
		return a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
			return runSink(ctx, a, c, config, create, status)
		})(cmd, args)
	}
	flags := cmd.Flags()
	flags.StringVar(&config.Connect, "connect", "", "`connection` string of the database; keep passwords in PGPASSFILE")
	flags.StringVar(&config.Schema, "schema", pgsink.DefaultSchema, "`name` of the schema for the tables")
	flags.BoolVar(&create.always, "create", false, "create the schema and its tables first")
	flags.BoolVar(&create.ifMissing, "create-if-missing", false, "the same, unless the tables exist")
	flags.BoolVar(&show, "print-schema", false, "print the statements that create the tables, and do nothing else")
	flags.StringVar(&status, "status-address", "", "answer /status and /metrics at this `host:port` (default: nowhere)")
	flags.BoolVar(&config.Once, "once", false, "stop when the tables are up to date")
	flags.IntVar(&config.Batch, "batch", pgsink.DefaultBatch, "about how many `entries` one transaction may have")
	return cmd
}

// maxSinkBatch limits how many entries a transaction keeps in memory.
const maxSinkBatch = 1_000_000

// sinkCreation says when a sink creates its tables first.
type sinkCreation struct{ always, ifMissing bool }

// runSink runs a sink until it is stopped.
func runSink(ctx context.Context, a *cli.App, c *client.Client, config pgsink.Config, create sinkCreation, status string) error {
	var err error
	if config.ClusterID, err = clusterOf(ctx, c); err != nil {
		return err
	}
	config.Logger = hclog.New(&hclog.LoggerOptions{Name: "sink", Output: a.Err})
	config.ClusterVersion = func(ctx context.Context) (uint32, error) { return cli.VersionInForce(ctx, c) }
	config.Timeout = sinkTimeout
	memory := resources.FindMemoryLimit()
	memory.Collect()
	config.Memory = memory.Bytes
	heartbeat := 5 * time.Second
	if config.Once {
		if config.Since, err = a.AppliedNow(ctx, c); err != nil {
			return err
		}
		heartbeat = cli.EndingHeartbeat
	}
	told := time.Now()
	at, begun := uint64(0), false
	config.Progress = func(position, newest uint64) {
		at = position
		if !begun || time.Since(told) >= positionInterval {
			a.Note("entry %d of %d", position, newest)
			told, begun = time.Now(), true
		}
	}
	var monitor workers.SinkMonitor
	config.ReportTo(&monitor)
	stop, err := cli.ServeStatus(status, monitor.Handler())
	if err != nil {
		return err
	}
	defer stop()
	if create.always || create.ifMissing {
		switch err := pgsink.Create(ctx, &config); {
		case err == nil:
			a.Note("schema %s is made for cluster %s", config.Schema, config.ClusterID)
		case create.always || !errors.Is(err, pgsink.ErrExists):
			return cli.CodeError{Code: cli.ExitFailed, Err: err}
		}
	}
	if err := pgsink.RunWorker(ctx, c, heartbeat, config, workers.Worker{Certificate: a.Cert, State: monitor.State}); err != nil {
		if errors.Is(err, client.ErrUnavailable) && !errors.Is(err, pgsink.ErrOtherHistory) {
			return cli.CodeError{Code: cli.ExitUnavailable, Err: err}
		}
		return cli.CodeError{Code: cli.ExitFailed, Err: err}
	}
	if !begun {
		a.Note("stopped before it could connect to the tables: nothing was written")
		return nil
	}
	a.Note("the tables show everything up to entry %d", at)
	return nil
}

// positionInterval is how often a running sink reports its position.
const positionInterval = time.Minute

// sinkTimeout limits connecting to the database, and each transaction.
const sinkTimeout = 30 * time.Second

// clusterOf returns the UUID of the cluster from the first member that answers.
func clusterOf(ctx context.Context, c *client.Client) (string, error) {
	var failed error
	for _, m := range cli.LookForSource(ctx, c, "") {
		if id := m.Status.GetClusterId(); id != "" {
			return id, nil
		}
		failed = errors.Join(failed, m.Err)
	}
	return "", cli.CodeError{Code: cli.ExitUnavailable, Err: fmt.Errorf("no member could say which cluster this is: %w", failed)}
}
