package redis

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/callers"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	refusalview "github.com/ballastdb/ballast/views/refusal"
)

// errorLine is the complete line of an error reply.
type errorLine string

func (c errorLine) Error() string { return string(c) }

func refuse(format string, args ...any) error {
	return errorLine("ERR " + fmt.Sprintf(format, args...))
}

// explain converts an error to a reply. Clients decide by its first word. After LOADING they repeat
// the command by themselves, so explain uses it only if this try did nothing.
func explain(err error) reply {
	r := errorReplyOf(err)
	r.isShed = callers.IsShed(err)
	return r
}

func errorReplyOf(err error) reply {
	var said errorLine
	var unknown *client.UnknownOutcomeError
	var wrong *client.InvalidError
	var answered *client.StatusError
	switch {
	case isUnknownAccount(err):
		return failure("%v", err)
	case errors.Is(err, callers.ErrFull): // clients know these words, and try again after a pause
		return failure("ERR max number of clients reached: %v", err)
	case errors.As(err, &said):
		return failure("%s", said)
	case errors.As(err, &unknown):
		id := unknown.IDs[0]
		r := failure("OUTCOME_UNKNOWN The change %s may have taken effect, or may still do so. Ask with BALLAST.OUTCOME %s, or send "+
			"it again with this id. With another id it could take effect twice.", id, id)
		if errors.Is(err, client.ErrPanic) {
			r.text += " The cause: " + panics.CallerMessage
		}
		return r
	case errors.Is(err, client.ErrPanic):
		return failure("ERR Nothing was done: %s", panics.CallerMessage)
	case errors.As(err, &wrong):
		return failure("ERR %s: %s. Nothing was done.", wrong.Field[strings.LastIndexByte(wrong.Field, '.')+1:], wrong.Problem)
	case errors.As(err, &answered):
		switch answered.Code {
		case codes.PermissionDenied:
			return failure("NOPERM %s", answered.Message)
		case codes.Unauthenticated:
			return failure("NOAUTH %s", answered.Message)
		case codes.InvalidArgument:
			return failure("ERR %s. Nothing was done.", answered.Message)
		}
	}
	if isTransient(err) {
		if errors.Is(err, errAfterShed) { // the library would blame a deadline
			err = errAfterShed
		}
		return failure("LOADING Nothing was done by this try of this command, but earlier tries or other commands may have taken effect. "+
			"Repeat it with the same id after a pause. %v", err)
	}
	return failure("ERR %v", err)
}

// asksForRetry reports whether the reply says that the cluster gave no final answer.
func (r reply) asksForRetry() bool {
	return r.kind == errorReply && (strings.HasPrefix(r.text, "LOADING ") || strings.HasPrefix(r.text, "OUTCOME_UNKNOWN "))
}

// isTransient reports whether nothing was done and another attempt may succeed.
func isTransient(err error) bool {
	for _, cause := range []error{client.ErrNotDone, client.ErrUnavailable, client.ErrClosed, context.Canceled, context.DeadlineExceeded} {
		if errors.Is(err, cause) {
			return true
		}
	}
	return false
}

// refusal returns the line that says why an operation was refused. Its first word is the result's
// code. name is the id that the caller gave, if any. scale is that of the operation's step.
func (c *session) refusal(ctx context.Context, op *ballastv1.Operation, r *ballastv1.Result, name string, scale uint32) string {
	word := strings.TrimPrefix(r.GetCode().String(), "RESULT_CODE_")
	refused := &refusalview.Refused{Op: op, Result: r, Scale: scale}
	switch isRepeat, err := refused.LookUpRepeat(ctx, c.caller.Client); {
	case r.GetCode() == ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS:
		word = "INSUFFICIENT"
	case r.GetCode() != ballastv1.ResultCode_RESULT_CODE_CONFLICT, isRepeat:
	case isTransient(err):
		return fmt.Sprintf("%s The id %s took effect before. Nothing moved now.", word, op.GetId())
	case r.GetSequence() != 0:
		return fmt.Sprintf("%s The id %s took effect before, for another change. Nothing moved now. %s. Another change needs another id.",
			word, op.GetId(), opinfo.RetryAfterRestore)
	default:
		return fmt.Sprintf("%s The id %s was refused before, for another change. Nothing moved. Another change needs another id.",
			word, op.GetId())
	}
	why := refused.Explain()
	if why.ComparesAmounts() && scale == 0 { // the library's text has minor units, as the command does
		why.Cause = strings.TrimPrefix(client.DescribeRefusal(r), "refused: "+opinfo.CodeInWords(r.GetCode())+": ")
	}
	line := fmt.Sprintf("%s %s. Nothing moved.", word, why.Cause)
	if why.Remedy != "" {
		line += " " + why.Remedy + "."
	}
	if attempt := max(op.GetAttempt(), 1); why.Transient() && name != "" && !op.GetRetryRefused() {
		line += fmt.Sprintf(" This is final for attempt %d of %s: to try again, send it with attempt %d.", attempt, name, attempt+1)
		if byStandby(r) {
			line += " First check that Redis has not applied it. If the mover brings such ids, the same call is enough after the switch."
		}
	}
	return line
}
