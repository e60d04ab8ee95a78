package shadow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/migrate/reconcile"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// Stream is the key to which scripts add their changes.
const Stream = redisbook.ShadowStream

// entriesPerCall limits the time for which a read occupies Redis.
const entriesPerCall = 500

// beforeFirst is the position in a stream that has no entry yet.
const beforeFirst = "0-0"

// Redis is a Redis whose scripts add their changes to Stream. The shadow only reads it.
type Redis struct {
	// Book names the server and the keys of the balances.
	Book *redisbook.Book
	Numbers

	server *redisbook.Server // that conn leads to
	conn   redis.Conn        // nil after a failure
}

func (*Redis) name() string { return "Redis" }

// remove does nothing, because the scripts trim the stream.
func (*Redis) remove(context.Context, batch) error { return nil }

// rest stays short, because the shadow must know the replicas before a failover.
func (*Redis) rest() time.Duration { return idlePause }

func (r *Redis) book() reconcile.Theirs {
	return &redisbook.Book{Server: r.server, Rules: r.Book.Rules, Exclude: r.Book.Exclude, Unit: redisbook.Major, Scale: r.Scale}
}

func (r *Redis) close() {
	if r.conn != nil {
		_ = r.conn.Close() // it was only read
		r.conn = nil
	}
}

func (r *Redis) read(ctx context.Context, at position, accounts []string) (batch, error) {
	if r.conn == nil {
		if err := r.connect(ctx, at); err != nil {
			return batch{}, err
		}
	}
	b, err := r.readConnected(ctx, at, accounts)
	if err != nil {
		r.close()
		return batch{}, r.server.Explain(err)
	}
	return b, nil
}

// connect takes the server that has the data which the shadow has followed. Only the replication id
// proves that: another Redis may have got an old address, and an old primary may have returned. If
// no server has that id, it takes the given server.
func (r *Redis) connect(ctx context.Context, at position) error {
	if info, err := r.open(ctx, r.Book.Server); err == nil && cmp.Or(at.Replication, info["master_replid"]) == info["master_replid"] {
		return nil
	}
	r.close()
	for _, address := range at.Servers {
		if address == r.Book.Server.Address() { // a restart may have left it the old id as its second one
			continue
		}
		info, err := r.open(ctx, r.Book.Server.At(address))
		if err == nil && info.Primary() == "" && (info["master_replid"] == at.Replication || info["master_replid2"] == at.Replication) {
			return nil
		}
		r.close()
	}
	if _, err := r.open(ctx, r.Book.Server); err != nil {
		return r.Book.Server.Explain(err)
	}
	return nil
}

func (r *Redis) open(ctx context.Context, server *redisbook.Server) (info redisbook.Info, err error) {
	r.server = server
	if r.conn, err = server.Dial(ctx); err != nil {
		return nil, err
	}
	if info, err = r.info(ctx); err != nil {
		r.close()
	}
	return info, err
}

// info describes the server, and fails unless its balances are current.
func (r *Redis) info(ctx context.Context) (redisbook.Info, error) {
	info, err := redisbook.ReadInfo(ctx, r.conn)
	switch {
	case err != nil:
		return nil, err
	case info.Mode() == "cluster":
		return nil, errCluster
	}
	return info, info.CheckSource()
}

var errCluster = errors.New("the shadow cannot follow a Redis Cluster, because a script there cannot write to a queue in another slot. " +
	"Compare its balances with ballast reconcile")

func (r *Redis) readConnected(ctx context.Context, at position, accounts []string) (batch, error) {
	info, err := r.info(ctx)
	if err != nil {
		return batch{}, err
	}
	b := batch{Next: position{Mark: at.Mark, Replication: info["master_replid"], Servers: r.neighbours(info, at.Servers)}}
	if at.Mark == "" {
		return r.skipToEnd(ctx, b, "")
	}
	if at.Mark == beforeFirst && at.Replication != b.Next.Replication { // no entry shows whether the data are the same
		return r.skipToEnd(ctx, b, gapReplaced)
	}
	for range batchSize / entriesPerCall {
		mark := b.Next.Mark
		entries, balances, err := r.snapshot(ctx, mark, accounts)
		if err != nil {
			return batch{}, err
		}
		gap, err := r.findGap(ctx, mark, entries)
		if err != nil {
			return batch{}, err
		}
		if gap != "" {
			return r.skipToEnd(ctx, b, gap)
		}
		for _, e := range entries {
			if b.Next.Mark = e.id; e.id != mark {
				b.Records = append(b.Records, r.records(e)...)
			}
		}
		if len(entries) < entriesPerCall {
			b.Records, b.Drained = append(b.Records, balances...), true
			break
		}
	}
	return b, nil
}

const maxServers = 16

// neighbours returns the addresses of the servers that may be the primary after a failover. It
// keeps earlier ones, because a replica may be cut off before it is promoted.
func (r *Redis) neighbours(info redisbook.Info, earlier []string) (addresses []string) {
	for _, address := range slices.Concat(info.Replicas(), []string{info.Primary(), r.server.Address()}, earlier) {
		if address != "" && !slices.Contains(addresses, address) && len(addresses) < maxServers {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// skipToEnd continues after the newest entry. Whatever came before is in the balances.
func (r *Redis) skipToEnd(ctx context.Context, b batch, gap string) (batch, error) {
	newest, err := parseEntries(redis.DoContext(r.conn, ctx, "XREVRANGE", Stream, "+", "-", "COUNT", 1))
	b.Next.Mark, b.Gap = beforeFirst, gap
	if len(newest) > 0 {
		b.Next.Mark = newest[0].id
	}
	return b, err
}

const (
	gapTrimmed  = "the queue was trimmed before the shadow had read it"
	gapLost     = "Redis lost changes that the shadow had read, as in a failover"
	gapReplaced = "Redis was restarted or has failed over while the queue was empty"
)

// findGap says why the entries do not continue the stream at mark, or returns "".
func (r *Redis) findGap(ctx context.Context, mark string, entries []entry) (string, error) {
	if mark == beforeFirst {
		return r.findFirstGap(ctx, entries)
	}
	if len(entries) > 0 && entries[0].id == mark {
		return "", nil
	}
	older, err := parseEntries(redis.DoContext(r.conn, ctx, "XRANGE", Stream, "-", mark, "COUNT", 1))
	if len(older) == 0 && len(entries) > 0 {
		return gapTrimmed, err
	}
	return gapLost, err
}

// findFirstGap is findGap for a stream that was empty, so that no entry marks the position.
func (r *Redis) findFirstGap(ctx context.Context, entries []entry) (string, error) {
	if len(entries) == 0 {
		return "", nil
	}
	fields, err := redis.Values(redis.DoContext(r.conn, ctx, "XINFO", "STREAM", Stream))
	counts := map[string]int64{}
	for i := 0; i+1 < len(fields); i += 2 {
		counts[fmt.Sprintf("%s", fields[i])], _ = fields[i+1].(int64)
	}
	added, counted := counts["entries-added"] // from Redis 7 on
	if added > counts["length"] || !counted && len(entries) == entriesPerCall {
		return gapTrimmed, err
	}
	return "", err
}

// snapshot reads the entries from mark on, and the balances of accounts, at one moment.
func (r *Redis) snapshot(ctx context.Context, mark string, accounts []string) (entries []entry, balances []record, err error) {
	err = errors.Join(r.conn.Send("MULTI"), r.conn.Send("XRANGE", Stream, mark, "+", "COUNT", entriesPerCall))
	places := make([][]keys.Location, len(accounts))
	for i, account := range accounts {
		places[i] = r.Book.Rules.Locations(account)
		for _, at := range places[i] {
			if at.Field == "" {
				err = cmp.Or(err, r.conn.Send("GET", at.Key))
			} else {
				err = cmp.Or(err, r.conn.Send("HGET", at.Key, at.Field))
			}
		}
	}
	if err != nil {
		return nil, nil, err
	}
	replies, err := redis.Values(redis.DoContext(r.conn, ctx, "EXEC"))
	if err != nil {
		return nil, nil, err
	}
	entries, err = parseEntries(replies[0], nil)
	replies = replies[1:]
	for i, account := range accounts {
		balances = append(balances, r.balanceIn(account, replies[:len(places[i])]))
		replies = replies[len(places[i]):]
	}
	return entries, balances, err
}

// balanceIn returns the check for the values at an account's places. A missing key is 0.
func (r *Redis) balanceIn(account string, replies []any) record {
	replies = slices.DeleteFunc(slices.Clone(replies), func(reply any) bool { return reply == nil })
	switch len(replies) {
	case 0:
		return r.balance(account, "0")
	case 1:
		text, err := redis.String(replies[0], nil)
		if err != nil {
			return unreadable(account, err.Error()+": give --field for hashes, or --exclude for keys that are no balances")
		}
		return r.balance(account, text)
	}
	return unreadable(account, "several keys name this account")
}

// entry is an entry of the stream.
type entry struct {
	id     string
	fields map[string]string
}

func parseEntries(reply any, err error) ([]entry, error) {
	list, err := redis.Values(reply, err)
	entries := make([]entry, len(list))
	for i := 0; i < len(list) && err == nil; i++ {
		var parts []any
		if parts, err = redis.Values(list[i], nil); err != nil || len(parts) != 2 {
			return nil, fmt.Errorf("unexpected entry of the stream: %.200q", list[i])
		}
		entries[i].id = fmt.Sprintf("%s", parts[0])
		entries[i].fields, err = redis.StringMap(parts[1], nil)
	}
	return entries, err
}

// records returns the record of an entry, or none if its key is excluded.
func (r *Redis) records(e entry) []record {
	key := e.fields["key"]
	name, _, _ := r.Book.Rules.Key(key)
	if hash, field, isField := strings.Cut(key, " "); isField && name.Account == "" {
		name, _ = r.Book.Rules.Field(hash, field)
	}
	switch {
	case r.Book.Exclude.Has(key):
		return nil
	case name.Account == "":
		return []record{unreadable(key, "a script has queued this key, but it does not fit --match or --keys")}
	}
	return []record{r.change(queued{e.fields["op"], name.Account, e.fields["amount"], e.fields["id"], e.fields["before"], e.fields["after"]})}
}
