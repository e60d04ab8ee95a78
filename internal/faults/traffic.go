package faults

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"sync"
	"time"

	"google.golang.org/grpc/stats"
)

// EnvTraffic names the environment variable with the path of the file in which a member counts its
// traffic.
const EnvTraffic = "BALLAST_TEST_TRAFFIC"

// rewrite is how old the file may be while there is traffic. Heartbeats ensure that there always
// is.
const rewrite = 100 * time.Millisecond

// Traffic is what one run of a member has sent and received in its own calls to other members. It
// counts the bytes of messages with their gRPC frames, by the called member's address and the
// method, such as "FetchPages".
type Traffic map[string]map[string]Amount

// Amount is an amount of traffic in bytes.
type Amount struct {
	Sent     int64 `json:"sent"`
	Received int64 `json:"received"`
}

// ReadTraffic reads the file of a member. If it does not exist, there was no traffic.
func ReadTraffic(file string) (Traffic, error) {
	data, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return Traffic{}, nil
	}
	if err != nil {
		return nil, err
	}
	var t Traffic
	if err := json.Unmarshal(data, &t); err != nil {
		return nil, fmt.Errorf("traffic file %s: %w", file, err)
	}
	return t, nil
}

// Meter counts the traffic of a member's own calls. It is the stats.Handler of their connections.
type Meter struct {
	file string

	mu        sync.Mutex
	traffic   Traffic
	writtenAt time.Time
}

// NewMeter starts counting from zero in the file.
func NewMeter(file string) *Meter { return &Meter{file: file, traffic: Traffic{}} }

// call is one running call. Its address is known when its header is sent, which is before any data.
type call struct {
	method string

	mu      sync.Mutex
	address string
}

type callKey struct{}

// TagRPC implements stats.Handler.
func (m *Meter) TagRPC(ctx context.Context, info *stats.RPCTagInfo) context.Context {
	return context.WithValue(ctx, callKey{}, &call{method: path.Base(info.FullMethodName)})
}

// HandleRPC implements stats.Handler.
func (m *Meter) HandleRPC(ctx context.Context, s stats.RPCStats) {
	c, ok := ctx.Value(callKey{}).(*call)
	if !ok {
		return
	}
	switch s := s.(type) {
	case *stats.OutHeader:
		c.mu.Lock()
		c.address = s.RemoteAddr.String()
		c.mu.Unlock()
	case *stats.OutPayload:
		m.add(c, Amount{Sent: int64(s.WireLength)})
	case *stats.InPayload:
		m.add(c, Amount{Received: int64(s.WireLength)})
	}
}

// TagConn implements stats.Handler.
func (m *Meter) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

// HandleConn implements stats.Handler.
func (m *Meter) HandleConn(context.Context, stats.ConnStats) {}

func (m *Meter) add(c *call, a Amount) {
	c.mu.Lock()
	address := c.address
	c.mu.Unlock()
	m.mu.Lock()
	defer m.mu.Unlock()
	methods := m.traffic[address]
	if methods == nil {
		methods = map[string]Amount{}
		m.traffic[address] = methods
	}
	sum := methods[c.method]
	methods[c.method] = Amount{Sent: sum.Sent + a.Sent, Received: sum.Received + a.Received}
	if now := time.Now(); now.Sub(m.writtenAt) > rewrite {
		m.writtenAt = now
		m.write()
	}
}

// write replaces the file without fsync, so that it does not disturb measurements. If it fails, the
// older counts stay.
func (m *Meter) write() {
	data, err := json.Marshal(m.traffic)
	if err != nil {
		return
	}
	if os.WriteFile(m.file+".tmp", data, 0o600) == nil {
		_ = os.Rename(m.file+".tmp", m.file)
	}
}
