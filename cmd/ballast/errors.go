package main

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/spelling"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/migrate/importer"
)

// exitCode returns the exit code for the error of a verb.
func exitCode(err error) int {
	var coded cli.CodeError
	var usage cli.UsageError
	var importUsage *importer.UsageError
	switch {
	case err == nil:
		return cli.ExitDone
	case errors.As(err, &coded):
		return coded.Code
	case errors.As(err, &usage), errors.As(err, &importUsage):
		return cli.ExitUsage
	case errors.Is(err, client.ErrUnknownOutcome):
		return cli.ExitUnknown
	case cli.RoleRefused(err):
		return cli.ExitFailed
	case errors.Is(err, client.ErrInvalid):
		return cli.ExitUsage
	case errors.Is(err, client.ErrUnavailable), errors.Is(err, client.ErrNotDone), errors.Is(err, context.DeadlineExceeded):
		return cli.ExitUnavailable
	}
	return cli.ExitFailed
}

// flagError explains a wrong flag: a negative amount, a misspelt name or a value of another kind.
func flagError(cmd *cobra.Command, err error) error {
	// The flag may be right for the command that the user meant.
	if words := cmd.Flags().Args(); len(words) > 0 && cli.NeedsVerb(cmd) {
		return cli.ChooseVerb(cmd, words)
	}
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() != "" &&
		strings.Trim(unknown.GetSpecifiedShortnames(), "0123456789.,") == "" {
		return cli.Usagef("-%s is not a flag; amounts are positive: debit lowers a balance, credit raises it.\n"+
			"If -%[1]s is an account or an id, write all flags first, then --, then the arguments", unknown.GetSpecifiedShortnames())
	}
	if errors.As(err, &unknown) {
		if near := spelling.Flags(unknown.GetSpecifiedName(), cmd.Flags()); near != nil {
			return cli.Usagef("unknown flag: --%s. Did you mean %s?", unknown.GetSpecifiedName(), strings.Join(near, " or "))
		}
	}
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		name, value := invalid.GetFlag().Name, invalid.GetValue()
		if mixedUp := mixUpOf(cmd, name, value); mixedUp != nil {
			return mixedUp
		}
		_, notTime := timetext.Parse(value)
		switch kind := invalid.GetFlag().Value.Type(); {
		case kind == "duration" && isDigits(value):
			return cli.Usagef("--%s %s: a unit is missing; did you mean %ss?", name, value, value)
		case kind == "duration":
			return cli.Usagef("--%s %q: expected a duration, such as 15m or 1h30m", name, value)
		case strings.HasPrefix(kind, "uint") && notTime == nil:
			return cli.Usagef("--%s takes a sequence number here, not a time", name)
		case strings.HasPrefix(kind, "uint"), kind == "int":
			return cli.Usagef("--%s %q: expected a whole number", name, value)
		}
	}
	return cli.Usagef("%v (see: %s --help)", err, cmd.CommandPath())
}

func isDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// wordedError replaces the text of an error with one for people.
type wordedError struct {
	text string
	err  error
}

func (e wordedError) Error() string { return e.text }

func (e wordedError) Unwrap() error { return e.err }
