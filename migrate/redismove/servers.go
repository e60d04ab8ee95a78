package redismove

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/migrate/redisbook"
)

// servers are the primary and its replicas.
//
// The mover keeps one key on them, the marker, and raises its number every second. So it notices a
// Redis that has come back empty or with old data, even if programs have filled it again.
type servers struct {
	path, markerKey string
	fenceID         int
	first           *redisbook.Server
	notes           serverNotes
	// trusted means that the primary counts as whole, whatever its marker says.
	trusted bool

	all     []*node
	ours    []*node // those that answered the last survey and have this move's data, each once
	primary *node
}

// serverNotes let a mover that is started again find the primary after a failover.
type serverNotes struct {
	Connect   string
	Primary   string
	Addresses []string
	Marker    int64
	Keys      string // the rules and the unit
}

// markerSlack is by how much a marker may be behind, in seconds. A failover may lose that much.
const markerSlack = 10

// node is one server, as the last survey found it.
type node struct {
	server  *redisbook.Server
	conn    redis.Conn
	err     error
	nextTry time.Time
	info    redisbook.Info
	marker  int64             // 0: none
	config  map[string]string // empty if the server refuses CONFIG
}

func openServers(o Options, begun bool) (*servers, error) {
	trusted := !begun || slices.Contains(o.Accept, riskSource)
	s := &servers{
		path: filepath.Join(o.Dir, "redis.json"), markerKey: redisbook.MarkerPrefix + o.Ledger, fenceID: fenceID(o.Ledger),
		first: o.Book.Server, trusted: trusted,
	}
	err := load(s.path, &s.notes)
	keys := fmt.Sprint(o.Book.Rules, cmp.Or(o.Book.Unit, redisbook.Major))
	if begun && cmp.Or(s.notes.Keys, keys) != keys && !slices.Contains(o.Accept, riskKeys) {
		return nil, fmt.Errorf("this move began with other flags for keys or units, and these may change all balances. "+
			"Give the same flags as before, or --accept %s", riskKeys)
	}
	if trusted {
		s.notes = serverNotes{Connect: s.first.String(), Primary: s.first.Address()}
	} else if s.notes.Connect != s.first.String() {
		s.notes.Connect, s.notes.Primary = s.first.String(), ""
	}
	s.notes.Keys = keys
	for _, address := range append([]string{s.first.Address()}, s.notes.Addresses...) {
		s.at(address)
	}
	return s, err
}

func (s *servers) save() error {
	s.notes.Addresses = addressesOf(s.all)
	return store(s.path, s.notes)
}

func (s *servers) close() {
	for _, n := range s.all {
		n.close()
	}
}

func addressesOf(nodes []*node) (addresses []string) {
	for _, n := range nodes {
		addresses = append(addresses, n.server.Address())
	}
	return addresses
}

// at returns the node with an address, which may be new.
func (s *servers) at(address string) (n *node, isNew bool) {
	if i := slices.Index(addressesOf(s.all), address); i >= 0 {
		return s.all[i], false
	}
	n = &node{server: s.first.At(address)}
	s.all = append(s.all, n)
	return n, true
}

// survey asks servers and their neighbours. A server is ours if it has the marker, was the primary,
// or is a replica of one that is ours. Any other may have got an old address by chance, or have
// been given a replica that was left over. Only at the start does a replica vouch for its primary.
func (s *servers) survey(ctx context.Context, nodes []*node) {
	s.ours = nil
	for _, n := range nodes {
		n.ask(ctx, s.markerKey)
		if n.marker > 0 || n.server.Address() == s.notes.Primary {
			s.adopt(n)
		}
	}
	for i := 0; i < len(s.ours); i++ {
		info := s.ours[i].info
		for _, address := range append(info.Replicas(), info.Primary()) {
			if address == "" {
				continue
			}
			n, isNew := s.at(address)
			if isNew {
				n.ask(ctx, s.markerKey)
			}
			if address != info.Primary() || n.marker > 0 || s.trusted && s.primary == nil {
				s.adopt(n)
			}
		}
	}
}

func (s *servers) adopt(n *node) {
	if n.err == nil && !slices.ContainsFunc(s.ours, func(other *node) bool { return other.info["run_id"] == n.info["run_id"] }) {
		s.ours = append(s.ours, n)
	}
}

func where(nodes []*node, wanted func(*node) bool) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return !wanted(n) })
}

func (s *servers) silent() []*node { return where(s.all, func(n *node) bool { return n.err != nil }) }

// choosePrimary finds the only primary. If run is set, it must be the process with that id.
func (s *servers) choosePrimary(run string) error {
	found := where(s.ours, func(n *node) bool { return n.info.Primary() == "" })
	if marked := where(found, func(n *node) bool { return n.marker > 0 }); len(marked) > 0 {
		found = marked
	}
	switch {
	case len(found) > 1:
		return fmt.Errorf("there are several primaries: %s. Stop all but one, or make them its replicas", strings.Join(addressesOf(found), ", "))
	case len(found) == 0 && len(s.silent()) > 0:
		return fmt.Errorf("no primary answers: %w", s.silent()[0].err)
	case len(s.ours) == 0:
		return s.checkMarker(0)
	case len(found) == 0:
		return errors.New("all servers are replicas")
	case run != "" && found[0].info["run_id"] != run:
		return fmt.Errorf("the primary is now another process, at %s", found[0].server.Address())
	}
	s.primary = found[0]
	s.notes.Primary = s.primary.server.Address()
	if run == "" {
		s.notes.Marker = max(s.notes.Marker, s.primary.marker)
	}
	return nil
}

// checkMarker returns a fatal error if a server with this marker has lost data.
func (s *servers) checkMarker(marker int64) error {
	const advice = "The move has stopped, and Ballast keeps the balances that it has. Restore Redis. " +
		"Once its balances are the right ones, start the mover with --accept " + riskSource
	switch {
	case s.trusted:
	case marker == 0:
		return fatalf("this Redis has come back empty, or is another one: it lacks the key %s. %s", s.markerKey, advice)
	case marker < s.notes.Marker-markerSlack:
		return fatalf("this Redis has come back with old data: %s is %d, and was %d. %s", s.markerKey, marker, s.notes.Marker, advice)
	}
	return nil
}

func readMarker(ctx context.Context, conn redis.Conn, key string) (int64, error) {
	marker, err := redis.Int64(redis.DoContext(conn, ctx, "GET", key))
	if errors.Is(err, redis.ErrNil) {
		return 0, nil
	}
	return marker, err
}

// advanceMarker checks the primary's marker, and raises it if the primary takes writes.
func (s *servers) advanceMarker(ctx context.Context) error {
	if err := s.checkMarker(s.primary.marker); err != nil {
		return err
	}
	args := redis.Args{s.markerKey, s.notes.Marker + 1}
	if !s.trusted {
		args = args.Add("XX")
	}
	_, err := redis.DoContext(s.primary.conn, ctx, "SET", args...)
	if errors.As(err, new(redis.Error)) && !s.trusted {
		return nil
	}
	if err != nil {
		return fmt.Errorf("write the key %s: %w", s.markerKey, err)
	}
	s.notes.Marker++
	s.trusted = false
	return nil
}

// ask reads a server's state. One that does not answer may take a fifth of the mover's time.
func (n *node) ask(ctx context.Context, markerKey string) {
	started := time.Now()
	if started.Before(n.nextTry) {
		return
	}
	wasConnected := n.conn != nil
	n.err = n.read(ctx, markerKey)
	if n.err != nil && wasConnected {
		n.close()
		n.err = n.read(ctx, markerKey)
	}
	if n.err == nil {
		return
	}
	n.close()
	n.err = n.server.Explain(n.err)
	if took := time.Since(started); took > guardEvery && ctx.Err() == nil {
		n.nextTry = started.Add(5 * took)
	}
}

func (n *node) read(ctx context.Context, markerKey string) (err error) {
	if n.conn == nil {
		n.conn, err = n.server.Dial(ctx)
	}
	if err == nil {
		n.info, err = redisbook.ReadInfo(ctx, n.conn)
	}
	switch {
	case err != nil:
		return err
	case n.info.Mode() == "sentinel":
		return n.info.CheckSource()
	case n.info.Mode() == "cluster":
		return errors.New("it is a node of a cluster, which the mover cannot follow. Use ballast import redis on each primary")
	}
	n.marker, err = readMarker(ctx, n.conn, markerKey)
	if err != nil {
		return err
	}
	n.config, err = redis.StringMap(redis.DoContext(n.conn, ctx, "CONFIG", "GET", "min-replicas-*"))
	if errors.As(err, new(redis.Error)) {
		return nil // only the fence needs it
	}
	return err
}

func (n *node) close() {
	if n.conn != nil {
		_ = n.conn.Close() // all answers were read
		n.conn = nil
	}
}
