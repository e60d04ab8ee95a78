package redismove

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// warn says at the start what the operator would otherwise learn at the switch.
func (m *mover) warn(ctx context.Context) error {
	if !m.phase.copiesFromRedis() {
		return nil
	}
	obstacles, cautions, err := m.risks(ctx, nil)
	warnings := slices.Concat(m.Book.Warnings(), obstacles, cautions)
	if shared := m.Book.SharedKeys(); len(shared) > 0 {
		warnings = append(warnings, fmt.Sprintf("each change of the hash %q makes the mover compare all its fields, so the switch takes "+
			"longer as the hash grows", shared[0]))
	}
	if m.carrier.Large != "" {
		warnings = append(warnings, fmt.Sprintf("each new id in %q makes the mover read all the ids there, so the switch takes longer "+
			"as they pile up",
			m.carrier.Large))
	}
	m.board.setWarnings(warnings)
	return err
}

func (m *mover) checkRisks(ctx context.Context, accepted []string) error {
	if err := m.checkRehearsal(ctx, accepted); err != nil {
		return err
	}
	obstacles, cautions, err := m.risks(ctx, accepted)
	for _, text := range cautions {
		m.caution("%s", text)
	}
	if err == nil && len(obstacles) > 0 {
		return refusef("%s", strings.Join(obstacles, ".\nAlso, "))
	}
	return err
}

// risks returns where the switch would do more or less than the operator expects. Obstacles stop
// it, and cautions do not.
func (m *mover) risks(ctx context.Context, accepted []string) (obstacles, cautions []string, err error) {
	risk := func(name, format string, args ...any) {
		if !slices.Contains(accepted, name) {
			obstacles = append(obstacles, fmt.Sprintf(format, args...)+", switch with --accept "+name)
		}
	}
	for _, reason := range m.unknownIDs() {
		risk(riskIDs, "%s. If a repeated change may take effect twice", reason)
	}
	cautions = slices.Concat(m.IDs.Warnings, m.checkMembers(ctx))
	if m.bringsIDs() && m.carrier.Count() == 0 {
		cautions = append(cautions, "the mover has found no id so far. If Redis has applied some, check --scripts and --ids")
	}
	if m.carrier.Unread != "" {
		cautions = append(cautions, m.carrier.Unread)
	}
	if !m.NoFence {
		unfenceable := m.fenceRisks(risk)
		obstacles = append(obstacles, unfenceable...)
	}
	expectsIDs := len(m.IDs.Prefixes())+len(m.IDs.Unknown) > 0
	if expectsIDs && (m.NoFence || slices.Contains(accepted, riskOtherKeys)) {
		return obstacles, cautions, nil
	}
	if err := m.connect(ctx); err != nil {
		return nil, nil, err
	}
	other, err := m.Book.OtherData(ctx, m.conn, m.servers.primary.info, m.IDs.Names)
	if other != "" && !expectsIDs {
		cautions = append(cautions, fmt.Sprintf("Redis has %s. If they remember the ids of payments, a repeated payment is credited twice "+
			"after the switch. To bring the ids, start the mover with --scripts or --ids", other))
	}
	if other != "" && !m.NoFence {
		risk(riskOtherKeys, "the switch makes Redis refuse all writes, also to %s. If programs must write there, start the mover with "+
			"--no-fence. Otherwise", other)
	}
	return obstacles, cautions, err
}

// fenceRisks returns why servers cannot get the fence.
func (m *mover) fenceRisks(risk func(name, format string, args ...any)) (found []string) {
	s := m.servers
	for _, n := range s.ours {
		if err := s.checkFenceable(n); err != nil {
			found = append(found, err.Error())
		}
	}
	for _, n := range s.strangers() {
		risk(riskReplicas, "a replica is listed at %s, but the server there does not replicate from the primary, so the mover leaves it "+
			"alone. Set replica-announce-ip and replica-announce-port. If the real replica is never promoted", n.server.Address())
	}
	for _, n := range s.silent() {
		risk(riskReplicas, "a server does not answer, and would accept writes if it came back as a primary (%v). If it is gone for good", n.err)
	}
	if s.primary.isRedis6() {
		risk(riskScripts, "Redis 6 cannot refuse the writes of Lua scripts. If no script changes balances, or if you have stopped "+
			"those scripts")
	}
	return found
}

// membersPatience limits the wait for a member that is down.
const membersPatience = 4 * time.Second

// checkMembers returns a caution if a member would not read the keys as the mover does. Programs
// may use another door after the switch, so that is no obstacle.
func (m *mover) checkMembers(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, membersPatience)
	defer cancel()
	for _, member := range m.client.Operator().StatusOfAll(ctx) {
		theirs, err := keys.Parse(member.Status.GetRedisKeys())
		if err != nil || member.Status.GetRedisAddress() == "" { // it may be down, or too old to say
			continue
		}
		const sample = "ACCOUNT"
		for _, at := range m.Book.Rules.Locations(sample) {
			at.Decimals = at.Decimals || m.Book.Unit == redisbook.Major && m.Book.Scale > 0
			if !slices.Contains(theirs.Locations(sample), at) {
				return []string{fmt.Sprintf("the member at %s has redis_keys = %q, so it would not read %q as the mover does. If Redis "+
					"clients are to use Ballast, correct that before the switch",
					member.Endpoint, theirs.Text(), strings.TrimSpace(at.Key+" "+at.Field))}
			}
		}
	}
	return nil
}
