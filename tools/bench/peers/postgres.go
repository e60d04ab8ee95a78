package peers

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// Postgres is a PostgreSQL primary with two standbys. Before a commit is answered, one standby
// must have it on its disk (synchronous_standby_names ANY 1). All connections have TLS.
type Postgres struct {
	*processes
	bin, version string
	credential   *syscall.Credential // nil: the same user as this process
	password     string
	certificate  driver.Certificate
	connections  int // of each pool
	primary      *pgxpool.Pool
	standby      *pgxpool.Pool
}

// postgresConnections is less than the number of callers, who share them in a pool. With one server
// process for each of 256 callers, the processors would be busy with switching. And 64 simultaneous
// commits already share their fsyncs.
const postgresConnections = 64

// StartPostgres starts three servers with so many accounts. They end with the run or turn.
func StartPostgres(ctx context.Context, r *driver.Run, accounts int) (_ *Postgres, err error) {
	p := &Postgres{password: rand.Text(), connections: postgresConnections}
	if r.Smoke {
		p.connections = 4
	}
	if p.bin, err = postgresPrograms(); err != nil {
		return nil, err
	}
	if p.processes, err = newProcesses(r, "postgres-", members); err != nil {
		return nil, err
	}
	if err := p.form(ctx, r); err != nil {
		return nil, err
	}
	r.Tell("PostgreSQL %s runs with %s", p.version, strings.Join(p.settings(), ", "))
	return p, p.fill(ctx, accounts)
}

// postgresPrograms returns the folder of postgres: of that on PATH, or of Debian's newest.
func postgresPrograms() (string, error) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres") // the pattern is well-formed
	if path, err := exec.LookPath("postgres"); err == nil {
		found = append(found, path)
	}
	if len(found) == 0 {
		return "", fmt.Errorf("install PostgreSQL: postgres: %w", exec.ErrNotFound)
	}
	// Its other programs are beside the real file, not beside a link to it.
	path, err := filepath.EvalSymlinks(found[len(found)-1])
	return filepath.Dir(path), err
}

// form makes and starts a primary and two standbys, and waits until both replicate.
func (p *Postgres) form(ctx context.Context, r *driver.Run) (err error) {
	if p.certificate, err = driver.NewCertificate(p.dir); err != nil {
		return err
	}
	if err := p.chooseUser(); err != nil {
		return err
	}
	if err := p.makePrimary(ctx); err != nil {
		return err
	}
	if err := p.run(0); err != nil {
		return err
	}
	if p.primary, err = p.pool(ctx, r, 0); err != nil {
		return err
	}
	if err := p.await(ctx, "the primary answers", p.primary.Ping); err != nil {
		return err
	}
	for i := 1; i < members; i++ {
		if err := p.makeStandby(ctx, i); err != nil {
			return err
		}
		if err := p.run(i); err != nil {
			return err
		}
	}
	if p.standby, err = p.pool(ctx, r, 1); err != nil {
		return err
	}
	if err := p.await(ctx, "the standby answers", p.standby.Ping); err != nil {
		return err
	}
	if err := p.primary.QueryRow(ctx, "SHOW server_version").Scan(&p.version); err != nil {
		return err
	}
	// Do this last. Otherwise the primary would have waited for standbys that did not exist.
	for _, statement := range []string{
		"ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (\"node-2\", \"node-3\")'", "SELECT pg_reload_conf()",
	} {
		if _, err := p.primary.Exec(ctx, statement); err != nil {
			return err
		}
	}
	return p.await(ctx, "the standbys are synchronous", p.Verify)
}

// chooseUser makes the servers run as another user if this process runs as root, because they
// refuse to run as root.
func (p *Postgres) chooseUser() error {
	if os.Getuid() != 0 {
		return nil
	}
	who, err := user.Lookup("postgres")
	if err != nil {
		if who, err = user.Lookup("nobody"); err != nil {
			return fmt.Errorf("there is neither a user postgres nor nobody, and PostgreSQL does not run as root: %w", err)
		}
	}
	uid, err := strconv.ParseUint(who.Uid, 10, 32)
	if err != nil {
		return err
	}
	gid, err := strconv.ParseUint(who.Gid, 10, 32)
	if err != nil {
		return err
	}
	p.credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return filepath.WalkDir(p.dir, func(path string, _ os.DirEntry, err error) error {
		return errors.Join(err, os.Chown(path, int(uid), int(gid)))
	})
}

// tool runs one of PostgreSQL's programs and waits for it.
func (p *Postgres) tool(ctx context.Context, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, filepath.Join(p.bin, name), args...)
	cmd.Dir = p.dir
	cmd.Env = []string{"PATH=" + p.bin + ":/usr/bin:/bin", "PGPASSWORD=" + p.password, "LC_ALL=C"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: p.credential, Pdeathsig: syscall.SIGKILL}
	output, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", name, err, output)
	}
	return nil
}

func (p *Postgres) makePrimary(ctx context.Context) error {
	secret := filepath.Join(p.dir, "password")
	if err := os.WriteFile(secret, []byte(p.password), 0o600); err != nil {
		return err
	}
	if p.credential != nil {
		if err := os.Chown(secret, int(p.credential.Uid), int(p.credential.Gid)); err != nil {
			return err
		}
	}
	err := p.tool(ctx, "initdb", "-D", p.Folder(0), "-U", "bench", "-A", "scram-sha-256", "--pwfile", secret,
		"-E", "UTF8", "--locale", "C")
	if err != nil {
		return fmt.Errorf("can %s reach %s? %w", p.who(), p.dir, err)
	}
	return os.Remove(secret)
}

func (p *Postgres) who() string {
	if p.credential == nil {
		return "this user"
	}
	return fmt.Sprintf("user %d", p.credential.Uid)
}

func (p *Postgres) makeStandby(ctx context.Context, i int) error {
	source := fmt.Sprintf("host=127.0.0.1 port=%d user=bench password=%s sslmode=require application_name=node-%d", p.port, p.password, i+1)
	return p.tool(ctx, "pg_basebackup", "-D", p.Folder(i), "-R", "-c", "fast", "-X", "stream", "-d", source)
}

// settings returns the settings of all three that are not the default.
func (p *Postgres) settings() []string {
	return []string{
		"fsync=on", "synchronous_commit=on", "full_page_writes=on", "max_connections=300", "max_wal_senders=8",
		"shared_buffers=1GB", "max_wal_size=8GB", "hot_standby=on", "password_encryption=scram-sha-256",
		"ssl=on", "ssl_cert_file=" + p.certificate.Cert, "ssl_key_file=" + p.certificate.Key,
	}
}

func (p *Postgres) run(i int) error {
	args := []string{"-D", p.Folder(i), "-p", strconv.Itoa(p.port + i), "-c", "listen_addresses=127.0.0.1", "-c", "unix_socket_directories="}
	for _, setting := range p.settings() {
		args = append(args, "-c", setting)
	}
	return p.start(i, childproc.Spec{
		Path: filepath.Join(p.bin, "postgres"), Args: args, Dir: p.dir, Env: []string{"LC_ALL=C"}, Credential: p.credential,
		// Fast shutdown, which does not wait for connections.
		StopSignal: syscall.SIGINT,
	})
}

// ConnectionString returns the connection string of a server. The primary is server 0.
func (p *Postgres) ConnectionString(i int) string {
	return fmt.Sprintf("host=127.0.0.1 port=%d user=bench password=%s dbname=postgres sslmode=require", p.port+i, p.password)
}

// Env returns the variables with which drivers reach the primary, and check its certificate.
func (p *Postgres) Env() []string {
	return []string{
		"PGHOST=127.0.0.1", "PGPORT=" + strconv.Itoa(p.port), "PGDATABASE=postgres", "PGUSER=bench", "PGPASSWORD=" + p.password,
		"PGSSLMODE=verify-full", "PGSSLROOTCERT=" + p.certificate.CA, "NODE_EXTRA_CA_CERTS=" + p.certificate.CA,
	}
}

// Primary returns a pool of connections to the primary.
func (p *Postgres) Primary() *pgxpool.Pool { return p.primary }

func (p *Postgres) pool(ctx context.Context, r *driver.Run, i int) (*pgxpool.Pool, error) {
	config, err := pgxpool.ParseConfig(fmt.Sprintf("%s pool_max_conns=%d", p.ConnectionString(i), p.connections))
	if err != nil {
		return nil, err
	}
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return nil, err
	}
	r.Cleanup(func() error {
		pool.Close()
		return nil
	})
	return pool, nil
}

// Verify requires durable settings, and two standbys that replicate and count for the quorum.
func (p *Postgres) Verify(ctx context.Context) error {
	if err := p.alive(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var streaming int
	err := p.primary.QueryRow(ctx,
		"SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state IN ('sync', 'quorum')").Scan(&streaming)
	if err != nil {
		return err
	}
	if streaming != members-1 {
		return fmt.Errorf("%d synchronous standbys stream, expected %d", streaming, members-1)
	}
	for name, want := range map[string]string{"fsync": "on", "synchronous_commit": "on", "full_page_writes": "on"} {
		var found string
		if err := p.primary.QueryRow(ctx, "SHOW "+name).Scan(&found); err != nil {
			return err
		}
		if found != want {
			return fmt.Errorf("%s is %s, expected %s", name, found, want)
		}
	}
	return nil
}

// schema has a table that prevents a change from happening twice, and both ways to make a change.
// apply_changes first locks all its rows in order, so that two calls cannot wait for each other.
const schema = `
CREATE TABLE accounts (id text PRIMARY KEY, balance bigint NOT NULL, lowest bigint NOT NULL);
CREATE TABLE operations (id uuid PRIMARY KEY, done boolean NOT NULL);
CREATE FUNCTION apply_change(op uuid, source text, target text, amount bigint) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  enough boolean := true;
  known boolean;
BEGIN
  INSERT INTO operations VALUES (op, true) ON CONFLICT DO NOTHING;
  IF NOT FOUND THEN
    SELECT done INTO known FROM operations WHERE id = op;
    RETURN known;
  END IF;
  IF source <> '' AND target <> '' AND source > target THEN
    PERFORM 1 FROM accounts WHERE id = target FOR UPDATE;
  END IF;
  IF source <> '' THEN
    UPDATE accounts SET balance = balance - amount WHERE id = source AND balance - amount >= lowest;
    enough := FOUND;
  END IF;
  IF enough AND target <> '' THEN
    UPDATE accounts SET balance = balance + amount WHERE id = target;
  END IF;
  IF NOT enough THEN
    UPDATE operations SET done = false WHERE id = op;
  END IF;
  RETURN enough;
END $$;
CREATE FUNCTION apply_changes(ops uuid[], sources text[], targets text[], amounts bigint[]) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  refused bigint;
BEGIN
  PERFORM 1 FROM accounts WHERE id = ANY (sources || targets) ORDER BY id FOR UPDATE;
  SELECT count(*) FILTER (WHERE NOT apply_change(op, source, target, amount)) INTO refused
    FROM unnest(ops, sources, targets, amounts) AS c (op, source, target, amount);
  RETURN refused;
END $$;
`

// fill makes the tables and the accounts.
func (p *Postgres) fill(ctx context.Context, accounts int) error {
	if _, err := p.primary.Exec(ctx, schema); err != nil {
		return err
	}
	next := 0
	rows := pgx.CopyFromFunc(func() ([]any, error) {
		if next == accounts {
			return nil, nil
		}
		next++
		return []any{workload.AccountID(next - 1), int64(0), lowest}, nil
	})
	if _, err := p.primary.CopyFrom(ctx, pgx.Identifier{"accounts"}, []string{"id", "balance", "lowest"}, rows); err != nil {
		return err
	}
	if _, err := p.primary.Exec(ctx, "VACUUM ANALYZE accounts"); err != nil {
		return err
	}
	warm := "SELECT apply_change(gen_random_uuid(), '', '', 0)"
	return errors.Join(p.connectAll(ctx, p.primary, warm), p.connectAll(ctx, p.standby, "SELECT balance FROM accounts LIMIT 1"))
}

// connectAll opens all connections of a pool and uses each of them. So before the measurement, each
// has a server process that knows the tables and has compiled the function.
func (p *Postgres) connectAll(ctx context.Context, pool *pgxpool.Pool, warm string) error {
	ctx, cancel := context.WithTimeout(ctx, driver.Patience)
	defer cancel()
	for range p.connections {
		c, err := pool.Acquire(ctx)
		if err != nil {
			return err
		}
		defer c.Release() // release all at the end, so that each Acquire opens another one
		if _, err := c.Exec(ctx, warm); err != nil {
			return err
		}
	}
	return nil
}

// Submit makes the changes in one transaction.
func (p *Postgres) Submit(ctx context.Context, ops []*ballastv1.Operation) (refused int, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if len(ops) == 1 {
		c := changeOf(ops[0])
		var done bool
		err := p.primary.QueryRow(ctx, "SELECT apply_change($1, $2, $3, $4)", client.NewID(), c.from, c.to, c.amount).Scan(&done)
		if !done {
			refused = 1
		}
		return refused, err
	}
	var ids, from, to []string
	var amounts []int64
	for _, op := range ops {
		c := changeOf(op)
		ids = append(ids, client.NewID())
		from = append(from, c.from)
		to = append(to, c.to)
		amounts = append(amounts, c.amount)
	}
	err = p.primary.QueryRow(ctx, "SELECT apply_changes($1, $2, $3, $4)", ids, from, to, amounts).Scan(&refused)
	return refused, err
}

// Read reads balances in one query, from the primary unless stale is set.
func (p *Postgres) Read(ctx context.Context, accounts []string, stale bool) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	pool := p.primary
	if stale {
		pool = p.standby
	}
	if len(accounts) == 1 {
		var balance int64
		return pool.QueryRow(ctx, "SELECT balance FROM accounts WHERE id = $1", accounts[0]).Scan(&balance)
	}
	var found int
	err := pool.QueryRow(ctx, "SELECT count(balance) FROM accounts WHERE id = ANY ($1)", accounts).Scan(&found)
	return err
}
