package pgsink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/postgres"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// These errors need a person.
var (
	// ErrNoSchema means that the tables do not exist.
	ErrNoSchema = errors.New("the database has no tables for Ballast")
	// ErrOtherVersion means that this program cannot write this version of the tables.
	ErrOtherVersion = errors.New("the tables have a different schema version")
	// ErrOtherCluster means that the tables show another cluster.
	ErrOtherCluster = errors.New("the tables hold data from another cluster")
	// ErrOtherHistory means that the tables have this cluster's id, but other entries.
	ErrOtherHistory = errors.New("the tables have entries that this cluster lacks, as after a restore")
	// ErrOtherSink means that another process writes these tables.
	ErrOtherSink = errors.New("another sink writes these tables")
	// ErrEncoding means that the database cannot store every name.
	ErrEncoding = errors.New("the database does not store UTF-8")
	// ErrPoolMode means that a pooler allows no transactions.
	ErrPoolMode = errors.New("PgBouncer allows no transactions: it must have pool_mode transaction or session")
	// ErrRows means that the tables do not match their position, because something else has changed
	// them.
	ErrRows = errors.New("the tables were changed by something other than this sink")
)

// errMoved means that the position changed since this session read it. A transaction that seemed
// lost did that or, behind a pooler, another sink or a failover.
var errMoved = errors.New("the position stored in the database has changed since the sink read it")

// database is a session with the database. Its lock prevents other sinks from writing.
type database struct {
	conn   *pgx.Conn
	schema string
	// pooled means that there is a pooler in between, which may run each transaction in another
	// session of the server. Then no state is kept in a session. Instead of a lock, the position
	// prevents two sinks from writing the same entries.
	pooled bool
	at     client.Position
	// timeout is how long a transaction may take: Config.Timeout, or the server's limit if that is
	// lower.
	timeout time.Duration
	// accounts is Config.Accounts. labelsAhead means that some rows may have a labels_sequence.
	accounts    func(context.Context, []string) ([]*ballastv1.Account, error)
	labelsAhead bool
	// awaitsRaise and askedForRaise are for noticeRaise.
	awaitsRaise   bool
	askedForRaise time.Time
}

// open starts a session. It checks that the tables belong to this cluster, and reads the position.
// sinkID is a random number that identifies this sink in all its sessions. Call close at the end.
func open(ctx context.Context, c *Config, sinkID int64) (*database, error) {
	connecting, connected := context.WithTimeout(ctx, c.Timeout)
	conn, err := c.Env.ConnectWriter(connecting, c.Connect)
	connected()
	if err != nil {
		return nil, err
	}
	// Long enough for the session of a disconnected sink to end.
	ctx, cancel := context.WithTimeout(ctx, 2*c.Timeout)
	defer cancel()
	d := &database{conn: conn, schema: c.Schema, accounts: c.Accounts, labelsAhead: true}
	if err := d.begin(ctx, c, sinkID); err != nil {
		return nil, errors.Join(err, d.close(c.Timeout))
	}
	return d, nil
}

func (d *database) begin(ctx context.Context, c *Config, sinkID int64) (err error) {
	if d.pooled, err = postgres.Pooled(ctx, d.conn); err != nil {
		return err
	}
	if !d.pooled {
		if err := d.lock(ctx, c, sinkID); err != nil {
			return err
		}
	}
	err = pgx.BeginFunc(ctx, d.conn, func(tx pgx.Tx) error {
		if err := tx.QueryRow(ctx, lowestTimeout, c.Timeout).Scan(&d.timeout); err != nil {
			return err
		}
		return d.checkAndReadPosition(ctx, tx, c)
	})
	if postgres.WithoutTransactions(err) {
		return ErrPoolMode
	}
	return err
}

// lowestTimeout selects the lowest of $1 and the server's own limits. Before PostgreSQL 17, there
// is no transaction_timeout.
const lowestTimeout = `SELECT least($1::interval, min(nullif(current_setting(name, true), '0')::interval))
	FROM unnest(ARRAY['statement_timeout', 'transaction_timeout']) AS name`

// checkEncoding makes sure that the database can store every name as it is.
func checkEncoding(ctx context.Context, tx pgx.Tx) error {
	var encoding string
	if err := tx.QueryRow(ctx, "SHOW server_encoding").Scan(&encoding); err != nil {
		return err
	}
	if encoding != "UTF8" {
		return fmt.Errorf("%w (its encoding is %s): create another database with CREATE DATABASE ... "+
			"ENCODING 'UTF8' TEMPLATE template0", ErrEncoding, encoding)
	}
	return nil
}

// checkAndReadPosition checks that the tables belong to this cluster, and reads the position.
func (d *database) checkAndReadPosition(ctx context.Context, tx pgx.Tx, c *Config) error {
	if err := checkEncoding(ctx, tx); err != nil {
		return err
	}
	var version int
	var cluster string
	var sequence, link int64
	err := tx.QueryRow(ctx, d.in("SELECT schema_version, cluster_id::text, sequence, link FROM %s.position")).Scan(&version,
		&cluster, &sequence, &link)
	if errors.Is(err, pgx.ErrNoRows) {
		// --print-schema made the tables, and nothing was written yet.
		cluster = c.ClusterID
		version, err = d.adopt(ctx, tx, cluster)
	}
	switch {
	case isCode(err, undefinedTable, undefinedSchema):
		return fmt.Errorf("%w in schema %s: create the tables with --create", ErrNoSchema, d.schema)
	case isCode(err, undefinedColumn):
		return fmt.Errorf("%w: %w", ErrOtherVersion, err)
	case err != nil:
		return err
	case version < oldestSchemaVersion || version > SchemaVersion:
		return fmt.Errorf("%w: expected %d, but schema %s has %d: use the version of Ballast that created the tables, or another schema",
			ErrOtherVersion, SchemaVersion, d.schema, version)
	case cluster != c.ClusterID:
		return fmt.Errorf("%w: schema %s belongs to cluster %s, but this is cluster %s: use another schema or database. "+
			"If this cluster was restored to replace that one, keep the tables, and give them to ballast cluster finish-restore",
			ErrOtherCluster, d.schema, cluster, c.ClusterID)
	}
	d.at = client.Position{Sequence: uint64(sequence), Link: uint64(link)} // bit for bit what was written
	if version < SchemaVersion {
		return d.migrate(ctx, tx, c, version)
	}
	return nil
}

// adopt gives empty tables their position, and returns their version.
func (d *database) adopt(ctx context.Context, tx pgx.Tx, cluster string) (version int, err error) {
	const byColumns = `SELECT 2 + count(*) FROM pg_attribute WHERE attrelid = to_regclass($1)
		AND attname IN ('reread_after', 'callers_after', 'additions_after', 'codes_after', 'charges_after', 'suspensions_after',
			'details_after')`
	if err := tx.QueryRow(ctx, byColumns, d.in("%s.position")).Scan(&version); err != nil {
		return 0, err
	}
	_, err = tx.Exec(ctx, d.in(firstPosition), version, cluster)
	return version, err
}

// verify checks that the tables are still at the session's position. Without it, a sink that has
// nothing to write would not notice a failover to a standby that lacks the last transactions.
func (d *database) verify(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	// One round trip, because a pooler may change the server's session between two.
	return d.unmoved(d.conn.QueryRow(ctx, d.in("SELECT sequence FROM %s.position"), pgx.QueryExecModeExec))
}

// unmoved returns errMoved unless the row has the session's position.
func (d *database) unmoved(position pgx.Row) error {
	var sequence int64
	if err := position.Scan(&sequence); err != nil {
		return err
	}
	if uint64(sequence) != d.at.Sequence {
		return fmt.Errorf("%w: expected %d, found %d", errMoved, d.at.Sequence, sequence)
	}
	return nil
}

func (d *database) close(timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return d.conn.Close(ctx)
}

const firstPosition = "INSERT INTO %s.position (schema_version, cluster_id, sequence, link, log_time_ns) VALUES ($1, $2, 0, 0, 0)"

// Create makes empty tables for a cluster, or returns ErrExists.
func Create(ctx context.Context, c *Config) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	conn, err := c.Env.Connect(ctx, c.Connect)
	if err != nil {
		return err
	}
	d := &database{conn: conn, schema: c.Schema}
	err = pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		if err := checkEncoding(ctx, tx); err != nil {
			return err
		}
		statements, err := missingDDL(ctx, tx, c.Schema)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, statements); err != nil {
			return err
		}
		_, err = tx.Exec(ctx, d.in(firstPosition), firstVersion(ctx, c), c.ClusterID)
		return err
	})
	switch {
	case postgres.WithoutTransactions(err):
		err = ErrPoolMode
	case isCode(err, notPermitted):
		err = fmt.Errorf("%w: have an administrator make an empty schema %s that this role owns", err, c.Schema)
	case errors.Is(err, ErrExists), isCode(err, duplicateSchema, duplicateTable, uniqueViolation): // the codes: another sink was faster
		err = fmt.Errorf("%w: schema %s: leave out --create to keep using this schema, or choose another schema", ErrExists, c.Schema)
	}
	return errors.Join(err, d.close(c.Timeout))
}

// missingDDL leaves out the schema if that exists, because PostgreSQL asks for the right to create
// schemas even with IF NOT EXISTS.
func missingDDL(ctx context.Context, tx pgx.Tx, schema string) (string, error) {
	var tables []string
	const query = "SELECT ARRAY(SELECT relname::text FROM pg_class WHERE relnamespace = n.oid) FROM pg_namespace n WHERE nspname = $1"
	switch err := tx.QueryRow(ctx, query, schema).Scan(&tables); {
	case errors.Is(err, pgx.ErrNoRows):
		return DDL(schema), nil
	case err != nil:
		return "", err
	case slices.Contains(tables, "position"):
		return "", ErrExists
	case len(tables) > 0:
		return "", fmt.Errorf("schema %s is not empty, and is not a sink's: choose another schema with --schema", schema)
	}
	return strings.Replace(DDL(schema), createSchema(schema), "", 1), nil
}

// ErrExists means that the schema already has a sink's tables.
var ErrExists = errors.New("the schema exists")

// Error codes of PostgreSQL.
const (
	undefinedTable  = "42P01"
	undefinedColumn = "42703"
	undefinedSchema = "3F000"
	duplicateSchema = "42P06"
	duplicateTable  = "42P07"
	uniqueViolation = "23505"
	notPermitted    = "42501"
)

func isCode(err error, codes ...string) bool {
	code := postgres.Code(err)
	return code != "" && slices.Contains(codes, code)
}

// passing reports whether an error may be temporary: the connection broke, the server is stopping
// or lacks some resource, or another transaction was in the way.
func passing(err error) bool {
	switch code := postgres.Code(err); {
	case code == "":
	case slices.Contains([]string{"08", "40", "53", "55", "57", "58"}, code[:min(2, len(code))]):
		return true
	default: // a standby, or a transaction that the server's own time limits ended
		return slices.Contains([]string{"25006", "25P03", "25P04"}, code)
	}
	for _, lasting := range []error{
		ErrNoSchema, ErrOtherVersion, ErrOtherCluster, ErrOtherHistory, ErrEncoding, ErrPoolMode, ErrRows, opinfo.ErrNewerKind,
	} {
		if errors.Is(err, lasting) {
			return false
		}
	}
	return true
}

// isPermanent reports whether an error of the first session is not worth waiting for: another sink
// is at work, or the connection's settings are wrong, such as a certificate. A server that is down
// is waited for, unless the sink is to end soon anyway.
func isPermanent(err error, once bool) bool {
	var unreadable *pgconn.ParseConfigError
	return errors.Is(err, ErrOtherSink) || errors.As(err, &unreadable) || postgres.NotConnected(err) && (once || !postgres.Away(err))
}
