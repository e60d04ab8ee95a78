// Command ballastd is one member of a Ballast cluster.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/cmd/ballastd/internal/logqueue"
	"github.com/ballastdb/ballast/cmd/internal/manpages"
	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/diskpolicy"
)

// Exit codes. docs/reference/configuration.md describes them.
const (
	exitDone   = 0
	exitFailed = 1
	exitUsage  = 2
	// exitConfig is EX_CONFIG of sysexits.h: starting the program again does not help.
	exitConfig = 78
)

// stdio are the process's streams and environment, or a test's.
type stdio struct {
	out, err  io.Writer
	lookupEnv func(string) (string, bool)
	// environment has the form of os.Environ.
	environment []string
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], stdio{out: os.Stdout, err: os.Stderr, lookupEnv: os.LookupEnv, environment: os.Environ()})
	stop()
	os.Exit(code)
}

const rootHelp = `One member of a Ballast cluster. For a whole test cluster: ballast dev.

Run each command as the member's user. With the package, type this as root:
runuser -u ballast -- ballastd ...

Exit codes: 0 done, or stopped by SIGTERM or SIGINT; 1 failed: start it again;
2 wrong usage; 78 the configuration, the data directory or the program's version
is wrong: correct that first. If members keep crashing, see
docs/runbooks/every-member-crashes.md.`

// newRoot returns "ballastd" with its verbs. member is the verb "run".
func newRoot(io stdio, member *cobra.Command) *cobra.Command {
	root := &cobra.Command{
		Use:   "ballastd",
		Short: "One member of a Ballast cluster",
		Long:  rootHelp,
		Example: "  ballastd init --config FILE --cluster-id UUID --name node-1  # once\n" +
			"  ballastd run --config /etc/ballast/ballastd.toml",
		Version:       version.String(),
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.SetVersionTemplate("ballastd {{.Version}}\n")
	root.SetFlagErrorFunc(flagError)
	root.SetOut(io.out)
	root.SetErr(io.err)
	root.CompletionOptions.HiddenDefaultCmd = true
	root.AddCommand(initCommand(io), member, configCommand(io), convertLogCommand(io), recoverCommand(io),
		snapshotCommand(io), restoreCommand(io), backupCommand(io), archiveCommand(io), historyCommand(io),
		joinLogsCommand(io), versionCommand(io), manpages.Command(failed))
	return root
}

// run executes args and returns the exit code.
func run(ctx context.Context, args []string, io stdio) int {
	log := logqueue.New(io.err)
	defer log.Flush()
	member := runCommand(io, log)
	root := newRoot(io, member)
	root.SetArgs(args)

	if chosen, _, _ := root.Find(args); chosen != member { // a member has its own budget
		defer limitGarbage()()
	}
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return exitDone
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "ballastd: %v\n", err)
	return exitCode(err)
}

func exitCode(err error) int {
	var failed *failedError
	var refused *datadir.RefusedError
	var wrong *config.Error
	var outdated *diskpolicy.OutdatedError
	switch {
	case errors.As(err, &refused), errors.As(err, &wrong), errors.As(err, &outdated):
		return exitConfig
	case errors.As(err, &failed):
		return exitFailed
	default: // cobra's own: an unknown command or flag, or a missing flag
		return exitUsage
	}
}

// failedError is the error of a command that was used correctly and failed.
type failedError struct{ error }

func (e *failedError) Unwrap() error { return e.error }

func failed(err error) error {
	if err == nil {
		return nil
	}
	return &failedError{err}
}
