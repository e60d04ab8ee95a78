// Package callers keeps one client for each caller of a door. The members decide what each caller
// may do, so no request may be sent with another caller's credentials.
package callers

import (
	"container/list"
	"errors"
	"maps"
	"sync"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/overload"
)

const (
	// maxCallers is how many callers can have a client at the same time. It is more than a cluster
	// has tokens, because a member that cannot check tokens lets every caller in.
	maxCallers = 16_384
	// maxIdle is how many clients are kept for callers without a request or connection.
	maxIdle = 2048
)

// ErrFull means that this member already serves as many callers as it can.
var ErrFull = errors.New("this member has too many callers at the same time")

// IsShed reports whether a call of a door's client failed because the cluster is overloaded.
func IsShed(err error) bool {
	said, is := errors.AsType[*client.StatusError](err)
	return is && overload.Is(said.Code, said.Reason)
}

// Callers holds the callers of one door. All requests and connections of one caller share its
// client.
type Callers struct {
	connect func(token string) (*client.Client, error)

	mu    sync.Mutex
	known map[string]*Caller // by token
	idle  list.List          // of *Caller, the one that has been idle for longest first
}

// Caller is one caller, identified by its token.
type Caller struct {
	Client  *client.Client
	Timeout overload.Timeout

	token string
	users int
	idle  *list.Element // nil while it has users
}

// New returns an empty set. connect makes the client for a token. These clients should share their
// connections: see client.Client.As.
func New(connect func(token string) (*client.Client, error)) *Callers {
	return &Callers{connect: connect, known: map[string]*Caller{}}
}

// Enter returns the caller with this token. Call Leave when the request or connection ends.
func (c *Callers) Enter(token string) (*Caller, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	is := c.known[token]
	switch {
	case is == nil && len(c.known) >= maxCallers:
		return nil, ErrFull
	case is == nil:
		made, err := c.connect(token)
		if err != nil {
			return nil, err
		}
		is = &Caller{Client: made, token: token}
		c.known[token] = is
	case is.idle != nil:
		c.idle.Remove(is.idle)
		is.idle = nil
	}
	is.users++
	return is, nil
}

// Leave releases a caller that Enter returned.
func (c *Callers) Leave(is *Caller) {
	if evicted := c.leave(is); evicted != nil {
		_ = evicted.Client.Close() // it has no calls
	}
}

// leave returns the caller that has been idle for longest, if there are now too many.
func (c *Callers) leave(is *Caller) (evicted *Caller) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if is.users--; is.users == 0 {
		is.idle = c.idle.PushBack(is)
	}
	if c.idle.Len() > maxIdle {
		evicted = c.idle.Remove(c.idle.Front()).(*Caller)
		delete(c.known, evicted.token)
	}
	return evicted
}

// Close closes all clients.
func (c *Callers) Close() (err error) {
	c.mu.Lock()
	known := maps.Clone(c.known)
	clear(c.known)
	c.mu.Unlock()
	// Closing waits for the network, and requests that end meanwhile need the lock.
	for _, is := range known {
		err = errors.Join(err, is.Client.Close())
	}
	return err
}
