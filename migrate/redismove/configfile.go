package redismove

import (
	"context"
	"strings"
)

// The mover never puts the fence into a configuration file, because CONFIG REWRITE also writes
// users and modules there, which can change what the file means. But others do: Sentinel rewrites
// the file in every failover. So the mover rewrites a file only to remove a fence that an earlier
// rewrite has saved. That adds no kind of line which the file does not have already.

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
