package redis_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/redis"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/server/outcome"
)

// go-redis repeats a whole pipeline whose first answer is LOADING. If a later command had taken
// effect, that command would take effect twice.
func TestAPipelineStopsAtACommandThatWasShed(t *testing.T) {
	s := open(t, nil)
	for name, pipeline := range map[string][]string{
		"commands":     {"INCRBY alice 1", "GET alice", "INCRBY alice 2"},
		"transactions": {"MULTI", "INCRBY alice 1", "EXEC", "MULTI", "INCRBY alice 2", "EXEC"},
	} {
		t.Run(name, func(t *testing.T) {
			conn, counted := connectAndShedOnce(t, s.endpoint)
			before, err := conn.Do("GET", "alice")
			must(t, err)
			var encoded []byte
			for _, command := range pipeline {
				encoded = append(encoded, resptest.Encode(strings.Fields(command)...)...)
			}
			_, err = conn.Write(encoded)
			must(t, err)
			var last string
			for range pipeline {
				last, err = conn.Answer()
				must(t, err)
			}
			if !strings.HasPrefix(last, "-LOADING Nothing was done") || counted.Load() != 1 {
				t.Errorf("the last answer is %s, and %d commands were counted as shed", last, counted.Load())
			}
			(&talk{t, s, conn}).want(before, "GET alice")
		})
	}
}

// connectAndShedOnce connects to a new door whose first change is shed long before its deadline.
func connectAndShedOnce(t *testing.T, endpoint string) (conn *resptest.Conn, counted *atomic.Int64) {
	var hasShed atomic.Bool
	shed := func(
		ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, options ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		if strings.HasSuffix(method, "/SubmitStream") && !hasShed.Swap(true) {
			failure := outcome.Shed()
			failure.RetryAfter = time.Hour
			return nil, failure
		}
		return open(ctx, desc, conn, method, options...)
	}
	rules, err := keys.Parse("{account}")
	must(t, err)
	counted = new(atomic.Int64)
	door := redis.New(redis.Config{
		Connect: func(string) (*client.Client, error) {
			return client.New([]string{endpoint}, client.WithDialOptions(grpc.WithChainStreamInterceptor(shed)))
		},
		Failed: func(_ net.Conn, cause callfailures.Cause, _ string) {
			if cause == callfailures.Overloaded {
				counted.Add(1)
			}
		},
		AnyKey: func() bool { return true }, Ready: func() bool { return true }, Keys: rules, Plain: redis.AllPlain,
		AnswerTime: time.Minute, Logger: hclog.NewNullLogger(),
	})
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	served := make(chan error, 1)
	go func() { served <- door.Serve(listener) }()
	t.Cleanup(func() { must(t, errors.Join(door.Close(context.Background()), <-served)) })
	conn, err = resptest.Dial(t.Context(), listener.Addr().String())
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn, counted
}
