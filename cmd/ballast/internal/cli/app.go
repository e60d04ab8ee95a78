// Package cli has what the commands of ballast share: the flags of all commands, the connection to
// the cluster, output, errors and exit codes.
package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/render"
)

const (
	// DefaultEndpoints are the addresses of ballast dev.
	DefaultEndpoints = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403"
	defaultTimeout   = 5 * time.Second
)

// Streams is the input and output of a run.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
}

// App is what the commands of one run share.
type App struct {
	Streams
	output    string
	Wide      bool // tables have all columns
	Raw       bool // CSV keeps formulas
	endpoints string
	flags     *pflag.FlagSet
	Timeout   time.Duration
	// CA, Cert and key are the TLS files. Either all or none are set, or CA with a token.
	CA, Cert, key string

	Format render.Format
	// DryRun means that the command has --dry-run. Its client then sends no operation.
	DryRun bool
	// unsent means that the command makes an operation, and has not passed it to the client yet.
	unsent bool
	client *client.Client
	// sectionEnv has the variables of a section: see NewSection.
	sectionEnv map[string]string
}

// AddFlags defines the flags that all commands have.
func (a *App) AddFlags(flags *pflag.FlagSet) {
	a.flags = flags
	flags.StringVarP(&a.output, "output", "o", "table", "`format`: wide, json, csv, xlsx")
	flags.BoolVar(&a.Raw, "raw", false, "write and read CSV without an apostrophe before text that looks like a formula")
	endpoints := cmp.Or(a.Getenv("BALLAST_ENDPOINTS"), DefaultEndpoints)
	flags.StringVar(&a.endpoints, "endpoints", endpoints, "members' client `addresses`; also BALLAST_ENDPOINTS")
	durationflag.Var(flags, &a.Timeout, "timeout", defaultTimeout, "how long to wait for the cluster")
	flags.StringVar(&a.CA, "ca", a.Getenv("BALLAST_CA"), "CA certificate that signed the members' certificates, a `file`; also BALLAST_CA")
	flags.StringVar(&a.Cert, "cert", a.Getenv("BALLAST_CERT"), "your certificate, a `file`; also BALLAST_CERT")
	flags.StringVar(&a.key, "key", a.Getenv("BALLAST_KEY"), "your private key, a `file`; also BALLAST_KEY")

	MarkRare(flags, "docs/reference/cli.md", "ca", "cert", "key", "raw")
}

// NoAddresses reports whether neither a flag nor the environment names the members.
func (a *App) NoAddresses() bool {
	return !a.flags.Changed("endpoints") && a.Getenv("BALLAST_ENDPOINTS") == ""
}

// CheckFlags checks the flags that all commands have, and chooses the format of the output.
func (a *App) CheckFlags(ofCommand *pflag.FlagSet) (err error) {
	a.flags = ofCommand
	switch a.output {
	case string(FormatWorkbook):
		a.Format = FormatWorkbook
	case "wide":
		a.Format, a.Wide = render.Table, true
	default:
		if a.Format, err = render.ParseFormat(a.output); err != nil {
			return Usagef("-o %q: expected table, wide, json, csv or xlsx", a.output)
		}
	}
	if a.Timeout <= 0 {
		return Usagef("--timeout %s: it must be positive, such as 5s", a.Timeout)
	}
	if a.tokenFromEnvironment() != "" || a.Getenv(tokenFileVariable) != "" {
		return nil // credentials checks the files, for the commands that connect
	}
	if given := []string{a.CA, a.Cert, a.key}; slices.Contains(given, "") && strings.Join(given, "") != "" {
		return Usagef("--ca %q, --cert %q, --key %q: give all three, or none. With BALLAST_TOKEN, give only --ca", a.CA, a.Cert, a.key)
	}
	return nil
}

// Connect returns the client of this run.
func (a *App) Connect() (*client.Client, error) {
	if a.client != nil {
		return a.client, nil
	}
	options, err := a.credentials()
	if err != nil {
		return nil, err
	}
	if a.DryRun {
		options = append(options, client.WithHook(refuseChanges))
	} else if a.unsent {
		options = append(options, client.WithHook(a.noteSending))
	}
	c, err := client.New([]string{a.endpoints}, append(options, client.WithTimeout(a.Timeout), client.WithoutChargesDir())...)
	if err != nil {
		if a.Cert != "" {
			return nil, Usagef("--endpoints %q, --ca %s, --cert %s, --key %s: %v", a.endpoints, a.CA, a.Cert, a.key, err)
		}
		if a.CA != "" {
			return nil, Usagef("--endpoints %q, --ca %s: %v", a.endpoints, a.CA, err)
		}
		return nil, Usagef("--endpoints %q: %v", a.endpoints, err)
	}
	a.client = c
	return c, nil
}

// refuseChanges keeps a command that has --dry-run from writing, whatever its own code does.
func refuseChanges(ctx context.Context, call client.Call, next func(context.Context) error) error {
	if isChange(call) {
		return errors.New("--dry-run allows no change")
	}
	return next(ctx)
}

func (a *App) noteSending(ctx context.Context, call client.Call, next func(context.Context) error) error {
	if isChange(call) {
		a.unsent = false
	}
	return next(ctx)
}

// isChange also holds for the refund of a reference, whose operations the leader makes.
func isChange(call client.Call) bool { return len(call.Operations) > 0 || call.ID != "" }

// Close closes the client, if a command has used it.
func (a *App) Close() {
	if a.client != nil {
		_ = a.client.Close() // the run is over, and nothing depends on it
	}
}

// Verb is the body of a command that talks to the cluster.
type Verb func(ctx context.Context, c *client.Client, args []string) error

// WithTimeout runs a verb with a client. --timeout limits the whole verb.
func (a *App) WithTimeout(do Verb) func(*cobra.Command, []string) error {
	return a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		ctx, cancel := context.WithTimeout(ctx, a.Timeout)
		defer cancel()
		return do(ctx, c, args)
	})
}

// TimeoutAdvice suggests a longer --timeout if a command has failed after all of one that is
// shorter than the default. Otherwise it returns "".
func (a *App) TimeoutAdvice(waited time.Duration) string {
	if a.Timeout >= defaultTimeout || waited < a.Timeout {
		return ""
	}
	return fmt.Sprintf("--timeout %s may be too short, because it includes the time to connect. Try a longer timeout: the default is %s.",
		a.Timeout, defaultTimeout)
}

// Connected runs a verb with a client. --timeout limits each call, but not the whole verb.
func (a *App) Connected(do Verb) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		a.DryRun, _ = cmd.Flags().GetBool("dry-run") // false if the command has no such flag
		a.unsent = cmd.Flag("retry-refused") != nil
		c, err := a.Connect()
		if err != nil {
			return err
		}
		if err := a.checkMonthsIfNew(cmd.Context(), c, cmd.Flags()); err != nil {
			return err
		}
		err = do(cmd.Context(), c, args)
		if err != nil && cmd.Context().Err() != nil && a.unsent {
			operation := "the operation"
			if id := cmd.Flag("id").Value.String(); id != "" {
				operation = "operation " + id
			}
			return fmt.Errorf("interrupted before %s was sent, so nothing was done by this call: %w", operation, err)
		}
		return err
	}
}

// Write writes the result of a verb.
func (a *App) Write(grid *render.Grid, value any) error {
	if a.Format == FormatWorkbook {
		return a.writeWorkbook(grid)
	}
	if grid != nil {
		grid.Wide, grid.Screen = a.Wide, screenWidth(a.Out)
		grid.Raw = a.Raw
		if a.Format == render.Table && len(grid.Rows) == 0 {
			a.Note("There are none.")
			return nil
		}
	}
	return render.Write(a.Out, a.Format, grid, value)
}

// Note tells the user something that is not part of the output.
func (a *App) Note(format string, args ...any) { Sayf(a.Err, 2, format, args...) }

// tokenFileVariable names a file with the caller's token, which is read again while a command runs.
const tokenFileVariable = "BALLAST_TOKEN_FILE"

// tokenFromEnvironment returns the caller's token, if any. It has no flag, because other users can
// read the arguments of a process.
func (a *App) tokenFromEnvironment() client.Token {
	return client.Token(strings.TrimSpace(a.Getenv("BALLAST_TOKEN")))
}

// credentials returns the options that identify the caller: a certificate, a token or nothing.
func (a *App) credentials() ([]client.Option, error) {
	file := a.Getenv(tokenFileVariable)
	variable := "BALLAST_TOKEN"
	if file != "" {
		variable = tokenFileVariable
	}
	switch token := a.tokenFromEnvironment(); {
	case token != "" && file != "":
		return nil, Usagef("Both BALLAST_TOKEN and BALLAST_TOKEN_FILE are set. Unset one of them.")
	case token == "" && file == "" && a.CA == "":
		return nil, nil
	case token == "" && file == "":
		return []client.Option{client.WithTLS(a.CA, a.Cert, a.key)}, nil
	case a.Cert != "" || a.key != "": // choosing one could give more rights than the caller meant
		return nil, Usagef("Use a token or a certificate, not both.\nUnset %s, or BALLAST_CERT and BALLAST_KEY (--cert, --key).", variable)
	case a.CA == "":
		return nil, Usagef("A token is sent only over TLS. Set BALLAST_CA, or unset %s.", variable)
	case file != "":
		return []client.Option{client.WithTokenFile(a.CA, file)}, nil
	case strings.ContainsFunc(string(token), func(r rune) bool { return r <= ' ' || r > '~' }):
		return nil, Usagef("BALLAST_TOKEN is not a token: it has spaces or special characters.")
	default:
		return []client.Option{client.WithToken(a.CA, token)}, nil
	}
}
