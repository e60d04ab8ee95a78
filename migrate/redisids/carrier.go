package redisids

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/migrate/standby"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// perPage is how many keys one round trip to Redis reads. membersPerPage is larger, because
	// writes are stopped while a set is read for the last time.
	perPage        = 1000
	membersPerPage = 5000
	// perCall is how many ids one call brings to Ballast.
	perCall = limits.Batch / 2
	// maxValue limits how many bytes of a marker's value are read.
	maxValue = 256
	// largeKey is from how many members reading a set or hash takes long enough to mention.
	largeKey = 50_000
	// forever is the lifetime from which a key counts as one that does not expire.
	forever = 100 * 365 * 24 * time.Hour
)

// Carrier reads markers, and uses up their ids in a ledger. Doing that twice changes nothing. It
// remembers each id in about 40 bytes, so that it sends none twice, and in about 200 bytes after
// Follow, which also forgets the ids that expire. It is not for concurrent use.
type Carrier struct {
	*Rules
	Ledger string
	// Now and Submit are those of a client. Submit may retry.
	Now    func() time.Time
	Submit func(context.Context, ...*ballastv1.Operation) ([]*ballastv1.Result, error)
	// OnlyReads keeps the ids that are read from being sent.
	OnlyReads bool
	// Large has a set or hash with very many ids, if there was one.
	Large string

	// unread describes a key that fits a pattern and whose type fits no rule, and unfit is an id
	// that Ballast refuses, if there were any.
	unread, unfit string

	known   map[[16]byte]bool
	pending map[string]int64 // when each id expires in Redis
	// These are nil without Follow.
	keys     map[string]*keyState
	recorded map[string]Record
	released map[string]Loss
	claimed  map[string]bool // the patterns in which a claim was seen
}

func digest(id string) [16]byte {
	sum := sha256.Sum256([]byte(id))
	return [16]byte(sum[:16])
}

// Count returns how many ids Ballast is known to have.
func (c *Carrier) Count() int { return len(c.known) }

// Remember notes that Ballast has an id.
func (c *Carrier) Remember(id string) {
	if c.known == nil {
		c.known = map[[16]byte]bool{}
	}
	c.known[digest(id)] = true
}

// BringAll brings the ids of one server. It uses no command with several keys, so the server may be
// a node of a cluster. between runs before each page; it may be nil.
func (c *Carrier) BringAll(ctx context.Context, conn redis.Conn, between func(context.Context) error) error {
	prefixes, glob := c.Prefixes(), "*"
	if len(prefixes) == 0 {
		return nil
	}
	if len(prefixes) == 1 && !strings.ContainsAny(prefixes[0], `*?[]\`) {
		glob = prefixes[0] + "*"
	}
	err := scan(ctx, conn, "SCAN", nil, glob, func(keys []string) error {
		if between != nil {
			if err := between(ctx); err != nil {
				return err
			}
		}
		return c.read(ctx, conn, keys)
	})
	if err != nil {
		return err
	}
	return c.flush(ctx)
}

// Bring brings the ids that are in some keys. Other keys are ignored.
func (c *Carrier) Bring(ctx context.Context, conn redis.Conn, keys []string) error {
	for page := range slices.Chunk(keys, perPage) {
		if err := c.read(ctx, conn, page); err != nil {
			return err
		}
	}
	return c.flush(ctx)
}

// scan passes on each page of SCAN, or of the same command for a key.
func scan(ctx context.Context, conn redis.Conn, command string, key redis.Args, glob string, take func([]string) error) error {
	count := perPage
	if key != nil {
		count = membersPerPage
	}
	for cursor := "0"; ; {
		var page []string
		reply, err := redis.Values(redis.DoContext(conn, ctx, command, key.Add(cursor, "MATCH", glob, "COUNT", count)...))
		if err == nil {
			var items any // Scan would convert each item by reflection
			_, err = redis.Scan(reply, &cursor, &items)
			page, err = redis.Strings(items, err)
		}
		if err != nil {
			return fmt.Errorf("read ids with %s: %w", command, err)
		}
		if err := take(page); err != nil || cursor == "0" {
			return err
		}
	}
}

// read finds the markers in a page of keys.
func (c *Carrier) read(ctx context.Context, conn redis.Conn, keys []string) error {
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return len(c.rulesOf(key)) == 0 })
	if len(keys) == 0 {
		return nil
	}
	asked := c.Now()
	for _, key := range keys {
		if err := errors.Join(conn.Send("TYPE", key), conn.Send("GETRANGE", key, 0, maxValue), conn.Send("PTTL", key)); err != nil {
			return err
		}
	}
	replies, err := redis.Values(redis.DoContext(conn, ctx, ""))
	if err != nil {
		return err
	}
	for i, key := range keys {
		var kind string
		var left int64
		if _, err := redis.Scan([]any{replies[3*i], replies[3*i+2]}, &kind, &left); err != nil {
			return fmt.Errorf("read ids with TYPE and PTTL: %w", err)
		}
		value, err := redis.String(replies[3*i+1], nil)
		if err != nil && kind == String {
			return fmt.Errorf("read ids with GETRANGE: %w", err)
		}
		now := &keyState{kind: kind}
		if left >= 0 && left < forever.Milliseconds() {
			now.expires = asked.Add(time.Duration(left) * time.Millisecond).UnixNano()
		}
		if left == -2 { // the key has gone since TYPE
			now.kind = "none"
		}
		if err := c.readKey(ctx, conn, key, value, now); err != nil {
			return err
		}
	}
	return nil
}

// readKey takes the markers of a key. now has the key's type and expiry.
func (c *Carrier) readKey(ctx context.Context, conn redis.Conn, key, value string, now *keyState) error {
	rules := slices.DeleteFunc(c.rulesOf(key), func(rule *rule) bool {
		return rule.Type != now.kind || rule.byValue() && rule.Value != value
	})
	owners := ownersOf(rules, value)
	rules = slices.DeleteFunc(rules, func(rule *rule) bool { return rule.script == "" && !slices.Contains(owners, rule) })
	before := c.keys[key]
	if before != nil && before.kind != now.kind {
		c.forget(key, before)
		before = nil
	}
	if len(owners) == 0 {
		if len(c.patterns) > 0 && now.kind != "none" {
			c.unread = fmt.Sprintf("--ids names the %s %.80q, but only ids in strings, sets and hashes can be brought", now.kind, key)
		}
		return nil
	}
	if now.expires != 0 && !slices.ContainsFunc(owners, func(owner *rule) bool { return !owner.Permanent }) {
		for _, owner := range owners {
			owner.expiresAnyway = true
		}
	}
	// If the marker may be that of a hold, its loss may be routine.
	now.owner = owners[max(0, slices.IndexFunc(owners, func(rule *rule) bool { return rule.isHold }))]
	if c.keys != nil {
		c.keys[key] = now
		now.isClaim = c.isClaim(owners, value, now)
		if now.isClaim {
			c.claimed[now.owner.pattern.text] = true
		}
	}
	take := func(member string, isNew bool) (seen int64) {
		for _, rule := range rules {
			ids := rule.ids(key, member)
			rule.fitted = rule.fitted || len(ids) > 0
			if isNew && len(ids) > 0 && slices.Contains(owners, rule) {
				rule.found++
			}
			seen = max(seen, c.add(ids, now))
		}
		return seen
	}
	if now.kind == String {
		c.hasUUIDs = c.hasUUIDs || isUUID(key)
		now.seen = take("", before == nil)
		return c.flushIfFull(ctx)
	}
	return c.readMembers(ctx, conn, key, before, now, take)
}

// readMembers reads all members of a set, or all fields of a hash, and passes the new ones to take.
func (c *Carrier) readMembers(
	ctx context.Context, conn redis.Conn, key string, before, now *keyState, take func(member string, isNew bool) int64,
) error {
	command := "SSCAN"
	step := 1
	if now.kind == Hash {
		command, step = "HSCAN", 2
	}
	var old map[string]int64
	if before != nil {
		old = before.members
	}
	now.members = make(map[string]int64, len(old))
	err := scan(ctx, conn, command, redis.Args{key}, "*", func(page []string) error {
		for i := 0; i < len(page); i += step {
			if seen, known := old[page[i]]; known {
				now.members[page[i]] = seen
			} else if _, repeated := now.members[page[i]]; !repeated && !c.balances.IsBalance(key, page[i]) {
				now.members[page[i]] = take(page[i], true)
			}
		}
		return c.flushIfFull(ctx)
	})
	if err != nil {
		return err
	}
	if len(now.members) >= largeKey {
		c.Large = key
	}
	for member := range old {
		if _, stays := now.members[member]; !stays {
			c.release(key, member, before)
		}
	}
	return nil
}

// add queues the ids of a marker, and returns when the marker was written, at the latest.
func (c *Carrier) add(ids []string, in *keyState) (seen int64) {
	for _, id := range ids {
		seen = max(seen, c.arrival(id))
		if !isValid(id) {
			c.unfit = id
			continue
		}
		if c.knows(id) || c.OnlyReads {
			continue
		}
		if c.pending == nil {
			c.pending = map[string]int64{}
		}
		c.pending[id] = 0
		if c.keys != nil { // only a follower needs the expiry, and an import must send the same each time
			c.pending[id] = in.expires
		}
	}
	return seen
}

func isValid(id string) bool {
	return len(id) <= limits.ID && utf8.ValidString(id) && !strings.ContainsFunc(id, unicode.IsControl)
}

func (c *Carrier) knows(id string) bool { return c.known[digest(id)] }

func (c *Carrier) flushIfFull(ctx context.Context) error {
	if len(c.pending) < perCall {
		return nil
	}
	return c.flush(ctx)
}

// flush sends the pending ids. After an error, they stay pending.
func (c *Carrier) flush(ctx context.Context) error {
	for len(c.pending) > 0 {
		var ops []*ballastv1.Operation
		inCall := map[string]bool{} // a UUID is the same id in any letter case, and a call has each id once
		for id, expires := range c.pending {
			if folded := strings.ToLower(id); len(ops) < perCall && !inCall[folded] {
				inCall[folded] = true
				record := standby.UseUpID(c.Ledger, id)
				record.IssuedAt = c.Now().UnixNano() // the time in a UUID may be too old, or too early
				record.EventTime = expires
				ops = append(ops, record)
			}
		}
		results, err := c.Submit(ctx, ops...)
		if err != nil {
			return err
		}
		for i, r := range results {
			appliedHere := r.GetCode() == ballastv1.ResultCode_RESULT_CODE_CONFLICT && r.GetSequence() != 0
			if !opinfo.Applied(r) && !appliedHere {
				return fmt.Errorf("cannot copy the id %q from Redis to Ballast: %w", ops[i].GetId(), client.AsRefusal(ops[i], r))
			}
			c.Remember(ops[i].GetId())
			delete(c.pending, ops[i].GetId())
		}
	}
	return nil
}
