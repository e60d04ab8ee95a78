package workercmd

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/workers/runner"
	"github.com/ballastdb/ballast/workers/workersfile"
)

const workersRunHelp = `Run every section of a workers.toml in this process, until you stop it: the archive and its trial restore, top-ups
and sinks. Each section has the flags of its single command, and its own connections and variables. A section that fails is
restarted alone, and ballast status shows its problem. docs/operating/workers.md describes the file.`

// NewWorkersCommand returns "ballast workers" with its verbs.
func NewWorkersCommand(a *cli.App, commands Commands) *cobra.Command {
	state := string(runner.DefaultState)
	run := &cobra.Command{
		Use: "run FILE", Short: "Run all workers of a host", Long: workersRunHelp,
		Example: "  ballast workers run workers.toml --state ./workers-state",
		Args:    cli.Args("FILE"),
		// Each section checks the credentials, because it may have its own.
		PersistentPreRunE: func(*cobra.Command, []string) error { return nil },
		RunE: func(cmd *cobra.Command, args []string) error {
			return commands.RunWorkers(cmd.Context(), a, a.Caller(), args[0], state)
		},
	}
	stop := &cobra.Command{
		Use: "stop SECTION", Short: "Stop one kind of worker on this host",
		Long: "Stop one section of ballast workers run on this host, and wait until it has ended. It stays stopped until " +
			"ballast workers start, also after a reboot. This needs no cluster. Other hosts take over, unless you stop the section there too.",
		Example: "  sudo ballast workers stop topup",
		Args:    cli.Args("SECTION"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := isStopped(state, args[0]); err != nil {
				return err
			}
			wasRunning, err := runner.State(state).Stop(cmd.Context(), args[0])
			if err != nil {
				return explainState(err)
			}
			if !wasRunning {
				a.Note("%s was not running on this host, and will not start", args[0])
			}
			return writeSection(a, args[0], "stopped")
		},
	}
	start := &cobra.Command{
		Use: "start SECTION", Short: "Start a stopped worker on this host again",
		Long:    "Undo ballast workers stop. If ballast workers run has the section, it starts the section within a second.",
		Example: "  sudo ballast workers start topup",
		Args:    cli.Args("SECTION"),
		RunE: func(_ *cobra.Command, args []string) error {
			stopped, err := isStopped(state, args[0])
			if err != nil {
				return err
			}
			if !stopped {
				a.Note("%s was not stopped on this host", args[0])
			} else if err := runner.State(state).Start(args[0]); err != nil {
				return explainState(err)
			}
			return writeSection(a, args[0], "started")
		},
	}
	for _, cmd := range []*cobra.Command{run, stop, start} {
		cmd.Flags().StringVar(&state, "state", state, "`directory` that records stopped sections")
	}
	return cli.Noun("workers", "Run the archive, top-ups and sinks in one process", run, stop, start)
}

// isStopped also checks the name of the section, and the directory.
func isStopped(state, section string) (bool, error) {
	if err := checkSection(runner.State(state).Sections(), section); err != nil {
		return false, err
	}
	stopped, err := runner.State(state).Stopped(section)
	if errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("nothing was changed, because no workers have run with the state directory %s. Give the same "+
			"--state as to ballast workers run. For ballast dev, that is .ballast-dev/workers", state)
	}
	return stopped, explainState(err)
}

// checkSection accepts a section that has run here, or that a plan may bring later. If the sections
// have names of their own, the name of a kind would stop none of them.
func checkSection(known []string, section string) error {
	if slices.Contains(known, section) {
		return nil
	}
	if slices.ContainsFunc(known, func(name string) bool { return workersfile.CheckName(name) != nil }) {
		return cli.Usagef("There is no section [%s] here: expected one of %s.", section, strings.Join(known, ", "))
	}
	if err := workersfile.CheckName(section); err != nil {
		return cli.Usagef("%v", err)
	}
	return nil
}

func explainState(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: run the command with sudo, or give another --state", err)
	}
	return err
}

func writeSection(a *cli.App, section, state string) error {
	g := &render.Grid{Columns: []render.Column{{Name: "section"}, {Name: "state"}}}
	g.Add(section, state)
	return a.Write(g, map[string]string{"section": section, "state": state})
}
