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
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Version is the cluster version from which Ballast takes ids that another system has applied.
const Version = 6

const (
	// perPage is how many keys or members one round trip to Redis reads.
	perPage = 1000
	// perCall is how many ids one call brings to Ballast.
	perCall = limits.Batch / 2
	// maxValue limits how many bytes of a marker's value are read.
	maxValue = 256
)

// Carrier reads markers, and uses up their ids in a ledger. Doing that twice changes nothing. It
// remembers each id in about 40 bytes, so that it sends none twice. It is not for concurrent use.
type Carrier struct {
	*Rules
	Ledger string
	// Now and Submit are those of a client. Submit may retry.
	Now    func() time.Time
	Submit func(context.Context, ...*ballastv1.Operation) ([]*ballastv1.Result, error)
	// Large has a set or hash whose ids took several round trips, if there was one.
	Large string
	// Unread describes a key that fits a pattern and whose type fits no rule, if there was one.
	Unread string

	known   map[[16]byte]struct{}
	pending map[string]bool
}

func digest(id string) [16]byte {
	sum := sha256.Sum256([]byte(id))
	return [16]byte(sum[:16])
}

// Count returns how many ids Ballast is known to have.
func (c *Carrier) Count() int { return len(c.known) }

// Skip notes that Ballast has an id.
func (c *Carrier) Skip(id string) {
	if c.known == nil {
		c.known = map[[16]byte]struct{}{}
	}
	c.known[digest(id)] = struct{}{}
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
	for cursor := "0"; ; {
		var page []string
		reply, err := redis.Values(redis.DoContext(conn, ctx, command, key.Add(cursor, "MATCH", glob, "COUNT", perPage)...))
		if err == nil {
			_, err = redis.Scan(reply, &cursor, &page)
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
	for _, key := range keys {
		if err := errors.Join(conn.Send("TYPE", key), conn.Send("GETRANGE", key, 0, maxValue)); err != nil {
			return err
		}
	}
	replies, err := redis.Values(redis.DoContext(conn, ctx, ""))
	if err != nil {
		return err
	}
	for i, key := range keys {
		kind, err := redis.String(replies[2*i], nil)
		if err != nil {
			return fmt.Errorf("read ids with TYPE: %w", err)
		}
		rules := slices.DeleteFunc(c.rulesOf(key), func(rule rule) bool { return rule.Type != kind })
		if len(rules) == 0 && len(c.patterns) > 0 && kind != "none" {
			c.Unread = fmt.Sprintf("--ids names the %s %.80q, but no declared script keeps its ids in such a key. Those ids are not "+
				"imported, so their changes can take effect twice", kind, key)
		}
		for _, rule := range rules {
			if kind == String {
				err = c.readString(ctx, rule, key, replies[2*i+1])
			} else {
				err = c.readMembers(ctx, conn, rule, key)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Carrier) readString(ctx context.Context, rule rule, key string, reply any) error {
	if value, err := redis.String(reply, nil); rule.byValue && (err != nil || value != rule.Value) {
		return err
	}
	c.hasUUIDs = c.hasUUIDs || isUUID(key)
	return c.add(ctx, rule.ids(key, ""))
}

// readMembers reads all members of a set, or all fields of a hash.
func (c *Carrier) readMembers(ctx context.Context, conn redis.Conn, rule rule, key string) error {
	command := "SSCAN"
	step := 1
	pages := 0
	if rule.Type == Hash {
		command, step = "HSCAN", 2
	}
	return scan(ctx, conn, command, redis.Args{key}, "*", func(page []string) error {
		pages++
		if pages > 1 {
			c.Large = key
		}
		var ids []string
		for i := 0; i < len(page); i += step {
			if !c.balances.IsBalance(key, page[i]) {
				ids = append(ids, rule.ids(key, page[i])...)
			}
		}
		return c.add(ctx, ids)
	})
}

func (c *Carrier) add(ctx context.Context, ids []string) error {
	for _, id := range ids {
		// Ballast refuses every call with an id that is not valid, so such a repeat moves nothing.
		valid := len(id) <= limits.ID && utf8.ValidString(id) && !strings.ContainsFunc(id, unicode.IsControl)
		if _, known := c.known[digest(id)]; known || !valid {
			continue
		}
		if c.pending == nil {
			c.pending = map[string]bool{}
		}
		c.pending[id] = true
	}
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
		for id := range c.pending {
			if folded := strings.ToLower(id); len(ops) < perCall && !inCall[folded] {
				inCall[folded] = true
				record := NewRecord(c.Ledger, id)
				record.IssuedAt = c.Now().UnixNano() // the time in a UUID may be too old, or too early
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
			c.Skip(ops[i].GetId())
			delete(c.pending, ops[i].GetId())
		}
	}
	return nil
}

// NewRecord makes the operation that uses up an id which another system has applied.
func NewRecord(ledger, id string) *ballastv1.Operation {
	return client.NewSetFrozen(limits.CreditsAccount(ledger), client.Thawed, client.ID(id), client.WithReference(limits.AppliedReference),
		client.WithRetryRefused())
}
