package redisids

import (
	"context"
	"errors"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/migrate/redisbook"
)

// BringFrom brings the ids of a server once or, if it is a node of a Redis Cluster, the ids of all
// primaries.
func (c *Carrier) BringFrom(ctx context.Context, server *redisbook.Server) error {
	return eachPrimary(ctx, server, func(conn redis.Conn) error { return c.BringAll(ctx, conn, nil) })
}

// FindGaps reads the server or the dump of a book, and returns what BringFrom would miss. It sends
// nothing to Ballast.
func (r *Rules) FindGaps(ctx context.Context, balances *redisbook.Book) ([]Gap, error) {
	reader := &Carrier{Rules: r, Now: time.Now, OnlyReads: true}
	var other string
	var err error
	if balances.Server == nil {
		other, err = balances.OtherDataInDump(ctx)
	} else {
		err = eachPrimary(ctx, balances.Server, func(conn redis.Conn) error {
			info, err := redisbook.ReadInfo(ctx, conn)
			if errors.As(err, new(redis.Error)) { // an import needs no right to INFO
				err = nil
			}
			if err == nil && other == "" {
				other, err = r.Unexplained(ctx, conn, info, balances)
			}
			if err != nil {
				return err
			}
			return reader.BringAll(ctx, conn, nil)
		})
	}
	gaps := reader.Gaps()
	if other != "" {
		gaps = append(gaps, GapOfOtherKeys(other))
	}
	return gaps, err
}

func eachPrimary(ctx context.Context, server *redisbook.Server, visit func(redis.Conn) error) error {
	return server.EachPrimary(ctx, func(primary *redisbook.Server) error {
		conn, err := primary.Dial(ctx)
		if err != nil {
			return primary.Explain(err)
		}
		defer conn.Close()
		if err := visit(conn); err != nil {
			return primary.Explain(err)
		}
		return nil
	})
}
