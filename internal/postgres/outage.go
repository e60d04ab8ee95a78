package postgres

import (
	"errors"
	"io"
	"net"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// NotConnected reports whether connecting failed without an error from a server.
func NotConnected(err error) bool {
	var connecting *pgconn.ConnectError
	return errors.As(err, &connecting) && Code(err) == ""
}

// Away reports whether connecting failed as it does during a restart or a failover, and not because
// of a setting such as a certificate. A proxy without a server hangs up, or does not answer.
func Away(err error) bool {
	return failedTo(err, "dial") || broken(err) || late(err) || onlyStandby(err)
}

// Interrupted reports whether a session that only reads was ended or refused by an outage, so that
// the same queries may work later.
func Interrupted(err error) bool {
	switch code := Code(err); code {
	case "":
		return Away(err)
	case "57P01", "57P02", "57P03", "53300", "25P03", "25P04", "40001":
		return true
	default:
		return strings.HasPrefix(code, "08") && !WithoutTransactions(err)
	}
}

// Reason explains a temporary error.
func Reason(err error) string {
	switch code := Code(err); {
	case code == "25006":
		return "this server takes no writes: it is a standby, or default_transaction_read_only is on; " +
			"target_session_attrs=read-write in the connection string finds the primary"
	case code == "57P01", code == "57P02", code == "57P03":
		return "the server is shutting down or starting"
	case code == "53300":
		return "the server has no connection left"
	case code == "25P03", code == "25P04":
		return "the server ended a transaction that took too long"
	case code == "55P03":
		return "another transaction holds a lock on the tables, such as a long report or a dump"
	case code != "":
		return "the server refuses for now"
	case onlyStandby(err):
		return "a server answers, but it is a standby or read-only"
	case failedTo(err, "dial"):
		return "no server answers at this address"
	case late(err):
		return "the server did not answer in time: the connection was dropped, or a lock is in the way"
	}
	return "the connection broke"
}

func failedTo(err error, operation string) bool {
	var network *net.OpError
	return errors.As(err, &network) && network.Op == operation
}

// broken includes a connection that the driver has closed after an error that it did not return.
func broken(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || failedTo(err, "read") || failedTo(err, "write") ||
		errors.Is(err, pgconn.ErrConnClosed)
}

func late(err error) bool {
	var network net.Error
	return pgconn.Timeout(err) || errors.As(err, &network) && network.Timeout()
}

// onlyStandby reports whether target_session_attrs rejected a server.
func onlyStandby(err error) bool {
	return NotConnected(err) && (errors.Is(err, pgconn.ErrReadOnlyConnection) || errors.Is(err, pgconn.ErrStandbyConnection))
}
