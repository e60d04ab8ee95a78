package client

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
)

func TestTheScoutUsesAConnectionThatIsBeingMade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int32
		hang := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			dials.Add(1)
			<-ctx.Done()
			return nil, ctx.Err()
		})
		c, err := New([]string{"member:1"}, WithDialOptions(hang))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		l, err := c.links.get("member:1")
		if err != nil {
			t.Fatal(err)
		}
		l.conn.Connect()
		synctest.Wait()

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		c.scout.ask(ctx, "member:1")
		if n := dials.Load(); n != 1 {
			t.Errorf("%d connections, want 1", n)
		}
	})
}
