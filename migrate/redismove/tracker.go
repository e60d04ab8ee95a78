package redismove

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// tracker collects the keys that Redis reports as changed. Redis never waits for it, and closes the
// connection if it falls too far behind.
type tracker struct {
	conn    redis.Conn
	timeout time.Duration
	keys    nameSet
	reports atomic.Int64
	pongs   chan struct{}
	ended   chan struct{}
	err     error // why it has ended
}

func track(ctx context.Context, server *redisbook.Server, book *redisbook.Book, timeout time.Duration) (*tracker, error) {
	conn, err := server.Dial(ctx)
	if err != nil {
		return nil, err
	}
	id, err := redis.DoContext(conn, ctx, "CLIENT", "ID")
	if err == nil {
		args := redis.Args{"TRACKING", "ON", "REDIRECT", id, "BCAST"}
		for _, prefix := range book.Rules.Prefixes() {
			args = args.Add("PREFIX", prefix)
		}
		_, err = redis.DoContext(conn, ctx, "CLIENT", args...)
	}
	if err == nil {
		_, err = redis.DoContext(conn, ctx, "SUBSCRIBE", "__redis__:invalidate")
	}
	if err != nil {
		_ = conn.Close() // the first error says more
		return nil, fmt.Errorf("%s does not report its changes. The move needs Redis 6 or later, with CLIENT ID, CLIENT TRACKING and "+
			"SUBSCRIBE. Without them, use ballast import redis: %w", server, err)
	}
	t := &tracker{conn: conn, timeout: timeout, pongs: make(chan struct{}, 1), ended: make(chan struct{})}
	go func() {
		defer close(t.ended)
		for t.err == nil {
			t.err = t.receive(book)
		}
	}()
	return t, nil
}

func (t *tracker) close() {
	_ = t.conn.Close() // it was only read
	<-t.ended
}

func (t *tracker) receive(book *redisbook.Book) error {
	message, err := redis.Values(redis.ReceiveWithTimeout(t.conn, 0))
	if err != nil {
		return fmt.Errorf("the connection to Redis was lost: %w", err)
	}
	if len(message) != 3 {
		select {
		case t.pongs <- struct{}{}:
			return nil
		default:
			return errors.New("the server sent an answer that was not asked for")
		}
	}
	changed, err := redis.Strings(message[2], nil)
	if errors.Is(err, redis.ErrNil) {
		return errors.New("a database of Redis was emptied")
	}
	for _, key := range changed {
		if place, _ := book.Find(key); place != keys.Nowhere {
			t.keys.add(key)
			t.reports.Add(1)
		}
	}
	return err
}

// flush waits until all changes that Redis has made so far are in keys. Redis reports them at the
// end of a round of commands, so the answer to one ping can overtake them, and that to a second
// cannot.
func (t *tracker) flush(ctx context.Context) error { return inOrder(ctx, t.ping, t.ping) }

func (t *tracker) ping(ctx context.Context) error {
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
