package node

import (
	"context"
	"net"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/console"
	"github.com/ballastdb/ballast/doors/redis"
	"github.com/ballastdb/ballast/internal/fair"
)

// doorBuffer is how many bytes a door's connection to its own member holds in each direction.
const doorBuffer = 64 << 10

// doors serves HTTP, the console and the Redis protocol.
type doors struct {
	*consensus
	monitoring *monitoring
	parts      *parts
	front      *front

	// redis serves the Redis protocol. nil: this member does not serve it.
	redis *redis.Server
	// ownDoors takes the connections of the doors to this member's own services.
	ownDoors *bufconn.Listener
	// links are the console's sign-in links, which other members ask for too.
	links console.Links
	// overdueScales counts the reads of scales that were given up, and still wait for the state.
	overdueScales atomic.Int64
}

// openDoors serves the doors that have an address.
func (ds *doors) openDoors(watchTurns *fair.Pool) {
	if ds.front.listeners.http != nil {
		ds.serveHTTP(ds.front.listeners.http, watchTurns)
	}
	if ds.front.listeners.redis != nil {
		ds.serveRedis(ds.front.listeners.redis)
	}
}

// doorClients returns a function that makes a door's client for a token. These clients share their
// connections. An empty secret means that there is no TLS.
func (ds *doors) doorClients() func(secret string) (*client.Client, error) {
	shared, err := client.New([]string{ds.Config.ClientAddress}, client.WithClock(ds.timeOfDay), client.WithoutChargesDir(),
		client.WithoutFallbacks(), // a door runs only while its own member does
		client.WithTransportCredentials(ds.security.AnyPeer()), client.WithDialOptions(grpc.WithContextDialer(ds.dialForDoor)))
	return func(secret string) (*client.Client, error) {
		switch {
		case err != nil:
			return nil, err
		case secret == "":
			return shared.As(nil), nil
		}
		return shared.As(client.Token(secret)), nil // shared makes no calls itself, so it needs no Close
	}
}

// dialForDoor connects a door to a member's client address. The connection to this member is in
// memory, which saves a request four system calls. It leads to the same gRPC server, so the request
// passes the same checks.
func (ds *doors) dialForDoor(ctx context.Context, address string) (net.Conn, error) {
	if address == ds.Config.ClientAddress {
		return ds.ownDoors.DialContext(ctx)
	}
	return ds.Host.dialMember(ctx, address)
}
