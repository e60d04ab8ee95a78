package devcluster

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func TestAwaitPortsOutlastsADyingMember(t *testing.T) {
	shape := Shape{Nodes: 1}
	base, reservation, err := reservePorts(shape)
	testcheck.Must(t, err)
	defer reservation.Close()
	shape.Port = base
	members, err := layOut("", shape)
	testcheck.Must(t, err)
	dying, err := net.Listen("tcp", members[0].ClientAddress)
	testcheck.Must(t, err)

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if awaitPorts(ended, members) == nil {
		t.Error("a port that is in use counts as free")
	}
	time.AfterFunc(200*time.Millisecond, func() { _ = dying.Close() })
	testcheck.Must(t, awaitPorts(t.Context(), members))
}
