package redis

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/testing/resptest"
)

func TestOnlyALongLossOfTheLeaderClosesConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var leader atomic.Value
		leader.Store("a")
		server := New(Config{
			Leader: func() string { return leader.Load().(string) }, Logger: hclog.NewNullLogger(),
			Check: func(context.Context, string) error { return nil }, // before AUTH, a connection needs no cluster
		})
		defer server.Close(t.Context())
		connect := func() *resptest.Conn {
			near, far := net.Pipe()
			server.startSession(far)
			return resptest.Over(near)
		}
		wantOpen := func(conn *resptest.Conn, after time.Duration, want bool) {
			t.Helper()
			time.Sleep(after)
			if _, err := conn.Do("PING"); (err == nil) != want {
				t.Fatalf("the connection should be open: %v; its error: %v", want, err)
			}
		}
		old := connect()
		for range 3 { // elections do not add up
			leader.Store("")
			wantOpen(old, 2900*time.Millisecond, true)
			leader.Store("b")
			wantOpen(old, time.Second, true)
		}
		leader.Store("")
		wantOpen(old, 3300*time.Millisecond, false)
		young := connect()
		wantOpen(young, DefaultAnswerTime, true)
		wantOpen(young, time.Second, false)
	})
}
