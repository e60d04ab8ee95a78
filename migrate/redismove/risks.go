package redismove

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// warn says at the start what the operator would otherwise learn at the switch.
func (m *mover) warn(ctx context.Context) error {
	if !m.phase.copiesFromRedis() {
		return nil
	}
	obstacles, err := m.obstacles(ctx, nil)
	warnings := slices.Concat(m.Book.Warnings(), obstacles)
	if shared := m.Book.SharedKeys(); len(shared) > 0 {
		warnings = append(warnings, fmt.Sprintf("each change of the hash %q compares all its fields, so the switch grows with it", shared[0]))
	}
	if bare := where(m.servers.ours, func(n *node) bool { return n.info["config_file"] == "" }); len(bare) > 0 && !m.NoFence {
		warnings = append(warnings, "a server without a configuration file takes writes again after a restart, until the mover notices: "+
			strings.Join(addressesOf(bare), ", "))
	}
	m.board.setWarnings(warnings)
	return err
}

func (m *mover) checkRisks(ctx context.Context, accepted []string) error {
	if err := m.checkRehearsal(ctx, accepted); err != nil {
		return err
	}
	obstacles, err := m.obstacles(ctx, accepted)
	if err == nil && len(obstacles) > 0 {
		return refusef("%s", strings.Join(obstacles, ".\nAlso, "))
	}
	return err
}

// obstacles returns why the fence would do more or less than the operator expects.
func (m *mover) obstacles(ctx context.Context, accepted []string) (found []string, err error) {
	if m.NoFence {
		return nil, nil
	}
	s := m.servers
	risk := func(name, format string, args ...any) {
		if !slices.Contains(accepted, name) {
			found = append(found, fmt.Sprintf(format, args...)+", switch with --accept "+name)
		}
	}
	for _, n := range s.ours {
		if err := s.checkFenceable(n); err != nil {
			found = append(found, err.Error())
		}
	}
	for _, n := range s.silent() {
		risk(riskReplicas, "a server does not answer, and would take writes as a primary (%v). If it is gone for good", n.err)
	}
	if strings.HasPrefix(s.primary.info["redis_version"], "6.") {
		risk(riskScripts, "Redis 6 cannot refuse the writes of Lua scripts. If none changes balances, or if you have stopped them")
	}
	if slices.Contains(accepted, riskOtherKeys) {
		return found, nil
	}
	other, err := m.Book.OtherData(ctx, m.conn, s.primary.info)
	if other != "" {
		risk(riskOtherKeys, "the switch makes Redis refuse all writes, also to %s. If programs need that, start the mover with "+
			"--no-fence. Otherwise", other)
	}
	return found, err
}
