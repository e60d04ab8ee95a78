package redismove

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/carried"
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
	// noFence means that the operator may stop the writers with ACLs.
	noFence bool

	all     []*node
	ours    []*node // those that answered the last survey and have this move's data, each once
	primary *node
}

// serverNotes let a mover that is started again find the primary after a failover.
type serverNotes struct {
	Connect   string
	Primary   string
	Addresses []string // the proven ones
	Marker    int64
	Keys      string // the rules and the unit
	// Turn shows an operator who goes back without Ballast that Redis has forgotten a switch.
	Turn carried.Turn
	// Served is the last marker that was written while Redis served. LostData means that the
	// primary has had an older one since. Going back renews the marker, but not the lost ids.
	Served   int64
	LostData bool
	// Rewound means that Redis has lost data while it served, and that the mover has not compared
	// all accounts since. Lost has those that differed then, until an operator accepts that.
	Rewound bool            `json:",omitempty"`
	Lost    map[string]bool `json:",omitempty"`
	// Fences has a note for each process with the fence, by its run id.
	Fences map[string]fenceNote
	// Rewritten has the addresses of servers whose files may have been rewritten with the fence.
	Rewritten map[string]bool
}

// markerSlack is by how much a marker may be behind, in seconds. A failover may lose that much.
const markerSlack = 10

func loadServers(o Options) (*servers, error) {
	s := &servers{
		path: filepath.Join(o.Dir, "redis.json"), markerKey: redisbook.MarkerPrefix + o.Ledger, fenceID: fenceID(o.Ledger),
		first: o.Book.Server, noFence: o.NoFence,
	}
	s.notes.Lost = map[string]bool{}
	return s, load(s.path, &s.notes)
}

// knownServers returns the servers for a process that is not the mover, and so saves no notes.
func knownServers(o Options) (*servers, error) {
	s, err := loadServers(o)
	s.path, s.notes.Primary = "", s.first.Address()
	s.notes.Rewritten = map[string]bool{}
	if s.notes.Fences == nil {
		s.notes.Fences = map[string]fenceNote{}
	}
	for _, address := range append([]string{s.first.Address()}, s.notes.Addresses...) {
		n, _ := s.at(address)
		n.proven = true
	}
	return s, err
}

func openServers(o Options, begun bool) (*servers, error) {
	trusted := !begun || slices.Contains(o.Accept, riskSource)
	s, err := loadServers(o)
	s.trusted = trusted
	keys := fmt.Sprint(o.Book.Rules, cmp.Or(o.Book.Unit, redisbook.Major))
	if o.Book.Unit == redisbook.Named {
		keys += " " + string(o.Book.Size)
	}
	if begun && cmp.Or(s.notes.Keys, keys) != keys && !slices.Contains(o.Accept, riskKeys) {
		return nil, fmt.Errorf("this move began with other flags for keys or units, and continuing with the new flags could change "+
			"every balance. Give the same flags as before, or --accept %s", riskKeys)
	}
	s.notes.Served = cmp.Or(s.notes.Served, s.notes.Marker) // the notes of release 0.6.0 lack it
	if trusted {
		s.notes = serverNotes{
			Connect: s.first.String(), Primary: s.first.Address(),
			Served: s.notes.Served, LostData: s.notes.LostData, Fences: s.notes.Fences, Rewritten: s.notes.Rewritten,
			Rewound: s.notes.Rewound, Lost: s.notes.Lost,
		}
	} else if s.notes.Connect != s.first.String() {
		s.notes.Connect, s.notes.Primary = s.first.String(), ""
	}
	s.notes.Keys = keys
	// A move without such notes may have been begun by release 0.6.0, which rewrote the files.
	inherited := begun && s.notes.Fences == nil && !o.NoFence
	if s.notes.Fences == nil || !begun {
		s.notes.Fences, s.notes.Rewritten = map[string]fenceNote{}, map[string]bool{}
	}
	for _, address := range append([]string{s.first.Address()}, s.notes.Addresses...) {
		n, _ := s.at(address)
		n.proven = true
		if inherited {
			s.notes.Rewritten[address] = true
		}
	}
	return s, err
}

func (s *servers) save() error {
	if s.path == "" {
		return nil
	}
	s.notes.Addresses = addressesOf(where(s.all, func(n *node) bool { return n.proven }))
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

// survey asks servers and their neighbours. A server at a proven address is ours if it has the
// marker or was the primary. Any other may have got an old address by chance.
func (s *servers) survey(ctx context.Context, nodes []*node) {
	s.ask(ctx, nodes)
	s.ours = nil
	for _, n := range nodes {
		n.listed, n.asReplica = false, false
		if n.proven && (n.marker > 0 || n.server.Address() == s.notes.Primary) {
			s.adopt(n)
		}
	}
	for i := 0; i < len(s.ours); i++ {
		s.adoptNeighbours(ctx, s.ours[i].info)
	}
	s.all = slices.DeleteFunc(s.all, func(n *node) bool {
		forgotten := !n.proven && !n.listed
		if forgotten {
			n.close()
		}
		return forgotten
	})
}

// adoptNeighbours adopts the replicas and the primary of a server that is ours. Behind address
// translation, a listed address may lead anywhere, so only the same replication id is proof.
//
// A primary may have been given a leftover replica, so after the start it also needs the marker. A
// failover can promote a replica that has not received the marker, so it is also enough that the
// same process was ours before, or has this move's fence.
func (s *servers) adoptNeighbours(ctx context.Context, of redisbook.Info) {
	var neighbours, unknown []*node
	for _, address := range append(of.Replicas(), of.Primary()) {
		if address == "" {
			continue
		}
		n, isNew := s.at(address)
		neighbours = append(neighbours, n)
		if isNew {
			unknown = append(unknown, n)
		}
	}
	s.ask(ctx, unknown)
	for _, n := range neighbours {
		asReplica := n.server.Address() != of.Primary()
		n.listed, n.asReplica = true, n.asReplica || asReplica
		fits := n.info.Primary() != ""
		if !asReplica {
			fits = n.marker > 0 || n.adopted == n.info["run_id"] || s.isFenced(n) || s.trusted && s.primary == nil
		}
		if id := of["master_replid"]; n.err == nil && fits && id != "" && n.info["master_replid"] == id {
			n.proven = true
			s.adopt(n)
		}
	}
}

func (s *servers) adopt(n *node) {
	if n.err == nil && !s.isOurs(n) {
		s.ours = append(s.ours, n)
		n.adopted = n.info["run_id"]
	}
}

// isOurs compares processes, because a server may have several addresses.
func (s *servers) isOurs(n *node) bool {
	return slices.ContainsFunc(s.ours, func(other *node) bool { return other.info["run_id"] == n.info["run_id"] })
}

// strangers returns the servers that answer at the address of a replica, and are none.
func (s *servers) strangers() []*node {
	return where(s.all, func(n *node) bool { return n.asReplica && n.err == nil && !s.isOurs(n) })
}

func where(nodes []*node, wanted func(*node) bool) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return !wanted(n) })
}

func (s *servers) silent() []*node { return where(s.all, func(n *node) bool { return n.err != nil }) }

// choosePrimary finds the only primary. If run is set, it must have that identity.
func (s *servers) choosePrimary(run string) error {
	found := where(s.ours, func(n *node) bool { return n.info.Primary() == "" })
	if marked := where(found, func(n *node) bool { return n.marker > 0 }); len(marked) > 0 {
		found = marked
	}
	switch {
	case len(found) > 1:
		return fmt.Errorf("there are several primaries: %s. Keep one primary, "+
			"and stop the others or make them its replicas", strings.Join(addressesOf(found), ", "))
	case len(found) == 0 && len(s.silent()) > 0:
		return fmt.Errorf("no primary answers: %w%s", s.silent()[0].err, s.adviceOnUnmarked())
	case len(s.ours) == 0:
		return s.checkMarker(0)
	case len(found) == 0:
		return errors.New("all servers are replicas" + s.adviceOnUnmarked())
	case run != "" && found[0].identity() != run:
		return fmt.Errorf("the primary at %s is a different process than before, or has swapped databases", found[0].server.Address())
	}
	s.primary = found[0]
	s.notes.Primary = s.primary.server.Address()
	if run == "" {
		s.notes.Marker = max(s.notes.Marker, s.primary.marker)
	}
	return nil
}

// adviceOnUnmarked says what to do about a primary without the marker at a proven address, if there
// is one. The mover cannot tell whether that server has replaced the primary.
func (s *servers) adviceOnUnmarked() string {
	unmarked := where(s.all, func(n *node) bool { return n.proven && n.err == nil && n.info.Primary() == "" })
	if len(unmarked) == 0 {
		return ""
	}
	return fmt.Sprintf(". %s is a primary, but lacks the key %s. If that server has replaced your primary, restore its data, and start "+
		"the mover with its address in --connect and with --accept %s. The mover then forgets the old primary, so keep that one stopped",
		unmarked[0].server.Address(), s.markerKey, riskSource)
}

// checkMarker returns a fatal error if a server with this marker has lost data.
func (s *servers) checkMarker(marker int64) error {
	advice := "The move has stopped, and Ballast keeps the balances that it has. To go on with this Redis, start the mover " +
		"once with --accept " + riskSource + ": it lists what Redis lacks, and overwrites nothing until you accept that" + s.adviceOnACLs()
	switch {
	case s.trusted:
	case marker == 0:
		return rewoundf("this Redis has come back empty, or is a different server: it lacks the key %s. %s", s.markerKey, advice)
	case marker < s.notes.Marker-markerSlack:
		return rewoundf("this Redis has come back with old data: %s is %d, but was %d. %s", s.markerKey, marker, s.notes.Marker, advice)
	}
	return nil
}

// adviceOnACLs names a cause of lost data that the operator can undo, as a sentence to append.
func (s *servers) adviceOnACLs() string {
	if !s.noFence {
		return ""
	}
	return ". If Redis restarted while the user default was restricted, its append-only file may still have the data " +
		"(docs/reference/redis-move.md#a-redis-with-other-data)"
}

// noteLostData remembers if the primary's marker shows that it has lost data since the switch.
func (s *servers) noteLostData(marker int64) error {
	s.notes.Served = cmp.Or(s.notes.Served, marker, 1) // a mover without notes trusts the first marker
	if s.notes.LostData || marker >= s.notes.Served {
		return nil
	}
	s.notes.LostData = true
	return s.save()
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
	err := s.setMarker(ctx, args)
	if errors.As(err, new(redis.Error)) && !s.trusted {
		return nil
	}
	if err != nil {
		return fmt.Errorf("write the key %s: %w", s.markerKey, err)
	}
	s.notes.Marker++
	s.notes.Served = s.notes.Marker
	s.notes.LostData = false
	s.trusted = false
	return nil
}

// markerScript writes twice, so that Redis stores a transaction in its append-only file. Redis 7
// and Valkey up to 9.1 replay transactions with the rights of the user default (redis/redis#14541).
// If a restart drops the programs' scripts for that reason, it drops the marker too.
const markerScript = `for _ = 1, 2 do redis.call('SET', KEYS[1], unpack(ARGV)) end`

// setMarker takes the arguments of SET.
func (s *servers) setMarker(ctx context.Context, args redis.Args) error {
	if s.noFence {
		_, err := redis.DoContext(s.primary.conn, ctx, "EVAL", redis.Args{markerScript, 1}.Add(args...)...)
		if !errors.As(err, new(redis.Error)) { // only going back requires the right to run scripts
			return err
		}
	}
	_, err := redis.DoContext(s.primary.conn, ctx, "SET", args...)
	return err
}
