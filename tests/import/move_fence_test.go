package importtest

import (
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/internal/testing/redistest"
)

func (m *move) dial(address string) redis.Conn {
	m.t.Helper()
	conn, err := redis.DialContext(m.t.Context(), "tcp", address)
	m.check(err)
	m.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (m *move) settings(server *redistest.Server) map[string]string {
	m.t.Helper()
	all, err := redis.StringMap(m.dial(server.Address).Do("CONFIG", "GET", "*"))
	m.check(err)
	return all
}

// usePrimary replaces the primary before the mover has started.
func (m *move) usePrimary(settings ...string) {
	old := m.primary.Address
	m.primary = redistest.Start(m.t, append(settings, "--repl-diskless-sync-delay", "0")...)
	m.command = strings.Replace(m.command, old, m.primary.Address, 1)
}

func (m *move) moverFinishes() {
	m.t.Helper()
	select {
	case <-m.mover.Exited():
	case <-time.After(patience):
	}
	if !strings.Contains(m.log(), "is finished") || m.mover.ExitCode() != 0 {
		m.t.Fatal("the mover has not finished")
	}
	m.check(os.Truncate(filepath.Join(m.dir, "log"), 0))
}

// unfencing returns the arguments that lift the fence after a move.
func (m *move) unfencing(ledger string) string {
	return "redis move unfence --connect redis://" + m.primary.Address + " --ledger " + ledger
}

func (m *move) awaitReplica() {
	m.t.Helper()
	m.until("the replica", func() bool { return strings.Contains(m.ask(m.primary, "INFO"), "state=online") })
}

func moveFinished(m *move) {
	m.primary.Do(m.t, "SET b:fin 2000", "CONFIG SET min-replicas-to-write 1")
	m.until("a replica in time", func() bool { return m.ask(m.primary, "SET session 1") == "OK" })
	servers := append(m.replicas, m.primary)
	var before []map[string]string
	for _, server := range servers {
		server.Do(m.t, "CONFIG REWRITE")
		before = append(before, m.settings(server))
	}
	m.follow()
	m.says("redis move switch --accept other-keys,ids", 0, "go:")
	m.primary.Do(m.t, "CONFIG SET min-replicas-max-lag 0", "SET b:fin 1", "CONFIG SET min-replicas-max-lag 10") // past the fence
	m.says("redis move finish", 1, "fin written", "1 account differs")
	m.says("redis move accept "+m.code(), 0)
	m.says(m.unfencing("finished"), 1, "is under way")
	m.says("redis move finish", 0, "finished: Ballast serves. Redis refuses writes")
	m.moverFinishes()
	m.answers("EXISTS ballast-move:finished", "0")
	m.primary.Restart(m.t)
	m.answers("INCRBY b:fin 1", "NOREPLICAS")
	m.awaitReplica()
	if !m.hasSavedFence(m.replicas[0]) {
		m.t.Error("a restart would lift the replica's fence")
	}
	m.check(os.RemoveAll(filepath.Join(m.dir, "redis-move")))
	m.says(m.unfencing("finished"), 0, "unfenced:")
	m.startMover() // as a supervisor would
	m.moverFinishes()
	m.until("a replica in time", func() bool { return m.ask(m.primary, "SET session 2") == "OK" })
	m.says("debit fin 1.00", 0)
	for i, server := range servers {
		server.Restart(m.t)
		if after := m.settings(server); !maps.Equal(after, before[i]) {
			m.t.Errorf("after a restart, the settings are\n%v, and they were\n%v", after, before[i])
		}
	}
}

func moveAbandoned(m *move) {
	m.primary.Do(m.t, "SET b:abe 2000")
	m.follow()
	m.says("redis move finish", 0, "finished: Redis serves.", "refuses money")
	m.moverFinishes()
	m.answers("DECRBY b:abe 100", "1900")
	m.says("debit abe 1.00", 1, "on standby")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.has("abe", 1900)
}

// emptyModule stands for the modules that the official image of Redis 8 names on its command line.
const emptyModule = `int RedisModule_OnLoad(void **context) {
  int (*find)(const char *, void *) = context[0], (*taken)(const char *);
  void (*name)(void *, const char *, int, int);
  find("RedisModule_IsModuleNameBusy", &taken);
  find("RedisModule_SetModuleAttribs", &name);
  if (taken("empty")) return 1;
  name(context, "empty", 1, 1);
  return 0;
}`

func moveWithModule(m *move) {
	module := filepath.Join(m.dir, "empty.so")
	compile := exec.CommandContext(m.t.Context(), "cc", "-shared", "-fPIC", "-o", module, "-x", "c", "-")
	compile.Stdin = strings.NewReader(emptyModule)
	if out, err := compile.CombinedOutput(); err != nil {
		m.t.Skipf("no module can be compiled here: %v\n%s", err, out)
	}
	m.usePrimary("--loadmodule", module)
	m.restartsWithoutFence("mo")
}

func moveWithUser(m *move) {
	m.usePrimary("--user", "billing", "on", "nopass", "+get")
	m.restartsWithoutFence("ursula")
}

// restartsWithoutFence checks a primary that would not start after CONFIG REWRITE.
func (m *move) restartsWithoutFence(account string) {
	m.primary.Do(m.t, "SET b:"+account+" 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.killMover()
	m.primary.Do(m.t, "SAVE")
	m.primary.Restart(m.t)
	m.answers("DECRBY b:"+account+" 100", "1900")
	m.startMover()
	m.says("redis move status --wait", 5, account+" written 19.00 20.00")
	m.answers("DECRBY b:"+account+" 100", "NOREPLICAS")
	m.says("redis move accept "+m.code(), 0)
	m.says("redis move finish", 0, "finished:", "may lift the fence", `Add the line "min-replicas-to-write`)
	if file, err := os.ReadFile(filepath.Join(m.primary.Dir, "redis.conf")); err != nil || len(file) > 0 {
		m.t.Errorf("the configuration file was empty, and has %q: %v", file, err)
	}
}

// announce starts a replica that the primary lists at the port of another address.
func (m *move) announce(address string) {
	_, port, err := net.SplitHostPort(address)
	m.check(err)
	m.replicate(redistest.Start(m.t, "--replica-announce-port", port))
}

// The other server is a copy of the primary, so it even has the mover's key.
func moveWithStranger(m *move) {
	m.primary.Do(m.t, "SET b:stan 2000")
	m.follow()
	other := redistest.Start(m.t)
	other.Do(m.t, "SET ballast-move:stranger "+m.ask(m.primary, "GET ballast-move:stranger"))
	m.announce(other.Address)
	m.says("redis move switch", 1, other.Address+", but the server there does not replicate", "--accept replicas")
	m.says("redis move switch --accept replicas", 0, "go:")
	m.follow()
	if got := m.ask(other, "SET session 1"); got != "OK" {
		m.t.Errorf("a Redis that has no part in the move answers %s", got)
	}
}

// Each read of a replica takes the mover's timeout, which is a minute.
func moveWithHiddenReplicas(m *move) {
	for range 2 {
		silent, err := new(net.ListenConfig).Listen(m.t.Context(), "tcp", "127.0.0.1:0")
		m.check(err)
		defer silent.Close()
		m.announce(silent.Addr().String())
	}
	m.primary.Do(m.t, "SET b:hugo 2000")
	started := time.Now()
	m.follow("--no-fence")
	m.says("redis move switch", 0, "go:")
	m.says("redis move back", 0, "back:")
	m.says("redis move finish", 0, "finished:")
	if took := time.Since(started); took >= time.Minute {
		m.t.Errorf("the move took %s", took)
	}
}

func moveWithIdleConnections(m *move) {
	m.primary.Do(m.t, "SET b:ian 1000", "CONFIG SET timeout 1")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.says("debit ian 1.00", 0)
	if _, err := m.dial(m.primary.Address).Receive(); err == nil { // it waits until Redis closes the connection
		m.t.Fatal("Redis has sent something")
	}
	m.primary.Do(m.t, "CLIENT KILL TYPE normal") // as if the mover had been busy elsewhere
	m.says("redis move back", 0, "back:")
	m.answers("GET b:ian", "900")
}

func moveWithSwappedDatabase(m *move) {
	m.primary.Do(m.t, "SET b:sue 2000")
	m.follow()
	m.primary.Do(m.t, "MULTI", "COPY ballast-move:swapped ballast-move:swapped DB 1", "SELECT 1", "SET b:sue 500", "EXEC")
	m.agrees() // tracking reports that key too, as it does not tell databases apart
	m.primary.Do(m.t, "MULTI", "COPY ballast-move:swapped ballast-move:swapped DB 1 REPLACE", "SWAPDB 0 1", "EXEC")
	m.says("redis move switch --accept other-keys,ids", 0, "go:")
	m.has("sue", 500)
}

func moveBackToExpiringField(m *move) {
	const expiry = 4_000_000_000_123
	m.primary.Do(m.t, "HSET u:fiona quota 700")
	if _, err := m.dial(m.primary.Address).Do("HPEXPIREAT", "u:fiona", expiry, "FIELDS", 1, "quota"); err != nil {
		m.t.Skipf("fields expire from Redis 7.4, so name a newer server in BALLAST_TEST_REDIS: %v", err)
	}
	m.follow("--keys 'u:{account} quota'")
	m.says("redis move switch", 0, "go:")
	m.says("debit fiona 1.00", 0)
	m.says("redis move back", 0, "back:")
	m.answers("HGET u:fiona quota", "600")
	got, err := redis.Int64s(m.dial(m.primary.Address).Do("HPEXPIRETIME", "u:fiona", "FIELDS", 1, "quota"))
	if err != nil || got[0] != expiry {
		m.t.Errorf("the field expires at %v: %v", got, err)
	}
}
