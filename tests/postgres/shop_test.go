package postgrestests

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/postgres"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/tests/internal/fixture"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

const (
	guide    = "guides/postgres-move.md"
	patience = shadowtest.Patience
)

// The guide's blocks of SQL.
const (
	tablesSQL = iota
	moveSQL
	keysSQL
	bookKeysSQL
	topUpsSQL
	bookTopUpsSQL
	finishSQL
	decideSQL
)

// The guide's commands.
const (
	copyCommand   = "ballast postgres move copy"
	switchCommand = "ballast postgres move switch --recharge-stopped"
	backCommand   = "ballast postgres move back"
	leaveCommand  = "ballast postgres move back --without-ballast --callers-stopped"
	settleCommand = "ballast postgres move settle"
)

// applySQL is the shop's own code, which applies a change once. %s can queue it for the shadow.
const applySQL = `CREATE OR REPLACE FUNCTION apply(change text, account int, amount bigint, what text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE after bigint;
BEGIN
  INSERT INTO changes VALUES (change, account, amount, what) ON CONFLICT DO NOTHING;
  IF FOUND THEN
    UPDATE wallets SET cents = cents + amount WHERE id = account RETURNING cents INTO after;
    %s
  END IF;
END $$`

// shop is a service with the guide's tables. Its owner is no superuser.
type shop struct {
	t       *testing.T
	server  *pgtest.Server
	cluster *testcluster.Cluster
	client  *client.Client
	sink    *fixture.Process
	// address has the parameters that lead to the database.
	address string
	token   string // of the programs
	bin     string
	sql     []string
	env     []string
}

// newShop makes wallets from 1 on. Each has 30.00 left of the payment old-N of 50.00.
func newShop(t *testing.T, wallets int, options testcluster.Options) *shop {
	s := &shop{t: t, server: pgtest.Start(t), sql: shadowtest.Blocks(t, guide, "sql"), bin: testbuild.Programs(t, "ballast", "ballastd")}
	s.address = "host=" + s.server.Host()
	pgtest.Do(t, s.server.Database(t, "shop"), "CREATE ROLE owner LOGIN; CREATE ROLE app LOGIN; CREATE ROLE shadow LOGIN",
		"ALTER DATABASE shop OWNER TO owner")
	s.do(s.sql[tablesSQL], "GRANT SELECT, INSERT, UPDATE ON wallets, changes TO app", fmt.Sprintf(applySQL, ""),
		fmt.Sprintf("INSERT INTO wallets SELECT n, 3000 FROM generate_series(1, %d) n", wallets),
		"INSERT INTO changes SELECT 'old-' || id, id, 5000, 'payment', now() - interval '90 days' FROM wallets", "ANALYZE wallets, changes")
	options.TLS, options.HTTP = true, true
	s.cluster = testcluster.Start(t, options)
	operator, err := s.cluster.Issue(tlsauth.Operator, "anna")
	testcheck.Must(t, err)
	s.client = fixture.Connect(t, s.cluster, client.WithTLS(operator.CA, operator.Certificate, operator.Key))
	s.env = append(append(os.Environ(), fixture.CertificateEnv(operator)...), "PATH="+s.bin+":"+os.Getenv("PATH"),
		"BALLAST_ENDPOINTS="+strings.Join(s.cluster.Endpoints(), ","), "PGHOST="+s.server.Host(), "PGDATABASE=shop", "PGUSER=owner")
	return s
}

func (s *shop) as(role string) string { return s.address + " dbname=shop user=" + role }

// requireTLS makes PostgreSQL refuse the shop's roles without TLS. It borrows a member's address
// and certificate.
func (s *shop) requireTLS() {
	member := s.cluster.Member(1)
	host, _, err := net.SplitHostPort(member.HTTPAddress)
	testcheck.Must(s.t, err)
	s.server.RequireTLS(s.t, host, member.TLS.Certificate, member.TLS.Key)
	s.address = fmt.Sprintf("host=%s sslmode=verify-full sslrootcert=%s", host, member.TLS.CA)
	s.env = append(s.env, "PGHOST="+host, "PGSSLMODE=verify-full", "PGSSLROOTCERT="+member.TLS.CA)
	s.run(copyCommand+" --connect sslmode=disable", 1, "no encryption")
}

func (s *shop) do(statements ...string) {
	s.t.Helper()
	pgtest.Do(s.t, s.as("owner"), statements...)
}

// wantSQL checks the text of a query's only cell.
func (s *shop) wantSQL(query, want string) {
	s.t.Helper()
	conn := pgtest.Session(s.t, s.as("owner"))
	defer conn.Close(s.t.Context())
	var got string
	testcheck.Must(s.t, conn.QueryRow(s.t.Context(), "SELECT coalesce(("+query+")::text, 'null')").Scan(&got))
	if got != want {
		s.t.Errorf("%s\ngives %s, want %s", query, got, want)
	}
}

// wantFenced checks that the fence stops a statement.
func (s *shop) wantFenced(statement string) {
	s.t.Helper()
	conn := pgtest.Session(s.t, s.as("owner"))
	defer conn.Close(s.t.Context())
	if _, err := conn.Exec(s.t.Context(), statement); postgres.Code(err) != "BA001" {
		s.t.Errorf("%s\ngets %v, want the fence", statement, err)
	}
}

// printed returns the guide's command that begins with a text.
func (s *shop) printed(start string) string {
	s.t.Helper()
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", guide))
	testcheck.Must(s.t, err)
	_, rest, found := strings.Cut(string(page), "$ "+start)
	if !found {
		s.t.Fatalf("the guide lacks %s", start)
	}
	line, _, _ := strings.Cut(rest, "\n")
	return start + line
}

// run runs a command line, and checks its exit code and parts of its output.
func (s *shop) run(line string, code int, parts ...string) string {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), "sh", "-c", `ballast() { command ballast --timeout 1m "$@"; }; `+line)
	cmd.Env = s.env
	out, _ := cmd.CombinedOutput() // the exit code tells
	if cmd.ProcessState.ExitCode() != code {
		s.t.Fatalf("%s: exit %d, want %d\n%s", line, cmd.ProcessState.ExitCode(), code, out)
	}
	for _, part := range parts {
		if !strings.Contains(strings.Join(strings.Fields(string(out)), " "), part) {
			s.t.Errorf("%s: the output lacks %q\n%s", line, part, out)
		}
	}
	return string(out)
}

// step runs a command of the guide, and logs what it says.
func (s *shop) step(command string, parts ...string) {
	s.t.Helper()
	s.t.Logf("$ %s\n%s", command, s.run(s.printed(command), 0, parts...))
}

// prepare takes the guide's steps before the first copy.
func (s *shop) prepare() {
	s.do(s.sql[moveSQL])
	s.run(s.printed("ballast ledger create"), 0)
	s.run(s.printed("ballast ledger standby"), 0)
	s.startSink()
}

// book returns the statement that puts the guide's function book in place.
func (s *shop) book() string {
	sql := s.sql[moveSQL]
	return "CREATE OR REPLACE " + sql[strings.Index(sql, "FUNCTION ballast_move.book"):strings.LastIndex(sql, "BEGIN;")]
}

func (s *shop) startSink() {
	line := strings.TrimSuffix(s.printed("ballast sink postgres"), "&")
	s.sink = fixture.Start(s.t, childproc.Spec{Path: "/bin/sh", Args: []string{"-c", "exec " + line + " --timeout 1m"}, Env: s.env})
	pgtest.Await(s.t, s.as("owner"), "to_regclass('ballast.position') IS NOT NULL")
}

// awaitSink waits until the sink's tables have an operation.
func (s *shop) awaitSink(id string) {
	s.t.Helper()
	pgtest.Await(s.t, s.as("owner"), "EXISTS (SELECT FROM ballast.entries WHERE operation_id = '"+id+"')")
}

// wantEqual checks that the ledger has exactly the table's balances.
func (s *shop) wantEqual() {
	s.t.Helper()
	s.run(`ballast reconcile --ledger usd --postgres "dbname=shop" --query 'select * from ballast_move.balances'`, 0)
}
