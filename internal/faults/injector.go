package faults

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	// Delay is how long the injector may take to notice a change of the file.
	Delay = 5 * time.Millisecond
	// poll is how often a stalled operation checks whether it still has to wait.
	poll = 5 * time.Millisecond
	// damagePoll is how often the injector checks for damage to memory. It is rarer, because it
	// also runs while processor time is measured.
	damagePoll = 100 * time.Millisecond
)

// Injector injects the faults in a file. Its methods may be called from several goroutines.
type Injector struct {
	path string

	mu      sync.Mutex
	readAt  time.Time
	current Faults
}

// NewInjector injects the faults in the file at path. Without a path there are none.
func NewInjector(path string) *Injector { return &Injector{path: path} }

// Current returns the faults in the file. If the file is unreadable, the last ones stay.
func (i *Injector) Current() Faults {
	if i.path == "" {
		return Faults{}
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if now := time.Now(); now.Sub(i.readAt) >= Delay {
		i.readAt = now
		if f, err := Read(i.path); err == nil {
			i.current = f
		}
	}
	return i.current
}

// Now returns the host's clock plus the offset.
func (i *Injector) Now() time.Time {
	now := time.Now()
	if offset := i.Current().ClockOffset; offset != 0 {
		// Drop the monotonic part, as if the clock had really been set.
		return now.Round(0).Add(offset)
	}
	return now
}

// DiskFree returns the free space that the member sees when the real free space is free bytes.
func (i *Injector) DiskFree(free uint64) uint64 {
	if asked := i.Current().DiskFree; asked > 0 {
		return min(free, asked)
	}
	return free
}

// BeforeLogWrite waits as long as the file says.
func (i *Injector) BeforeLogWrite() {
	i.stall(func(f Faults) time.Duration { return f.LogStall })
}

// stall waits for one of the file's durations, or until the file changes.
func (i *Injector) stall(duration func(Faults) time.Duration) {
	asked := i.Current()
	for end := time.Now().Add(duration(asked)); time.Now().Before(end); time.Sleep(poll) {
		if !i.Current().equal(asked) {
			return
		}
	}
}

// Damage calls damage with each account that the file names, until ctx ends. It repeats the call
// while damage reports that the account does not exist yet.
func (i *Injector) Damage(ctx context.Context, damage func(account string) bool) {
	ticker := time.NewTicker(damagePoll)
	defer ticker.Stop()
	done := ""
	for {
		if account := i.Current().DamageAccount; account == "" || account != done && damage(account) {
			done = account
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// Dial opens a TCP connection whose reads and writes stall while the file says so.
func (i *Injector) Dial(ctx context.Context, address string) (net.Conn, error) {
	stalls := func() bool {
		f := i.Current()
		return slices.Contains(f.StallWritesTo, address) || slices.Contains(f.StallReadsFrom, address)
	}
	if err := wait(stalls, ctx.Done(), ctx.Err); err != nil {
		return nil, err
	}
	if slices.Contains(i.Current().RefusedBy, address) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	if f := i.Current(); slices.Contains(f.Distant, address) {
		conn = distant(conn, f.RoundTrip)
	}
	return &stallingConn{Conn: conn, injector: i, address: address, opened: time.Now().UnixNano(), closed: make(chan struct{})}, nil
}

// wait waits while stalls returns true, or until done is closed.
func wait(stalls func() bool, done <-chan struct{}, cause func() error) error {
	for stalls() {
		select {
		case <-done:
			return cause()
		case <-time.After(poll):
		}
	}
	return nil
}

type stallingConn struct {
	net.Conn
	injector  *Injector
	address   string
	opened    int64 // Unix nanoseconds
	closed    chan struct{}
	closeOnce sync.Once
}

// Write is also where a reset happens, so an idle connection stays open until it is used.
func (c *stallingConn) Write(b []byte) (int, error) {
	if f := c.injector.Current(); c.opened < f.ResetAt || slices.Contains(f.RefusedBy, c.address) {
		return 0, errors.Join(syscall.ECONNRESET, c.Close())
	}
	stalls := func() bool { return slices.Contains(c.injector.Current().StallWritesTo, c.address) }
	if err := wait(stalls, c.closed, isClosed); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// Read stalls after the actual read. Otherwise data that was already on its way when the stall
// started would slip through.
func (c *stallingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	stalls := func() bool { return slices.Contains(c.injector.Current().StallReadsFrom, c.address) }
	if stopped := wait(stalls, c.closed, isClosed); stopped != nil {
		return 0, stopped
	}
	return n, err
}

func (c *stallingConn) Close() error {
	c.closeOnce.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

func isClosed() error { return net.ErrClosed }
