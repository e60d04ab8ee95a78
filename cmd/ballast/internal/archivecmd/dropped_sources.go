package archivecmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/workers/pgsink"
)

// tablesTimeout limits connecting to a database, and the wait for a sink's lock.
const tablesTimeout = 30 * time.Second

// sources are all copies of the old history that a command reads.
type sources struct {
	historyFlags
	connects, schemas []string
	// plannedArchive and plannedTables come from a plan. That archive may have no old history.
	plannedArchive string
	plannedTables  []pgsink.Config

	// These are set by open. own is the history that the cluster writes.
	own       archive.History
	histories []*oldSource
	tables    []*pgsink.Tables
	// temporary is the copy of standard input, if there is one.
	temporary string
}

func (s *sources) register(flags *pflag.FlagSet) {
	flags.StringArrayVar(&s.connects, "postgres", nil, "`connection` string of a sink's database; can be repeated")
	flags.StringArrayVar(&s.schemas, "schema", nil, "`name` of the sink's schema, for each --postgres (default ballast)")
	flags.StringArrayVar(&s.identities, "identity", nil, "`file` with age secret keys; can be repeated")
	flags.StringVar(&s.history, "history", "", "`name` from ballast archive list (default: the restored one)")
	flags.StringVar(&s.until, "until", "", "read an archive only up to this `time`")
	flags.BoolVar(&s.sendFatal, "send-fatal", false, "all members are repaired, so include an operation that has crashed a member")
	cli.MarkRare(flags, droppedPage, "schema", "until", "send-fatal")
}

// open opens the named histories, those of a plan, and the tables. Call close even if it fails.
func (s *sources) open(ctx context.Context, a *cli.App, c *client.Client, names []string) (err error) {
	if len(s.schemas) > 0 && len(s.schemas) != len(s.connects) {
		return cli.Usagef("Give one --schema for each --postgres, in the same order, or none.")
	}
	if s.own, err = ownHistory(ctx, c); err != nil {
		return err
	}
	for _, name := range names {
		if err := s.openHistory(ctx, a, c, name); err != nil {
			return err
		}
	}
	if s.plannedArchive != "" && !slices.Contains(names, s.plannedArchive) {
		err := s.openHistory(ctx, a, c, s.plannedArchive)
		if len(names) > 0 && (errors.Is(err, errOwnHistory) || errors.Is(err, archive.ErrEmpty)) {
			a.Note("The plan's archive has no old history.")
		} else if err != nil {
			return err
		}
	}
	if len(s.histories) == 0 {
		return cli.Usagef("SOURCE is missing: name the archive, the backup that you restored, or an old data directory. " +
			"If you have none, finish with ballast cluster finish-restore --no-source.")
	}
	if !slices.ContainsFunc(s.histories, (*oldSource).isArchive) {
		s.histories[0].warnOfArchiveFlags(a)
	}
	if !slices.ContainsFunc(s.histories, func(h *oldSource) bool { return !h.isBackup }) {
		a.Note("warning: a backup cannot show later entries or revocations. If possible, name the archive or an old data directory.")
	}
	return s.openTables(ctx, c)
}

func (s *sources) openHistory(ctx context.Context, a *cli.App, c *client.Client, name string) (err error) {
	if name == "-" {
		if s.temporary, err = saveInput(a.In); err != nil {
			return cli.CodeError{Code: cli.ExitFailed, Err: err}
		}
		name = s.temporary
	}
	history := &oldSource{historyFlags: s.historyFlags}
	if err := history.open(ctx, a, c, name); err != nil {
		return err
	}
	s.histories = append(s.histories, history)
	return nil
}

func (s *sources) openTables(ctx context.Context, c *client.Client) error {
	configs := slices.Clone(s.plannedTables)
	for i, connect := range s.connects {
		config := pgsink.Config{Connect: connect, Schema: pgsink.DefaultSchema}
		if len(s.schemas) > 0 {
			config.Schema = s.schemas[i]
		}
		configs = append(configs, config)
	}
	precautions, err := c.Operator().Precautions(ctx)
	if err != nil {
		return cli.OperatorError(err)
	}
	for i, config := range configs {
		if err := pgsink.CheckSchema(config.Schema); err != nil {
			return cli.Usagef("--schema: %v", err)
		}
		config.Timeout = tablesTimeout
		tables, err := pgsink.OpenTables(ctx, config, s.own.String())
		if err != nil && i < len(s.plannedTables) {
			err = fmt.Errorf("%w. The plan names these tables. If this machine reaches them in another way, add --no-tables and --postgres", err)
		}
		if err != nil {
			return cli.CodeError{Code: cli.ExitFailed, Err: fmt.Errorf("nothing was done, because a sink's tables cannot be read: %w", err)}
		}
		if slices.ContainsFunc(s.tables, tables.Same) { // a second session would wait for the lock of the first
			_ = tables.Close() // it has only read
			continue
		}
		s.tables = append(s.tables, tables)
		if !s.owns(tables) && !strings.HasPrefix(precautions.GetOrigin(), tables.Cluster) {
			return cli.CodeError{Code: cli.ExitFailed, Err: fmt.Errorf("nothing was done, because %s belong to cluster %s, which is neither "+
				"this cluster nor the one that it was restored from", tables, tables.Cluster)}
		}
	}
	return nil
}

// listExpired returns the command that lists the grants which have expired since the histories'
// end. It has no connection string, because that may contain a password.
func (s *sources) listExpired() string {
	words := []string{"ballast", "dropped", "list"}
	for _, history := range s.histories {
		if history.name == s.temporary {
			words = append(words, "-")
		} else {
			words = append(words, cli.ShellWord(history.name))
		}
	}
	for _, file := range s.identities {
		words = append(words, "--identity", cli.ShellWord(file))
	}
	if s.history != "" {
		words = append(words, "--history", cli.ShellWord(s.history))
	}
	if s.until != "" {
		words = append(words, "--until", cli.ShellWord(s.until))
	}
	return strings.Join(append(words, "--expired"), " ")
}

// owns reports whether tables have this cluster's id, or none yet.
func (s *sources) owns(tables *pgsink.Tables) bool {
	return tables.Cluster == "" || tables.Cluster == s.own.Cluster.String()
}

func (s *sources) close() {
	for _, tables := range s.tables {
		_ = tables.Close() // everything was committed, or must not be
	}
	if s.temporary != "" {
		_ = os.Remove(s.temporary) // it is only a copy
	}
}

func (s *sources) all() (all dropped.Sources) {
	for _, history := range s.histories {
		all.Histories = append(all.Histories, history)
	}
	for _, tables := range s.tables {
		all.Tables = append(all.Tables, tables)
	}
	return all
}
