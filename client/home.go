package client

import (
	"context"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/clusterpin"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// errClusterGone ends a call that belongs to a cluster which the client has left.
var errClusterGone = status.Error(codes.Aborted, "this work began in a cluster that is gone, and another cluster has its addresses. "+
	"See docs/guides/libraries.md#another-cluster-at-an-address")

// home is the cluster that a client works with. Its id comes from the first answer, and never
// changes. If the cluster is gone, the client gets a new home: see mover.
//
// Each link belongs to one home, and its calls carry that home's pin. So work stays in its cluster
// if it uses only links of the home in which it began.
type home struct {
	pin atomic.Pointer[clusterpin.Pin] // nil until a member has named the cluster
	// voters are the voters' client addresses, or nil. Calls may not be allowed to use them.
	voters atomic.Pointer[[]string]
	// warnedOf has the addresses at which another cluster has answered.
	warnedOf sync.Map
}

// id returns the cluster's id, or "" if it is not known.
func (h *home) id() string {
	if pin := h.pin.Load(); pin != nil {
		return pin.ClusterID
	}
	return ""
}

// admits reports whether a member with this pin may serve the client.
func (h *home) admits(member clusterpin.Pin) bool {
	own := h.pin.Load()
	return own == nil || member.Serves(*own)
}

// learn takes the first pin, and later only higher epochs of the same cluster.
func (h *home) learn(member clusterpin.Pin) {
	for {
		own := h.pin.Load()
		if own != nil && (member == *own || !member.Serves(*own)) || h.pin.CompareAndSwap(own, new(member)) {
			return
		}
	}
}

func pinOf(s *ballastv1.StatusResponse) clusterpin.Pin {
	return clusterpin.Pin{ClusterID: s.GetClusterId(), Epoch: s.GetRecoveryEpoch()}
}

// homeKey is the context key of the home to which a client's calls are bound.
type homeKey struct{ client *Client }

// home returns the client's present home.
func (c *Client) home() *home { return c.links.home.Load() }

// bind returns a context whose calls go to no other cluster than h.
func (c *Client) bind(ctx context.Context, h *home) context.Context {
	return context.WithValue(ctx, homeKey{c}, h)
}

// boundTo returns the home to which ctx is bound, or nil.
func (c *Client) boundTo(ctx context.Context) *home {
	h, _ := ctx.Value(homeKey{c}).(*home)
	return h
}

// linkIn returns the link to an address. Unless bound is nil, the link must belong to that home.
func (c *Client) linkIn(bound *home, endpoint string) (*link, *failure) {
	l, err := c.links.get(endpoint)
	switch {
	case err != nil:
		return nil, failureHere(endpoint, err)
	case bound != nil && l.conn.home != bound:
		return nil, notSent(endpoint, codes.Aborted, status.Convert(errClusterGone).Message(), errClusterGone)
	}
	return l, nil
}

// inOneCluster keeps the tries of a unary change from another cluster, once one may have arrived.
func (ask callFunc) inOneCluster() callFunc {
	var sentTo *home
	return func(ctx context.Context, l *link) error {
		if sentTo != nil && l.conn.home != sentTo {
			return errClusterGone
		}
		var receiver peer.Peer
		err := ask(context.WithValue(ctx, receiverKey{}, &receiver), l)
		if err != nil && receiver.Addr != nil && failureOf(ctx, l.endpoint, err).maybe {
			sentTo = l.conn.home
		}
		return err
	}
}

// noteTry learns from the end of a try which cluster answers. f is nil after a success. A member
// that knows no leader teaches nothing, so that a stray one cannot claim the client.
func (c *Client) noteTry(l *link, f *failure) {
	switch {
	case f == nil || f.leader != "":
		if named := l.named.Load(); named != nil {
			l.conn.home.learn(*named)
		}
	case f.isOtherCluster():
		c.mover.suspect(l.conn.home, l.endpoint)
	}
}

// findHome makes sure that the client knows its cluster's id. As in noteTry, only a member that
// knows a leader counts.
func (c *Client) findHome(ctx context.Context) error {
	if c.home().pin.Load() != nil {
		return nil
	}
	return c.read(ctx, false, func(ctx context.Context, l *link) error {
		s, err := l.briefStatus(ctx)
		if err != nil {
			return err
		}
		if s.GetLeader() == "" {
			return status.Error(codes.Unavailable, "the member knows no leader")
		}
		l.conn.home.learn(pinOf(s))
		return nil
	})
}

// noteNamed stores the pin in the header of an answer, if there is one.
func noteNamed(named *atomic.Pointer[clusterpin.Pin], header metadata.MD) {
	for _, text := range header.Get(clusterpin.Header) {
		if pin, ok := clusterpin.Parse(text); ok {
			named.Store(&pin)
		}
	}
}

// namingStream is a stream without a pin. It notes the cluster that its first answer names.
type namingStream struct {
	grpc.ClientStream
	named *atomic.Pointer[clusterpin.Pin]
	noted bool
}

// RecvMsg implements grpc.ClientStream.
func (s *namingStream) RecvMsg(m any) error {
	err := s.ClientStream.RecvMsg(m)
	if !s.noted {
		s.noted = true
		header, _ := s.Header() // a stream that has failed may have none
		noteNamed(s.named, header)
	}
	return err
}
