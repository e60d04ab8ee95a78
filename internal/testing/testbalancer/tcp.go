package testbalancer

import (
	"context"
	"io"
	"net"
	"sync"
)

// relay passes each connection at an address on to the member whose turn it is.
func (b *Balancer) relay(ctx context.Context, address string, member func(turn int) string) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	running.Go(func() {
		for turn := 0; ; turn++ {
			caller, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { splice(ctx, caller, member(turn)) })
		}
	})
	b.stops = append(b.stops, func() {
		cancel()
		_ = listener.Close() // it fails only if it is closed already
		running.Wait()
	})
	return nil
}

// splice copies bytes in both directions, until either side has left.
func splice(ctx context.Context, caller net.Conn, address string) {
	var copying sync.WaitGroup
	defer copying.Wait()
	defer caller.Close()
	member, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	defer member.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for from, to := range map[net.Conn]net.Conn{caller: member, member: caller} {
		copying.Go(func() {
			_, _ = io.Copy(to, from) // an error ends the connection too
			cancel()
		})
	}
	<-ctx.Done()
}
