package devcluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// Free ports are chosen in blocks, one for each cluster. The blocks lie below the ports that
// operating systems give to outgoing connections, so a member that restarts finds its ports free.
const (
	firstBlock = 10000
	blockSize  = redisPorts + MaxMembers + 1
	blocks     = 200
)

// reservePorts finds a base port from which all ports of a cluster are free. No member uses the
// base port itself. While the returned listener holds it, no other cluster chooses the same block,
// even if the members have not started yet.
func reservePorts(shape Shape) (base int, reservation net.Listener, err error) {
	for _, block := range rand.Perm(blocks) {
		shape.Port = firstBlock + block*blockSize
		members, err := layOut("", shape)
		if err != nil {
			return 0, nil, err
		}
		reservation, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(shape.Port)))
		if err != nil {
			continue
		}
		if checkPorts(members) == nil {
			return shape.Port, reservation, nil
		}
		_ = reservation.Close() // it never accepted anything
	}
	return 0, nil, fmt.Errorf("there are not enough free ports from %d to %d: choose others with --port",
		firstBlock, firstBlock+blocks*blockSize-1)
}

// awaitPorts waits until the ports that a cluster has once chosen are free. The members of a run
// that was killed keep them for a moment.
func awaitPorts(ctx context.Context, members []Member) error {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	for {
		if err := checkPorts(members); err == nil || wait.For(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}
