// Package postgres connects to users' PostgreSQL servers, and copes with their firewalls, poolers
// and settings.
package postgres

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/ballastdb/ballast/internal/outbound"
)

// Config parses a connection string. It always sets UTF-8 as the encoding. Otherwise the settings
// of the database or role could garble names.
func (env Environment) Config(connect string) (*pgx.ConnConfig, error) {
	config, err := env.parse(connect)
	if err != nil {
		return nil, err
	}
	config.RuntimeParams["client_encoding"] = "UTF8"
	if config.RuntimeParams["application_name"] == "" {
		config.RuntimeParams["application_name"] = "ballast"
	}
	// Prepared statements must not outlive their transaction, because a pooler may run the next one
	// in another session of the server.
	config.DefaultQueryExecMode, config.StatementCacheCapacity, config.DescriptionCacheCapacity = pgx.QueryExecModeDescribeExec, 0, 0
	return config, nil
}

// Connect opens a connection with the environment of the process.
func Connect(ctx context.Context, connect string) (*pgx.Conn, error) {
	return Environment(nil).Connect(ctx, connect)
}

// ConnectWriter is Environment.ConnectWriter with the environment of the process.
func ConnectWriter(ctx context.Context, connect string) (*pgx.Conn, error) {
	return Environment(nil).ConnectWriter(ctx, connect)
}

// Connect opens a connection.
func (env Environment) Connect(ctx context.Context, connect string) (*pgx.Conn, error) {
	return env.connectWith(ctx, connect, outbound.Dialer())
}

// ConnectWriter opens a connection for a caller that sends much data, and has timeouts of its own.
// A server that waits for a lock reads nothing, which the kernel would mistake for a dead peer.
func (env Environment) ConnectWriter(ctx context.Context, connect string) (*pgx.Conn, error) {
	dialer := outbound.Dialer()
	dialer.Control = nil
	return env.connectWith(ctx, connect, dialer)
}

func (env Environment) connectWith(ctx context.Context, connect string, dialer *net.Dialer) (*pgx.Conn, error) {
	config, err := env.Config(connect)
	if err != nil {
		return nil, err
	}
	config.DialFunc = dialer.DialContext
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, &connectError{err}
	}
	return conn, nil
}

// connectError says each reason once and in one line. The driver repeats them for each address,
// with and without TLS.
type connectError struct{ err error }

func (e *connectError) Unwrap() error { return e.err }

func (e *connectError) Error() string {
	lines := strings.Split(e.err.Error(), "\n\t")
	var reasons []string
	for i, reason := range lines[1:] {
		// If the server has no TLS and TLS is optional, the real reason comes next.
		if withoutTLS := strings.HasSuffix(reason, "server refused TLS connection") && i+2 < len(lines); !withoutTLS &&
			!slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}
	return strings.TrimSpace(lines[0] + " " + strings.Join(reasons, "; "))
}

// WithoutTransactions reports whether the error comes from a PgBouncer that allows no transactions.
func WithoutTransactions(err error) bool {
	var server *pgconn.PgError
	return errors.As(err, &server) && strings.Contains(server.Message, "statement pooling mode")
}

// Pooled reports whether there is a pooler, such as PgBouncer, in between. If so, the server's
// process id differs from the one reported when connecting.
func Pooled(ctx context.Context, conn *pgx.Conn) (bool, error) {
	result := conn.PgConn().Exec(ctx, "SELECT pg_backend_pid()")
	var pid string
	if result.NextResult() {
		for reader := result.ResultReader(); reader.NextRow(); {
			pid = string(reader.Values()[0])
		}
	}
	if err := result.Close(); err != nil {
		return false, err
	}
	return pid != fmt.Sprint(conn.PgConn().PID()), nil
}

// Code returns the SQLSTATE of an error, empty if it is not from the server.
func Code(err error) string {
	var server *pgconn.PgError
	if !errors.As(err, &server) {
		return ""
	}
	return server.Code
}
