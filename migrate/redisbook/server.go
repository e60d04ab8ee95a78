package redisbook

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/internal/render"
)

// pageKeys is how many keys one SCAN examines. That takes a server some ten microseconds, during
// which it serves no one else.
const pageKeys = 250

// readServer reads the server or, if it is a node of a Redis Cluster, all primaries.
func (b *Book) readServer(ctx context.Context, take func(value) error) error {
	first := &connection{server: b.Server}
	defer first.close()
	primaries := 0
	return first.eachPrimary(ctx, func(c *connection) error {
		if err := b.readKeys(ctx, c, take); err != nil {
			return err
		}
		switch {
		case c != first:
			primaries++
			b.form += fmt.Sprintf(", a cluster with %s", render.Count(primaries, "primary", "primaries"))
		case c.info.inCluster():
			b.noteOneNode()
		case len(c.info) == 0:
			b.warn("the server refuses INFO. Check that it is neither a replica without its primary, nor one node of a cluster")
		}
		return nil
	})
}

// readKeys reads all keys of one server. Each round trip fetches the balances of one page and the
// keys of the next.
func (b *Book) readKeys(ctx context.Context, c *connection, take func(value) error) error {
	s := c.server
	glob := b.Rules.Glob() + "*" // a stray key has a suffix
	var page []string
	for cursor, more := firstCursor, true; ; more = cursor != firstCursor {
		reads, commands := b.planReads(page)
		firstExpiry := len(commands)
		if len(c.info) == 0 || count(c.info.part(fmt.Sprint("db", s.database), "expires")) > 0 {
			for _, r := range reads {
				commands = append(commands, command{"PTTL", []any{r.key}})
			}
		}
		expiries := len(commands) - firstExpiry
		if more {
			commands = append(commands, command{"SCAN", []any{cursor, "MATCH", glob, "COUNT", pageKeys}})
		}
		replies, err := c.roundTrip(ctx, commands...)
		if err != nil {
			return s.Explain(err)
		}
		for i, reply := range replies[firstExpiry:][:expiries] {
			if left, isNumber := reply.(int64); isNumber && left >= 0 {
				b.noteExpiry(reads[i].key)
			}
		}
		for _, r := range reads {
			if r.all {
				err = b.fields(ctx, c, r.key, take)
			} else {
				err = b.takeReply(r.value, replies[r.reply], take)
			}
			if err != nil {
				return s.Explain(err)
			}
		}
		if !more {
			return b.describeServer(ctx, c)
		}
		if cursor, page, err = scanned(replies[len(replies)-1]); err != nil {
			return s.Explain(err)
		}
	}
}

// firstCursor begins a scan, and the server returns it at the end.
const firstCursor = "0"

// scanned takes a reply to SCAN or HSCAN apart.
func scanned(reply any) (cursor string, page []string, err error) {
	parts, err := redis.Values(reply, nil)
	if err == nil {
		_, err = redis.Scan(parts, &cursor, &page)
	}
	return cursor, page, err
}

// noteOneNode says that the reading covers only a part of a Redis Cluster.
func (f *findings) noteOneNode() {
	f.form += " (a node of a cluster, with its own keys only: read each primary)"
	f.warn("only one node of a Redis Cluster was read, so the balances on the other primaries are missing")
}

// describeServer checks that the server was a good source to the end, and describes it.
func (b *Book) describeServer(ctx context.Context, c *connection) error {
	if err := c.identify(ctx); err != nil {
		return c.server.Explain(err)
	}
	b.form = c.info.product()
	if primary := c.info.Primary(); primary != "" {
		b.form += ", a replica of " + primary
	}
	database := fmt.Sprint("db", b.Server.database)
	if b.inHashes && count(c.info.part(database, "subexpiry"))+count(c.info.part(database, "keys_with_volatile_items")) > 0 {
		b.warn("some hashes have fields that expire. If those are balances, they will not expire in Ballast")
	}
	if evicted := count(c.info["evicted_keys"]); evicted > 0 {
		b.warn(fmt.Sprintf("the server has evicted keys for lack of memory (%d), so balances may be missing", evicted))
	}
	return nil
}

// Explain says what to do about an error.
func (s *Server) Explain(err error) error {
	switch text := err.Error(); {
	case errors.Is(err, errStopped), errors.Is(err, context.Canceled):
		return err
	case strings.HasPrefix(text, "MOVED "), strings.HasPrefix(text, "ASK "):
		return fmt.Errorf("%s: %w: a key is on another node of the cluster. Connect to a primary, "+
			"and try again when no slots are being migrated", s, err)
	case strings.HasPrefix(text, "NOAUTH"):
		return fmt.Errorf("%s: %w The server requires a password: give it in the URL, in --password, or in REDISCLI_AUTH", s, err)
	}
	return fmt.Errorf("%s: %w", s, err)
}

// read is one requested balance.
type read struct {
	value
	all   bool // all fields of the hash, which take round trips of their own
	reply int  // otherwise, the position of its command
}

// planReads returns the reads of a page, and their commands.
func (b *Book) planReads(page []string) (reads []read, commands []command) {
	for _, key := range page {
		place, field := b.Find(key)
		r := read{key: key, field: field, reply: len(commands)}
		switch place {
		case keys.String, keys.Field:
			commands = append(commands, readCommand(key, field))
		case keys.Fields:
			r.all = true
			b.shared = append(b.shared, key)
		default:
			continue
		}
		reads = append(reads, r)
	}
	return reads, commands
}

// readCommand reads a field of a hash or, if field is empty, a string.
func readCommand(key, field string) command {
	if field != "" {
		return command{"HGET", []any{key, field}}
	}
	return command{"GETRANGE", []any{key, 0, maxValue}} // a long value is not a balance, and is not sent completely
}

// takeReply passes on the balance of one read.
func (b *Book) takeReply(r value, reply any, take func(value) error) error {
	text, err := redis.String(reply, nil)
	switch {
	case err != nil && strings.HasPrefix(err.Error(), "WRONGTYPE"):
		r.problem = "it is not a string; if it is a hash, name its field with --field"
		if r.field != "" {
			r.problem = "it is not a hash"
		}
	case errors.Is(err, redis.ErrNil), err == nil && text == "" && r.field == "":
		b.noteWithoutBalance(r.key) // deleted since SCAN saw it, or without such a field
		return nil
	case err != nil:
		return err
	}
	r.text = text
	return take(r)
}

// fields passes on the balances of a hash with many fields.
func (b *Book) fields(ctx context.Context, c *connection, key string, take func(value) error) error {
	for cursor := firstCursor; ; {
		replies, err := c.roundTrip(ctx, command{"HSCAN", []any{key, cursor, "COUNT", pageKeys}})
		if err != nil {
			return err
		}
		next, pairs, err := scanned(replies[0])
		if err != nil && strings.HasPrefix(err.Error(), "WRONGTYPE") {
			return take(value{key: key, field: "*", problem: "it is not a hash"})
		}
		if err != nil {
			return err
		}
		for i := 0; i+1 < len(pairs); i += 2 {
			if !b.IsBalance(key, pairs[i]) {
				continue
			}
			if err := take(value{key: key, field: pairs[i], text: pairs[i+1]}); err != nil {
				return err
			}
		}
		cursor = next
		if cursor == firstCursor {
			return nil
		}
	}
}
