package redis

import (
	"context"
	"errors"
	"net"
	"os"
	"strconv"
	"testing"

	"github.com/redis/go-redis/v9"
)

// goRedis makes a client of go-redis whose pool has room for all callers.
func goRedis(t *testing.T, s settings) sender {
	options := redis.Options{Addr: net.JoinHostPort(s.Host, strconv.Itoa(s.Port)), ReadTimeout: s.timeout(), PoolSize: crowd}
	if s.Once {
		options.MaxRetries = -1
	}
	return goRedisSender(t, redis.NewClient(&options))
}

func goRedisSender(t testing.TB, client *redis.Client) sender {
	t.Cleanup(func() { client.Close() })
	return func(ctx context.Context, c call) answer {
		var refused redis.Error
		switch value, err := callGoRedis(ctx, client, c); {
		case err == nil, errors.Is(err, redis.Nil):
			return answer{Value: value}
		case errors.As(err, &refused):
			return answer{Refused: err.Error()}
		default:
			return answer{Lost: err.Error()}
		}
	}
}

func callGoRedis(ctx context.Context, client *redis.Client, c call) (any, error) {
	switch {
	case c.Script != "":
		text, err := os.ReadFile(c.Script)
		if err != nil {
			return nil, err
		}
		return redis.NewScript(string(text)).Run(ctx, client, c.Keys, untyped(c.Args)...).Result()
	case c.Transaction != nil:
		transaction := client.TxPipeline()
		for _, command := range c.Transaction {
			transaction.Do(ctx, untyped(command)...)
		}
		results, err := transaction.Exec(ctx)
		var values []any
		for _, result := range results {
			values = append(values, result.(*redis.Cmd).Val())
		}
		return values, err
	}
	return client.Do(ctx, untyped(c.Args)...).Result()
}

func untyped(words []string) (args []any) {
	for _, word := range words {
		args = append(args, word)
	}
	return args
}
