package redis

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// The guide prints the rest of this file.

func failoverOptions(members []string, caPEM []byte, tokenFile string) *redis.FailoverOptions {
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: x509.NewCertPool()}}
	dialer.Config.RootCAs.AppendCertsFromPEM(caPEM)
	return &redis.FailoverOptions{
		MasterName: "mymaster", SentinelAddrs: members,
		ReadTimeout: time.Second, ConnMaxIdleTime: time.Second, ConnMaxLifetime: time.Minute, DialerRetries: 1,
		MaxRetries: 10, PoolTimeout: 300 * time.Millisecond, // resends
		// go-redis makes all its tries at a stopped Sentinel before it asks another.
		MaxRetryBackoff: 50 * time.Millisecond,
		// Unlike CredentialsProvider, this also serves the connections to Sentinels.
		OnConnect: func(ctx context.Context, conn *redis.Conn) error {
			token, err := os.ReadFile(tokenFile)
			if err != nil {
				return err
			}
			return conn.Auth(ctx, strings.TrimSpace(string(token))).Err()
		},
		// A short DialTimeout would end the search for a master at the first silent member.
		Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
			defer cancel()
			conn, err := dialer.DialContext(ctx, network, address)
			if err != nil {
				return nil, cmp.Or(ctx.Err(), err) // after ctx.Err(), go-redis does not try that member again
			}
			return conn, nil
		},
	}
}
