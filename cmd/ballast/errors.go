package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/importer"
	"github.com/ballastdb/ballast/internal/grpctext"
	"github.com/ballastdb/ballast/internal/spelling"
	"github.com/ballastdb/ballast/internal/timetext"
)

// Exit codes, documented in docs/reference/cli.md.
const (
	exitDone        = 0
	exitFailed      = 1
	exitUsage       = 2
	exitUnavailable = 3
	exitUnknown     = 4
	// exit codes of reconcile
	exitDiffers     = 5
	exitNotCompared = 6
)

// usageError means that the command line is wrong.
type usageError struct{ text string }

func (e usageError) Error() string { return e.text }

func usagef(format string, args ...any) error { return usageError{text: fmt.Sprintf(format, args...)} }

// codeError carries an exit code that a verb chose. If err is nil, the verb has already shown
// everything.
type codeError struct {
	code int
	err  error
}

func (e codeError) Error() string {
	if e.err == nil {
		return ""
	}
	return e.err.Error()
}

func (e codeError) Unwrap() error { return e.err }

// exitCode returns the exit code for the error of a verb.
func exitCode(err error) int {
	var coded codeError
	var usage usageError
	var importUsage *importer.UsageError
	switch {
	case err == nil:
		return exitDone
	case errors.As(err, &coded):
		return coded.code
	case errors.As(err, &usage), errors.As(err, &importUsage):
		return exitUsage
	case errors.Is(err, client.ErrUnknownOutcome):
		return exitUnknown
	case roleRefused(err):
		return exitFailed
	case errors.Is(err, client.ErrInvalid):
		return exitUsage
	case errors.Is(err, client.ErrUnavailable), errors.Is(err, client.ErrNotDone), errors.Is(err, context.DeadlineExceeded):
		return exitUnavailable
	}
	return exitFailed
}

// roleRefused reports whether this certificate may not make the call. Neither a retry nor another
// member helps then.
func roleRefused(err error) bool {
	var status *client.StatusError
	return errors.As(err, &status) && (status.Code == codes.PermissionDenied || status.Code == codes.Unauthenticated)
}

// flagError explains a wrong flag: a negative amount, a misspelt name or a value of another kind.
func flagError(cmd *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() != "" &&
		strings.Trim(unknown.GetSpecifiedShortnames(), "0123456789.,") == "" {
		return usagef("-%s is not a flag; amounts are positive: debit lowers a balance, credit raises it", unknown.GetSpecifiedShortnames())
	}
	if errors.As(err, &unknown) {
		if near := spelling.Flags(unknown.GetSpecifiedName(), cmd.Flags()); near != nil {
			return usagef("unknown flag: --%s. Did you mean %s?", unknown.GetSpecifiedName(), strings.Join(near, " or "))
		}
	}
	var invalid *pflag.InvalidValueError
	if errors.As(err, &invalid) {
		name, value := invalid.GetFlag().Name, invalid.GetValue()
		_, notTime := timetext.Parse(value)
		switch kind := invalid.GetFlag().Value.Type(); {
		case kind == "duration" && isDigits(value):
			return usagef("--%s %s: a unit is missing; did you mean %ss?", name, value, value)
		case kind == "duration":
			return usagef("--%s %q: expected a duration, such as 15m or 1h30m", name, value)
		case strings.HasPrefix(kind, "uint") && notTime == nil:
			return usagef("--%s takes a sequence number here, not a time", name)
		case strings.HasPrefix(kind, "uint"), kind == "int":
			return usagef("--%s %q: expected a whole number", name, value)
		}
	}
	return usagef("%v (see: %s --help)", err, cmd.CommandPath())
}

func isDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// args requires the named arguments. If the last name ends in "...", it stands for one or more. If
// it is in brackets, it is optional.
func args(names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, given []string) error {
		least, most := 0, len(names)
		for _, name := range names {
			if name[0] != '[' {
				least++
			}
			if strings.HasSuffix(strings.TrimSuffix(name, "]"), "...") {
				most = 1 << 20
			}
		}
		switch {
		case len(given) < least:
			return usagef("%s is missing (usage: %s)", names[len(given)], usageOf(cmd))
		case len(given) > most:
			return usagef("unexpected argument %q (usage: %s)", given[most], usageOf(cmd))
		}
		return nil
	}
}

// needsTLS reports whether a call without TLS reached a member that requires it: gRPC then misses
// the server's preface.
func needsTLS(err error) bool { return err != nil && strings.Contains(err.Error(), "server preface") }

// noSuchService explains a wrong port.
const noSuchService = "this is not a member's client address (or, to form a cluster, its operator address): it may be the address " +
	"for other members, or that of another program"

// inWords returns an error's text for people, without gRPC's own terms for connections and codes.
func inWords(err error) string {
	text := err.Error()
	var status *client.StatusError
	if errors.As(err, &status) {
		text = strings.ReplaceAll(text, status.Error(), statusInWords(status))
	}
	if errors.Is(err, context.DeadlineExceeded) {
		text = strings.ReplaceAll(text, context.DeadlineExceeded.Error(), "no answer in time")
	}
	return text
}

// statusInWords returns what a member answered, or what prevented the call. It omits the code's
// name if the message is clear enough.
func statusInWords(status *client.StatusError) string {
	text := grpctext.Plain(status.Message)
	switch {
	case status.Code == codes.Unimplemented && strings.Contains(text, "unknown service"):
		text = noSuchService
	case status.Code == codes.DeadlineExceeded:
		text = strings.ReplaceAll(text, context.DeadlineExceeded.Error(), "no answer in time")
	case status.Code == codes.Internal || status.Code == codes.Unknown:
		text = "internal error: " + text
	case text == "":
		text = status.Code.String()
	}
	switch status.Code {
	case codes.InvalidArgument, codes.NotFound, codes.AlreadyExists:
		// Any member would say the same.
		return text
	}
	if status.Endpoint == "" {
		return text
	}
	if misled := grpctext.Misled(status.Endpoint, text); misled != "" {
		text += ". " + misled
	}
	return status.Endpoint + ": " + text
}

// wordedError replaces the text of an error with one for people.
type wordedError struct {
	text string
	err  error
}

func (e wordedError) Error() string { return e.text }

func (e wordedError) Unwrap() error { return e.err }
