package redisids

import (
	"context"

	"github.com/ballastdb/ballast/migrate/redisbook"
)

// BringFrom brings the ids of a server once or, if it is a node of a Redis Cluster, the ids of all
// primaries.
func (c *Carrier) BringFrom(ctx context.Context, server *redisbook.Server) error {
	return server.EachPrimary(ctx, func(primary *redisbook.Server) error {
		conn, err := primary.Dial(ctx)
		if err != nil {
			return primary.Explain(err)
		}
		defer conn.Close()
		if err := c.BringAll(ctx, conn, nil); err != nil {
			return primary.Explain(err)
		}
		return nil
	})
}
