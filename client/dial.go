package client

import (
	"context"
	"net"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/internal/resolver"
)

// dialWith returns a dialer for host:port, and for gRPC's forms unix:PATH and unix:///PATH.
func dialWith(names *resolver.Resolver) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) {
		path, isUnix := strings.CutPrefix(address, "unix:")
		if _, notPort := strconv.ParseUint(path, 10, 16); isUnix && notPort != nil { // a host may be named unix
			return new(net.Dialer).DialContext(ctx, "unix", strings.TrimPrefix(path, "//"))
		}
		return names.Dial(ctx, address)
	}
}
