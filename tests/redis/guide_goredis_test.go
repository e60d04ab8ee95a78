package redis

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"time"

	"github.com/redis/go-redis/v9"
)

// The guide prints the rest of this file.

func failoverOptions(members []string, caPEM []byte, token string) *redis.FailoverOptions {
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: x509.NewCertPool()}}
	dialer.Config.RootCAs.AppendCertsFromPEM(caPEM)
	return &redis.FailoverOptions{
		MasterName: "mymaster", SentinelAddrs: members, Password: token, SentinelPassword: token,
		ReadTimeout: time.Second, ConnMaxIdleTime: time.Second, DialerRetries: 1,
		MaxRetries: 10, PoolTimeout: 300 * time.Millisecond, // resends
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
