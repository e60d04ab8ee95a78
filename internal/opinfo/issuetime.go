package opinfo

import (
	"strings"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// IsFirstAttempt reports whether an operation neither is a later attempt nor asks for one.
func IsFirstAttempt(op *ballastv1.Operation) bool {
	return op.GetAttempt() <= 1 && !op.GetRetryRefused()
}

// MayBeInExpiredHistory reports whether an unknown id may have taken effect in history that has
// expired. issued is the time of its call, or 0. A caller's clock may be a minute ahead.
func MayBeInExpiredHistory(answer *ballastv1.GetOperationResponse, issued int64) bool {
	return answer.GetHistoryBegins() != 0 && issued-int64(time.Minute) <= answer.GetHistoryBegins()
}

// IsFarAhead reports whether a request was invalid because its time of issue is more than an hour
// ahead. Members of all releases name the field, but give no reason code.
func IsFarAhead(invalid error) bool {
	return strings.Contains(invalid.Error(), "issued_at: want at most")
}
