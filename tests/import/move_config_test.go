package importtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/ballastdb/ballast/internal/testing/redistest"
)

func configFile(server *redistest.Server) string { return filepath.Join(server.Dir, "redis.conf") }

func (m *move) config(server *redistest.Server) string {
	m.t.Helper()
	text, err := os.ReadFile(configFile(server))
	m.check(err)
	return string(text)
}

func (m *move) hasSavedFence(server *redistest.Server) bool {
	_, value, _ := strings.Cut(m.config(server), "min-replicas-to-write ")
	return len(value) > 9 && !strings.Contains(value[:9], "\n")
}

func moveWithPassword(m *move) {
	const config = "requirepass first\n"
	m.primary.Do(m.t, "SET b:pam 2000", "SAVE")
	m.check(os.WriteFile(configFile(m.primary), []byte(config), 0o600))
	m.primary.Restart(m.t)
	m.follow("--password first")
	for _, step := range []string{"switch", "back", "finish"} {
		if out := m.says("redis move "+step, 0); strings.Contains(out, "redis.conf") || m.config(m.primary) != config {
			m.t.Fatalf("after %s, the file has\n%s\n%s", step, m.config(m.primary), out)
		}
	}
	m.check(os.WriteFile(configFile(m.primary), []byte("requirepass second\n"), 0o600))
	m.primary.Restart(m.t)
	m.answers("AUTH first", "WRONGPASS")
	m.answers("AUTH second", "OK")
}

// A real Sentinel fails over while the fence is up, and so saves the fence on both servers.
func moveWithSentinel(m *move) {
	m.primary.Do(m.t, "SET b:sam 2000", "ACL SETUSER shop on >example ~* +@all")
	sentinel := redistest.Start(m.t, "--sentinel")
	sentinel.Do(m.t, "SENTINEL MONITOR m "+strings.Replace(m.primary.Address, ":", " ", 1)+" 1")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.awaitMarker(m.replicas[0])
	m.until("a failover", func() bool { return m.ask(sentinel, "SENTINEL FAILOVER m") == "OK" })
	old := m.primary
	m.primary = m.replicas[0]
	m.until("the saved fences", func() bool { return m.hasSavedFence(m.primary) && m.hasSavedFence(old) })
	m.until("the old primary", func() bool { return strings.Contains(m.ask(old, "INFO"), "master_link_status:up") })
	sentinel.Kill()
	m.says("redis move finish", 0, old.Address+" may have rewritten", m.primary.Address+" may have rewritten", `"user default"`)
	m.moverFinishes()
	m.says(m.unfencing("sentinel"), 0)
	if m.hasSavedFence(old) {
		m.t.Errorf("the replica's file has\n%s", m.config(old))
	}
	m.primary.Restart(m.t)
	m.answers("SET session 1", "OK")
}

// The statistics of a restarted server do not show the rewrite, and going back changes the setting.
func moveWithSavedFence(m *move) {
	m.primary.Do(m.t, "SET b:sal 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.primary.Do(m.t, "CONFIG REWRITE", "SAVE")
	m.primary.Restart(m.t)
	m.answers("SET session 1", "NOREPLICAS")
	m.says("redis move back", 0, "back:")
	m.says("redis move finish", 0, m.primary.Address+" may have rewritten")
	m.primary.Restart(m.t)
	m.answers("SET session 1", "OK")
}

// The test leaves the server as release 0.6.0 does after a switch, and the mover without notes.
func moveWithInheritedFence(m *move) {
	m.primary.Do(m.t, "SET b:ina 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.killMover()
	m.primary.Do(m.t, "CONFIG REWRITE")
	m.check(os.RemoveAll(filepath.Join(m.dir, "redis-move")))
	m.follow()
	m.says("redis move finish", 0, m.primary.Address+" may have rewritten", `"user default"`)
	m.says(m.unfencing("inherited"), 0)
	m.primary.Restart(m.t)
	m.answers("SET session 1", "OK")
}

func moveWithResetStatistics(m *move) {
	m.primary.Do(m.t, "SET b:ron 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.primary.Do(m.t, "MULTI", "CONFIG REWRITE", "CONFIG RESETSTAT", "EXEC")
	line := fmt.Sprintf(`redis.conf has the line "min-replicas-to-write %s"`, m.settings(m.primary)["min-replicas-to-write"])
	m.says("redis move back", 0, "cannot tell whether "+m.primary.Address, line)
}
