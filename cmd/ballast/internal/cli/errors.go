package cli

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/grpctext"
	"github.com/ballastdb/ballast/internal/tokensecret"
)

// Exit codes, documented in docs/reference/cli.md.
const (
	ExitDone        = 0
	ExitFailed      = 1
	ExitUsage       = 2
	ExitUnavailable = 3
	ExitUnknown     = 4
	// exit codes of reconcile
	ExitDiffers     = 5
	ExitNotCompared = 6
)

// UsageError means that the command line is wrong.
type UsageError struct{ text string }

func (e UsageError) Error() string { return e.text }

// Usagef returns a UsageError.
func Usagef(format string, args ...any) error { return UsageError{text: fmt.Sprintf(format, args...)} }

// CodeError carries an exit code that a verb chose. If Err is nil, the verb has already shown
// everything.
type CodeError struct {
	Code int
	Err  error
}

func (e CodeError) Error() string {
	if e.Err == nil {
		return ""
	}
	return e.Err.Error()
}

func (e CodeError) Unwrap() error { return e.Err }

// RoleRefused reports whether this certificate may not make the call. Neither a retry nor another
// member helps then.
func RoleRefused(err error) bool {
	var status *client.StatusError
	return errors.As(err, &status) && (status.Code == codes.PermissionDenied || status.Code == codes.Unauthenticated)
}

// NeedsTLS reports whether a call without TLS may have reached a member that requires it: that
// member closes the connection, so gRPC misses the server's preface. A timeout does not count.
func NeedsTLS(err error) bool {
	return err != nil && strings.Contains(grpctext.Plain(err.Error()), "server preface")
}

// noSuchService explains a wrong port.
const noSuchService = "this is not a member's client address (or, to form a cluster, its operator address): it may be the address " +
	"for other members, or that of another program"

// InWords returns an error's text for people, without gRPC's own terms for connections and codes,
// and without the secrets of tokens.
func InWords(err error) string {
	text := err.Error()
	if status, ok := errors.AsType[*client.StatusError](err); ok {
		text = strings.ReplaceAll(text, status.Error(), statusInWords(status))
	}
	if errors.Is(err, context.DeadlineExceeded) {
		text = strings.ReplaceAll(text, context.DeadlineExceeded.Error(), "no answer in time")
	}
	if errors.Is(err, context.Canceled) {
		text = cancellation.ReplaceAllString(text, "the command was canceled")
	}
	return tokensecret.Redact(text)
}

// cancellation matches the error of a canceled call, which the call's last try may repeat.
var cancellation = regexp.MustCompile(`context canceled(: \S+: context canceled)?`)

// statusInWords returns what a member answered, or what prevented the call. It omits the code's
// name if the message is clear enough.
func statusInWords(status *client.StatusError) string {
	text := grpctext.Plain(status.Message)
	switch {
	case status.Code == codes.Unimplemented && strings.Contains(text, "unknown service"):
		text = noSuchService
	case status.Code == codes.Unimplemented:
		text += ". If the member runs an older release, upgrade all members"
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

// OperatorError distinguishes a change that the cluster refused from a cluster that cannot be
// reached. Only the second may be temporary.
func OperatorError(err error) error {
	var status *client.StatusError
	if !errors.As(err, &status) {
		return err
	}
	switch status.Code {
	case codes.FailedPrecondition, codes.AlreadyExists, codes.InvalidArgument, codes.NotFound, codes.PermissionDenied:
		return CodeError{Code: ExitFailed, Err: err}
	default:
		return err
	}
}
