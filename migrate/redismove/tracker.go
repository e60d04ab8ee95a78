package redismove

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// tracker collects the keys that Redis reports as changed. Redis never waits for it.
type tracker struct {
	conn    redis.Conn
	timeout time.Duration
	keys    nameSet
	// limit is how many keys may wait. Beyond that, the tracker drops them all and sets missed, so
	// a mover that waits for Ballast does not grow.
	limit   atomic.Int64
	missed  atomic.Bool
	reports atomic.Int64
	pinging sync.Mutex // one ping at a time
	pongs   chan struct{}
	ended   chan struct{}
	err     error // why it has ended
}

// spareKeys is how many more keys a tracker keeps than Redis had at the last scan.
const spareKeys = 10_000

// keepAliveEvery is less than the shortest timeout after which Redis closes idle connections.
const keepAliveEvery = time.Second / 2

// track prefers a subscription, because Redis closes one that falls too far behind. Over RESP3, it
// buffers the reports without a limit by default.
func track(ctx context.Context, server *redisbook.Server, book *redisbook.Book, timeout time.Duration) (*tracker, error) {
	tracking := redis.Args{"TRACKING", "ON", "BCAST"}
	for _, prefix := range book.Rules.Prefixes() {
		tracking = tracking.Add("PREFIX", prefix)
	}
	conn, err := subscribe(ctx, server, tracking)
	refused := errors.As(err, new(redis.Error))
	if refused {
		conn, err = trackOverRESP3(ctx, server, tracking)
	}
	if errors.As(err, new(redis.Error)) {
		return nil, fmt.Errorf("%s does not report its changes. The move needs Redis 6 or later, with CLIENT TRACKING. "+
			"If that is not available, use ballast import redis: %w", server, err)
	}
	if err != nil {
		return nil, err
	}
	t := &tracker{conn: conn, timeout: timeout, pongs: make(chan struct{}, 1), ended: make(chan struct{})}
	t.restart(0)
	go func() {
		defer close(t.ended)
		for t.err == nil {
			t.err = t.receive(book)
		}
	}()
	if refused {
		go t.keepAlive(ctx)
	}
	return t, nil
}

// subscribe returns a connection that gets the reports as messages of a channel.
func subscribe(ctx context.Context, server *redisbook.Server, tracking redis.Args) (redis.Conn, error) {
	conn, err := server.Dial(ctx)
	if err != nil {
		return nil, err
	}
	id, err := redis.DoContext(conn, ctx, "CLIENT", "ID")
	if err == nil {
		_, err = redis.DoContext(conn, ctx, "CLIENT", tracking.Add("REDIRECT", id)...)
	}
	if err == nil {
		_, err = redis.DoContext(conn, ctx, "SUBSCRIBE", "__redis__:invalidate")
	}
	if err != nil {
		_ = conn.Close() // the first error says more
		return nil, err
	}
	return conn, nil
}

// trackOverRESP3 returns a connection that gets the reports as pushes.
func trackOverRESP3(ctx context.Context, server *redisbook.Server, tracking redis.Args) (redis.Conn, error) {
	conn, err := server.DialRESP3(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := redis.DoContext(conn, ctx, "CLIENT", tracking...); err != nil {
		_ = conn.Close() // the first error says more
		return nil, err
	}
	return conn, nil
}

// keepAlive pings until the tracker ends. Redis exempts only subscribers from its idle timeout.
func (t *tracker) keepAlive(ctx context.Context) {
	for {
		select {
		case <-t.ended:
			return
		case <-time.After(keepAliveEvery):
		}
		if t.ping(ctx) != nil {
			t.close() // a late answer would be taken for the answer to the next ping
		}
	}
}

func (t *tracker) close() {
	_ = t.conn.Close() // it was only read
	<-t.ended
}

// receive reads a report or the answer to a ping. A report is ["message", channel, keys] or, over
// RESP3, ["invalidate", keys].
func (t *tracker) receive(book *redisbook.Book) error {
	reply, err := redis.ReceiveWithTimeout(t.conn, 0)
	if err != nil {
		return fmt.Errorf("the connection to Redis was lost: %w", err)
	}
	message, _ := reply.([]any)
	if len(message) > 0 {
		reply = message[0]
	}
	switch kind, _ := redis.String(reply, nil); {
	case len(message) > 1 && (kind == "message" || kind == "invalidate"):
	case strings.EqualFold(kind, "pong") && len(t.pongs) == 0:
		t.pongs <- struct{}{}
		return nil
	default:
		return errors.New("the server sent an unexpected reply")
	}
	changed, err := redis.Strings(message[len(message)-1], nil)
	if errors.Is(err, redis.ErrNil) {
		return errors.New("a database of Redis was emptied")
	}
	for _, key := range changed {
		if place, _ := book.Find(key); place != keys.Nowhere {
			t.note(key)
			t.reports.Add(1)
		}
	}
	return err
}

func (t *tracker) note(key string) {
	if !t.missed.Load() && int64(t.keys.add(key)) > t.limit.Load() {
		t.missed.Store(true)
		t.keys.take()
	}
}

// take returns the keys that have changed. If they are not complete, the caller must call restart
// and then read all keys.
func (t *tracker) take() (changed []string, complete bool) {
	changed = t.keys.take()
	return changed, !t.missed.Load()
}

// restart forgets the changes so far, before a scan of a Redis with so many keys.
func (t *tracker) restart(keysInRedis int) {
	t.limit.Store(int64(keysInRedis + spareKeys))
	t.keys.take()
	t.missed.Store(false)
}

// flush waits until all changes that Redis has made so far are in keys. Redis reports them at the
// end of a round of commands, so the answer to one ping can overtake them, and that to a second
// cannot.
func (t *tracker) flush(ctx context.Context) error { return inOrder(ctx, t.ping, t.ping) }

func (t *tracker) ping(ctx context.Context) error {
	t.pinging.Lock()
	defer t.pinging.Unlock()
	if errors.Join(t.conn.Send("PING"), t.conn.Flush()) != nil {
		t.close()
	}
	select {
	case <-t.pongs:
		return nil
	case <-t.ended:
		return t.err
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(t.timeout):
		return fmt.Errorf("the primary has not answered for %s", t.timeout)
	}
}
