// Package callfailures counts the calls that fail on their way in, by port, cause and caller. Such
// calls reach no handler, or their callers leave before the answer, so no other metric shows them.
// docs/runbooks/caller-fails.md lists the causes for operators.
package callfailures

import (
	"errors"
	"time"
)

// Cause says why a call failed. It is a label in metrics, so its values never change.
type Cause string

// Causes.
const (
	Handshake            Cause = "handshake"
	NoCredentials        Cause = "no_credentials"
	CertificateExpired   Cause = "certificate_expired"
	CertificateUntrusted Cause = "certificate_untrusted"
	CertificateWithdrawn Cause = "certificate_withdrawn"
	TokenRefused         Cause = "token_refused"
	TokenUnchecked       Cause = "token_unchecked"
	Denied               Cause = "denied"
	BadRequest           Cause = "bad_request"
	Deadline             Cause = "deadline"
	// Overloaded is a call or a connection that the member had no time for.
	Overloaded Cause = "overloaded"
)

// Healthy callers meet some causes now and then, so these causes need frequent failures to count as
// persistent.
const longPause, shortPause = time.Minute, 15 * time.Second

var causes = map[Cause]struct {
	// pause is the longest time between two failures of one streak. 0: no streak is reported.
	pause    time.Duration
	text, do string
}{
	Handshake: {
		longPause, "the TLS handshake fails",
		"make the caller use TLS 1.3, trust the cluster's ca.crt, and dial a name that the member's certificate lists",
	},
	NoCredentials: {longPause, "the caller sends neither a certificate nor a token", "give the caller a token: ballast token create"},
	CertificateExpired: {
		longPause, "the caller's certificate has expired, or is not valid yet",
		"renew the caller's certificate: ballast certs renew --ca-dir ca FILE; if it is new, check the clocks",
	},
	CertificateUntrusted: {
		longPause, "the caller's certificate does not belong to this cluster",
		"check the caller's addresses, or give it a certificate of this cluster: ballast certs issue",
	},
	CertificateWithdrawn: {
		longPause, "the caller's certificate is withdrawn",
		"stop that caller, or give it a certificate with another name: ballast certs issue",
	},
	TokenRefused: {longPause, "the caller's token is unknown, revoked or expired", "give the caller a valid token: ballast token list"},
	// The member is at fault, and reports its own condition.
	TokenUnchecked: {},
	Denied:         {longPause, "the caller lacks the role or the ledger for them", "read the caller's errors, which name what it lacks"},
	BadRequest:     {shortPause, "the requests are malformed, too large or unknown", "read the caller's errors, which say what is wrong"},
	// The member reports one condition for all callers.
	Overloaded: {pause: shortPause},
	Deadline: {
		shortPause, "the caller stops waiting before the answer",
		"raise the caller's timeout above request_seconds in the metrics, or find out what slows the cluster down",
	},
}

// Text describes the cause in one clause.
func (c Cause) Text() string { return causes[c].text }

// Remedy says what an operator should do about the cause.
func (c Cause) Remedy() string { return causes[c].do }

// Error is the reason for rejecting a caller, with what a Counter needs to know.
type Error struct {
	Cause Cause
	// Caller is the caller's name as in entries, or empty. The name must be proven, so that a
	// stranger cannot choose a label.
	Caller string
	Err    error
}

func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns the reason.
func (e *Error) Unwrap() error { return e.Err }

// Of returns the cause and the caller of an *Error. Any other error has the cause otherwise.
func Of(err error, otherwise Cause) (cause Cause, caller string) {
	if e, is := errors.AsType[*Error](err); is {
		return e.Cause, e.Caller
	}
	return otherwise, ""
}
