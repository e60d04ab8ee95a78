package redismove

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gomodule/redigo/redis"
)

// During a move, the mover does not put the fence into a configuration file, because CONFIG REWRITE
// also writes users and modules there, which can change what the file means. But others do:
// Sentinel rewrites the file in every failover. So the mover rewrites a file to remove a fence that
// an earlier rewrite has saved, and at the finish, after which no mover raises the fence again.

// fenceNote is what tells whether the fence of one process is in its configuration file.
type fenceNote struct {
	// Rewrites is how often the process had rewritten its file when the mover raised the fence.
	Rewrites int
	// Found means that the fence was up already, and FromFile that the process has started with it.
	Found, FromFile bool
}

// noteFence makes the note for a server that has the fence or is about to get it.
func (s *servers) noteFence(n *node) fenceNote {
	note, noted := s.notes.Fences[n.info["run_id"]]
	switch {
	case noted:
	case s.isFenced(n):
		note = fenceNote{Found: true, FromFile: n.countsRewrites() && n.calls("config|set") == 0}
	default:
		note = fenceNote{Rewrites: n.calls("config|rewrite")}
	}
	s.notes.Fences[n.info["run_id"]] = note
	return note
}

// countsRewrites reports whether the server's statistics show every CONFIG REWRITE since its start.
// Redis 6 does not count subcommands.
func (n *node) countsRewrites() bool {
	return n.stats != "" && !n.isRedis6() && n.calls("config|resetstat") == 0
}

func (n *node) isRedis6() bool { return strings.HasPrefix(n.info["redis_version"], "6.") }

// saveFence has a server keep the fence after a restart, or says that it will not.
func (m *mover) saveFence(ctx context.Context, n *node) {
	m.servers.noteFence(n) // before the rewrite, so that removeFence sees that
	err := n.checkRewritable(ctx)
	if err == nil {
		_, err = redis.DoContext(n.conn, ctx, "CONFIG", "REWRITE")
	}
	if err != nil {
		m.caution(`a restart of %s may lift the fence, because the mover cannot save it (%v). Add the line "%s %d" to the server's `+
			"configuration", n.server.Address(), err, fenceSetting, n.minReplicas())
		return
	}
	m.servers.notes.Rewritten[n.server.Address()] = true
}

// checkRewritable returns why a server may not start after CONFIG REWRITE. A server refuses a
// module or a user that both its file and its command line name, and does not say where it has them
// from.
func (n *node) checkRewritable(ctx context.Context) error {
	switch {
	case n.info["config_file"] == "":
		return errors.New("the server has no configuration file")
	case n.calls("config|rewrite") > 0: // another rewrite adds no such line
		return nil
	}
	modules, err := redis.String(redis.DoContext(n.conn, ctx, "INFO", "modules"))
	if err != nil {
		return err
	}
	for line := range strings.Lines(modules) {
		name, isModule := strings.CutPrefix(line, "module:name=")
		name, _, _ = strings.Cut(name, ",")
		if builtIn := name == "vectorset" || name == "lua"; isModule && !builtIn {
			return fmt.Errorf("CONFIG REWRITE could name the module %s twice", name)
		}
	}
	setting, err := redis.StringMap(redis.DoContext(n.conn, ctx, "CONFIG", "GET", "aclfile"))
	if err != nil || setting["aclfile"] != "" {
		return err
	}
	users, err := redis.Strings(redis.DoContext(n.conn, ctx, "ACL", "USERS"))
	if len(users) > 1 {
		return errors.New("CONFIG REWRITE could name a user twice")
	}
	return err
}

// removeFence gives a server its own setting back, also in its file if the fence was saved there.
func (m *mover) removeFence(ctx context.Context, n *node) error {
	s := m.servers
	address, file := n.server.Address(), n.info["config_file"]
	note, fence := s.noteFence(n), n.minReplicas()
	saved := file != "" && (note.FromFile || n.calls("config|rewrite") > note.Rewrites)
	unwritten, err := s.setMinReplicas(ctx, n, fence%fenceUnit, saved)
	if err != nil {
		return err
	}
	const advice = `If %s has the line "%s %d", change the number to %d, or the server will refuse writes after a restart`
	switch {
	case unwritten != nil:
		m.caution("%s cannot write its configuration file (%v). "+advice, address, unwritten, file, fenceSetting, fence, fence%fenceUnit)
	case !saved && file != "" && (note.Found || !n.countsRewrites()):
		m.caution("the mover cannot tell whether %s has saved the fence. "+advice, address, file, fenceSetting, fence, fence%fenceUnit)
	}
	if saved {
		s.notes.Rewritten[address] = true
	}
	delete(s.notes.Fences, n.info["run_id"])
	return s.save()
}

// warnOfRewrite names the line that a rewrite during the move may have left in a server's file.
func (m *mover) warnOfRewrite(n *node) {
	if file := n.info["config_file"]; file != "" && m.servers.notes.Rewritten[n.server.Address()] {
		m.caution(`%s may have rewritten %s during the move. If that file has a new line that begins with "user default", delete the `+
			"line, because it overrides any later change of requirepass", n.server.Address(), file)
	}
}
