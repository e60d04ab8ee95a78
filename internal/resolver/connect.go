package resolver

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strings"
	"time"
)

// nextAddressAfter is how long a connection attempt runs before the next address is tried too.
const nextAddressAfter = 250 * time.Millisecond

// Dial opens a TCP connection to host:port.
func (r *Resolver) Dial(ctx context.Context, address string) (net.Conn, error) {
	host, port, ok := splitName(address)
	if !ok {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if err := ctx.Err(); err != nil { // a lookup would outlast the caller
		return nil, err
	}
	ips, err := r.resolve(ctx, host, slowLookup)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	conn, ip, err := dialAny(ctx, alternateFamilies(ips), port)
	if err == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.use(host).worked = ip
	}
	return conn, err
}

func isIPv4(ip string) bool { return !strings.Contains(ip, ":") }

// alternateFamilies lets IPv6 and IPv4 take turns, as RFC 8305 advises. If one family is silent,
// its addresses would otherwise use up the caller's time.
func alternateFamilies(ips []string) []string {
	var ordered []string
	next := 0
	for rest := slices.Clone(ips); len(rest) > 0; {
		ip := rest[next]
		ordered = append(ordered, ip)
		rest = slices.Delete(rest, next, next+1)
		next = max(slices.IndexFunc(rest, func(other string) bool { return isIPv4(other) != isIPv4(ip) }), 0)
	}
	return ordered
}

// dialAny returns the first connection that one of the addresses accepts, or the first error. It
// starts the next attempt when one fails or takes long.
func dialAny(ctx context.Context, ips []string, port string) (conn net.Conn, ip string, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type attempt struct {
		conn net.Conn
		ip   string
		err  error
	}
	attempts := make(chan attempt)
	for started, ended := 0, 0; ended < started || conn == nil && started < len(ips); {
		if conn == nil && started < len(ips) {
			go func(ip string) {
				conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(ip, port))
				attempts <- attempt{conn, ip, err}
			}(ips[started])
			started++
		}
		select {
		case <-time.After(nextAddressAfter):
		case a := <-attempts:
			ended++
			switch {
			case a.err != nil:
				err = cmp.Or(err, a.err)
			case conn == nil:
				conn, ip = a.conn, a.ip
				cancel()
			default:
				_ = a.conn.Close() // it was never used
			}
		}
	}
	if conn == nil {
		return nil, "", err
	}
	return conn, ip, nil
}

// Listen listens at host:port. Like net.Listen, it prefers the host's first IPv4 address.
func (r *Resolver) Listen(address string) (net.Listener, error) {
	if host, port, ok := splitName(address); ok {
		ips, err := r.resolve(context.Background(), host, slowFirstLookup)
		if err != nil {
			return nil, &net.OpError{Op: "listen", Net: "tcp", Err: err}
		}
		v4 := slices.IndexFunc(ips, isIPv4)
		address = net.JoinHostPort(ips[max(v4, 0)], port)
	}
	var config net.ListenConfig
	config.SetMultipathTCP(false) // package connlimit needs a socket option that only plain TCP has
	return config.Listen(context.Background(), "tcp", address)
}
