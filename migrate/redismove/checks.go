package redismove

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/redisids"
)

// This file has the topics of the checklist.

func (m *mover) checkBalances(ctx context.Context, l *checklist, r *request) error {
	for _, err := range []error{m.checkAgreed(ctx), m.checkLag(r)(ctx), m.checkRehearsal(ctx, r.Accept)} {
		if err := l.refusal(Blocks, err); err != nil {
			return err
		}
	}
	status := m.board.status()
	l.okIfEmpty("%s compared, 0 differences, lag %.2f s", render.Count(status.Balances, "balance", "balances"), status.LagSeconds)
	for _, warning := range m.keyWarnings() {
		l.add(Warning, "%s", warning)
	}
	return nil
}

func (m *mover) keyWarnings() []string {
	warnings := m.Book.BalanceWarnings()
	if shared := m.Book.SharedKeys(); len(shared) > 0 {
		warnings = append(warnings, fmt.Sprintf("each change of the hash %q makes the mover compare all its fields, so the switch takes "+
			"longer as the hash grows", shared[0]))
	}
	return warnings
}

func (m *mover) checkIDs(_ context.Context, l *checklist) error {
	if m.lacksFlags() {
		l.risk(riskIDs, lackingFlags, redisids.TwiceAdvice)
	}
	for _, warning := range m.IDs.Warnings {
		l.add(Warning, "%s", warning)
	}
	for _, source := range m.IDs.Sources() {
		if !source.Missing {
			l.add(OK, "%s", source.Text)
		}
	}
	gaps := m.carrier.Gaps()
	if l.unexplained != "" {
		gaps = append(gaps, redisids.GapOfOtherKeys(l.unexplained))
	}
	for _, gap := range gaps {
		l.risk(riskIDs, gap.Finding, gap.Advice)
	}
	if m.carrier.Large != "" {
		l.add(Warning, "writes stop while the mover reads all the ids in %q, because Redis does not say which are new", m.carrier.Large)
	}
	l.okIfEmpty("no ids are brought, and the last scan found no keys that could be ids")
	return nil
}

func (m *mover) checkWriters(ctx context.Context, l *checklist) error {
	if m.NoFence {
		m.checkWithoutFence(l)
	} else {
		m.checkFence(l)
	}
	switch {
	case !m.bringsIDs() || !l.onlyScripts:
	case m.IDs.HasPlainIDs():
		l.add(Blocks, "--claim-time 0 says that only scripts write ids, but Redis has ids that no declared script writes. "+
			"Give the longest time from claiming an id to crediting")
	default:
		l.add(Accepted, "--claim-time 0 says that only scripts write ids, so no recent id is listed as in doubt")
	}
	if l.other != "" && !m.NoFence {
		l.risk(riskOtherKeys, "the switch makes Redis refuse all writes, also to "+l.other,
			"If programs must write there, start the mover with --no-fence, and "+aclRecipe+". Otherwise")
	}
	return m.checkShadow(ctx, l)
}

func (m *mover) checkShadow(ctx context.Context, l *checklist) error {
	const noSuchKey = -2
	left, err := redis.Int(redis.DoContext(m.conn, ctx, "PTTL", redisbook.ShadowStream))
	switch {
	case errors.As(err, new(redis.Error)), left == noSuchKey: // an ACL may hide the key
		return nil
	case err != nil:
		return err
	}
	result := Blocks
	if m.NoFence { // the shadow may be that of other balances
		result = Warning
	}
	l.add(result, "Redis still has the shadow's queue. Stop the shadow, remove its lines from your scripts, and then run UNLINK %s in Redis",
		redisbook.ShadowStream)
	return nil
}

const aclRecipe = "make the balances read-only with ACLs (docs/reference/redis-move.md#a-redis-with-other-data)"

func (m *mover) checkWithoutFence(l *checklist) {
	l.add(OK, "there is no fence, so you must stop the writers, or %s", aclRecipe)
	for _, n := range m.servers.silent() {
		if errors.As(n.err, new(redis.Error)) { // the replicas of a hosted Redis cannot be reached at all
			l.add(Warning, "a server refuses the mover, which could not follow a failover to that server (%v). "+
				"Create the mover's user on every server", n.err)
		}
	}
}

func (m *mover) checkFence(l *checklist) {
	s := m.servers
	for _, n := range s.ours {
		if err := s.checkFenceable(n); err != nil {
			l.add(Blocks, "%v", err)
		}
	}
	l.okIfEmpty("the fence can stop writes on the primary and %s", render.Count(len(s.ours)-1, "replica", "replicas"))
	for _, n := range s.strangers() {
		l.risk(riskReplicas, fmt.Sprintf("a replica is listed at %s, but the server there does not replicate from the primary, so the "+
			"mover leaves it alone", n.server.Address()),
			"Set replica-announce-ip and replica-announce-port. If the real replica is never promoted")
	}
	for _, n := range s.silent() {
		l.risk(riskReplicas, fmt.Sprintf("a server does not answer, and would accept writes if it came back as a primary (%v)", n.err),
			"If it is gone for good")
	}
	if s.primary.isRedis6() {
		l.risk(riskScripts, "Redis 6 cannot refuse the writes of Lua scripts",
			"If no script changes balances, or if you have stopped those scripts")
	}
}

// checkRecharge takes the operator's word, because Redis does not know who reads a balance.
func (m *mover) checkRecharge(_ context.Context, l *checklist) error {
	if l.rechargeStopped {
		l.add(OK, "you have stopped the old auto-recharge, and its payments are credited")
	} else {
		l.add(Blocks, "the old auto-recharge must be stopped: it would see the balances in Redis fall, charge a card, fail to "+
			"credit, and charge again. Stop it, and wait until all its payments are credited. Then, or if you have none, "+
			"switch with --recharge-stopped")
	}
	if open := m.feed.openTopUps(); open > 0 {
		l.add(Warning, "%s in Ballast, and a worker would charge the card even if Redis has recharged the account since. "+
			"Check them: ballast topup list --ledger %s", render.Count(open, "top-up is open", "top-ups are open"), m.Ledger)
	}
	return nil
}

func (m *mover) checkWayBack(ctx context.Context, l *checklist) (err error) {
	switch l.sharded, err = m.tryWriting(ctx); {
	case err == nil && l.sharded:
		l.add(Warning, "the database is sharded, so the mover writes to it key by key. Going back needs Ballast, and you must "+
			"never run two movers at a time")
	case err == nil:
		l.add(OK, "the mover can keep Redis current, so going back needs no Ballast")
	case errors.As(err, new(redis.Error)):
		l.add(Blocks, "the mover could not keep Redis current, because Redis answers: %v. Allow what the mover needs "+
			"(docs/reference/redis-move.md#what-the-mover-needs)", err)
	default:
		return err
	}
	return nil
}

// checkClients says what programs must change. They may use another door after the switch, so
// nothing here blocks it.
func (m *mover) checkClients(ctx context.Context, l *checklist) error {
	m.checkMembers(ctx, l)
	if len(m.debtors) > 0 {
		l.add(Warning, "%s below 0 in Redis, such as that of %q. Ballast refuses a plain DECRBY that goes below 0. "+
			"Charge finished work with BALLAST.CHARGE. DECRBY KEY?overrun&id=ID needs a debt limit: ballast ledger set %s --debt-limit AMOUNT",
			render.Count(len(m.debtors), "balance is", "balances are"), slices.Min(slices.Collect(maps.Keys(m.debtors))), m.Ledger)
	}
	if database := m.Book.Server.Database(); database != 0 {
		l.add(Warning, "programs use database %d, but Ballast has only database 0 and refuses SELECT %d. Remove the number from their URLs",
			database, database)
	}
	own := 1
	if m.bringsIDs() {
		own++
	}
	if n, err := strconv.Atoi(m.servers.primary.info["tracking_clients"]); err == nil && n > own {
		l.add(Warning, "%s CLIENT TRACKING, which Ballast refuses. Switch off client-side caching in your programs",
			render.Count(n-own, "other connection uses", "other connections use"))
	}
	if m.bringsIDs() && !l.onlyScripts {
		l.add(Warning, "a program that claims ids without a script must stop claiming, and send each id with its change: KEY?id=%s. "+
			"If only declared scripts write ids, switch with --claim-time 0", cmp.Or(strings.Join(m.IDs.Forms(), " or KEY?id="), "ID"))
	}
	return nil
}

// membersPatience limits the wait for a member that is down.
const membersPatience = 4 * time.Second

// sampleAccount stands for any account.
const sampleAccount = "ACCOUNT"

// checkMembers checks that the members read the keys as the mover does.
func (m *mover) checkMembers(ctx context.Context, l *checklist) {
	if m.Book.Unit == redisbook.Named {
		l.add(Warning, "Redis counts in units of %s, but Ballast reads a Redis client's 1 as %s, or as 1 if the rule says \"as decimals\". "+
			"If Redis clients are to use Ballast, convert their amounts at the switch", m.Book.Size, cells.UnitOf(m.Book.Scale))
		return
	}
	limited, cancel := context.WithTimeout(ctx, membersPatience)
	defer cancel()
	var agreeing []string
	for _, member := range m.client.Operator().StatusOfAll(limited) {
		theirs, err := keys.Parse(member.Status.GetRedisKeys())
		if err != nil || member.Status.GetRedisAddress() == "" { // it may be down, or too old to say
			continue
		}
		for _, at := range m.Book.Rules.Locations(sampleAccount) {
			at.Decimals = at.Decimals || m.Book.Unit == redisbook.Major && m.Book.Scale > 0
			if !slices.Contains(theirs.Locations(sampleAccount), at) {
				l.add(Warning, "the member at %s has redis_keys = %q, so it would not read %q as the mover does. If Redis clients are to "+
					"use Ballast, correct that before the switch", member.Endpoint, theirs.Text(), strings.TrimSpace(at.Key+" "+at.Field))
				return
			}
		}
		agreeing = append(agreeing, member.Endpoint)
	}
	if len(agreeing) == 0 {
		l.add(Warning, "no member reports a redis_address to the mover. If Redis clients are to use Ballast, check that setting and redis_keys")
		return
	}
	ids := "each change needs an id, unless you set redis_plain_writes"
	if l.dryRun { // the question may take seconds, and writes may have been stopped for a real switch
		ids = cmp.Or(plainWrites[m.setting(ctx, agreeing[0], "redis_plain_writes")], ids)
	}
	l.add(OK, "redis_keys fits on %s; %s", render.Count(len(agreeing), "member", "members"), ids)
}

// plainWrites says what the values of redis_plain_writes mean for programs.
var plainWrites = map[string]string{
	"credits": "redis_plain_writes allows credits without an id, so clients must never resend them",
	"all":     "redis_plain_writes allows changes without an id, so clients must never resend them",
}

// setting returns a value of a member's configuration, or "". A member tells only an operator.
func (m *mover) setting(ctx context.Context, endpoint, key string) string {
	ctx, cancel := context.WithTimeout(ctx, m.Timeout)
	defer cancel()
	examined, err := m.client.Operator().Examine(ctx, endpoint)
	if err != nil {
		return ""
	}
	for _, value := range examined.GetConfiguration() {
		if value.GetKey() == key {
			return value.GetValue()
		}
	}
	return ""
}
