package hostinstall

import (
	"net"
	"sync"
)

// tunnels are the connections that an agent has opened for its caller. An id is an index.
type tunnels struct {
	mu     sync.Mutex
	conns  []net.Conn
	closed bool
}

func (t *tunnels) get(id int) net.Conn {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.conns[id]
}

// close ends the calls that wait for data, so that the agent can end.
func (t *tunnels) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
	for _, conn := range t.conns {
		_ = conn.Close() // it may be closed already
	}
}

// Connect opens a TCP connection from this host, and returns its id.
func (a *Agent) Connect(address string, id *int) error {
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(a.ctx, "tcp", address)
	if err != nil {
		return err
	}
	a.tunnels.mu.Lock()
	defer a.tunnels.mu.Unlock()
	*id, a.tunnels.conns = len(a.tunnels.conns), append(a.tunnels.conns, conn)
	if a.tunnels.closed {
		return conn.Close()
	}
	return nil
}

// Packet is data for a connection. A packet without data closes the connection.
type Packet struct {
	ID   int
	Data []byte
}

// Send writes to a connection.
func (a *Agent) Send(p Packet, _ *None) error {
	if len(p.Data) == 0 {
		return a.tunnels.get(p.ID).Close()
	}
	_, err := a.tunnels.get(p.ID).Write(p.Data)
	return err
}

// Receive waits for data from a connection.
func (a *Agent) Receive(id int, data *[]byte) error {
	buffer := make([]byte, 64<<10)
	n, err := a.tunnels.get(id).Read(buffer)
	*data = buffer[:n]
	return err
}
