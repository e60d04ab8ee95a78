package redismove

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/redisids"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

//go:embed write.lua
var writeScript string

// script is the input of write.lua. Keys are numbered as in its KEYS.
type script struct {
	// Needs has a call of each command that the script may use, without the key.
	Needs    [][]string `json:"needs,omitempty"`
	State    []string   `json:"state,omitempty"`
	Bookings []booking  `json:"bookings,omitempty"`

	keys []string
}

// booking is a step of the script. One with an Entry is made as a whole, or not at all.
type booking struct {
	Changes []change `json:"changes,omitempty"`
	// IDs has the markers of the ids.
	IDs []idMarker `json:"ids,omitempty"`
	// IfNew and IfKnown are for a Redis that serves. They say what to do if Redis has none of the
	// markers, and if it has any. Empty: book without looking.
	IfNew   string `json:"if_new,omitempty"`
	IfKnown string `json:"if_known,omitempty"`
	// Entry is the field in the list of unbooked entries. Listing is its value. Without one, the
	// entry is listed already, and is taken off the list unless Redis cannot take a change.
	Entry   string `json:"entry,omitempty"`
	Listing string `json:"listing,omitempty"`
	// ListingIfKnown takes the place of Listing if Redis has a marker.
	ListingIfKnown string `json:"listing_if_known,omitempty"`
}

// What a booking can do.
const (
	doBook = "book"
	doSkip = "skip"
	doList = "list"
)

// change adds to a balance. If the balance still has the text Was, it gets the text Text, which
// keeps its form. Otherwise Redis adds Amount.
type change struct {
	Key    int    `json:"key"`
	Field  string `json:"field"`
	Was    string `json:"was"`
	Text   string `json:"text"`
	Amount string `json:"amount"`
}

type idMarker struct {
	Key   int    `json:"key"`
	Type  string `json:"type"`
	Field string `json:"field"`
	Value string `json:"value"`
	// Lifetime is in milliseconds; 0: for ever.
	Lifetime string `json:"lifetime"`
	// MayBeClaim and BalanceField are as in redisids.Choice.
	MayBeClaim   bool   `json:"may_be_claim,omitempty"`
	BalanceField string `json:"balance_field,omitempty"`
}

// outcome counts the bookings that a script has made, and those whose ids Redis had.
type outcome struct{ booked, skipped int }

var (
	balanceCommands = [][]string{
		{"GET"},
		{"SET", "0"},
		{"INCRBY", "0"},
		{"INCRBYFLOAT", "0"},
		{"HGET", "f"},
		{"HSET", "f", "0"},
		{"HDEL", "f"},
		{"HINCRBY", "f", "0"},
		{"HINCRBYFLOAT", "f", "0"},
	}
	idCommands = [][]string{{"TYPE"}, {"PTTL"}, {"PEXPIRE", "1"}, {"PERSIST"}, {"SADD", "m"}, {"SISMEMBER", "m"}, {"HSETNX", "f", "0"}}
)

// newScript returns a script whose first key is the state.
func (m *mover) newScript() *script {
	s := &script{Needs: balanceCommands, keys: []string{m.servers.markerKey + stateSuffix}}
	if m.IDs != nil && m.bringsIDs() {
		s.Needs = append(slices.Clip(s.Needs), idCommands...)
	}
	return s
}

// key adds a key, and returns its number.
func (s *script) key(name string) int {
	s.keys = append(s.keys, name)
	return len(s.keys)
}

// add returns the change that adds to a balance as it was read.
func (s *script) add(to redisbook.Balance, units int64) change {
	c := change{Key: s.key(to.Key), Field: to.Field, Amount: to.Format(units)}
	if sum := to.Units + units; (sum < to.Units) == (units < 0) { // otherwise Redis refuses the sum
		c.Was, c.Text = to.Text, to.Format(sum)
	}
	return c
}

// actionOf has the kinds of entry that a script's call can make.
var actionOf = map[ballastv1.EntryKind]scripts.Action{
	ballastv1.EntryKind_ENTRY_KIND_CREDIT:   scripts.Credit,
	ballastv1.EntryKind_ENTRY_KIND_DEBIT:    scripts.Debit,
	ballastv1.EntryKind_ENTRY_KIND_TRANSFER: scripts.Transfer,
}

// operation returns what the rules for ids need to know of an operation.
func (m *mover) operation(id string, action scripts.Action) redisids.Operation {
	return redisids.Operation{ID: id, Action: action, Scripted: m.state.OnlyScripts}
}

// markers returns the markers that Redis would have if it had applied an id some time ago.
func (m *mover) markers(s *script, id string, action scripts.Action, age time.Duration) (markers []idMarker) {
	for _, marker := range m.IDs.MarkersOf(m.operation(strings.TrimPrefix(id, settledPrefix), action)) {
		left := marker.Lifetime
		if left > 0 {
			left = max(left-max(age, 0), time.Millisecond)
		}
		markers = append(markers, idMarker{
			Key: s.key(marker.Key), Type: marker.Type, Field: marker.Field, Value: marker.Value,
			Lifetime: fmt.Sprint(left.Milliseconds()), MayBeClaim: marker.MayBeClaim, BalanceField: marker.BalanceField,
		})
	}
	return markers
}

func (s *script) args() (redis.Args, error) {
	text, err := json.Marshal(s)
	return redis.Args{writeScript, len(s.keys)}.AddFlat(s.keys).Add(text), err
}

func (m *mover) setState(ctx context.Context, next moveState) error {
	_, err := m.commit(ctx, m.newScript(), next)
	return err
}

// commit runs a script and stores the next state, unless the state has changed since the mover read
// it. A script writes, because a Redis with the fence would refuse to queue a plain write.
func (m *mover) commit(ctx context.Context, s *script, next moveState) (done outcome, err error) {
	if err := m.connect(ctx); err != nil {
		return done, err
	}
	defer func() {
		if err != nil {
			m.disconnect() // a transaction may be open
		}
	}()
	if err := m.conn.Send("WATCH", s.keys[0]); err != nil {
		return done, err
	}
	switch present, err := readState(ctx, m.conn, m.servers.markerKey); {
	case err != nil:
		return done, err
	case present != m.state:
		return done, errStateChanged
	}
	s.State = nil
	for _, field := range (redis.Args{}).AddFlat(next) {
		s.State = append(s.State, fmt.Sprint(field)) // ScanStruct reads true and false
	}
	reply, err := m.runBehindFence(ctx, s)
	if err != nil && strings.Contains(err.Error(), "OOM ") {
		return done, fmt.Errorf("the memory of Redis is full. Raise its limit with CONFIG SET maxmemory, and try again: %w", err)
	}
	if err != nil {
		return done, fmt.Errorf("write to Redis: %w", err)
	}
	m.state = next
	_, err = redis.Scan(reply, &done.booked, &done.skipped)
	return done, err
}

func (m *mover) runBehindFence(ctx context.Context, s *script) ([]any, error) {
	args, err := s.args()
	if err != nil {
		return nil, err
	}
	// After an operator has gone back, the fence may have been lifted since the last survey.
	fence := 0
	if primary := m.servers.primary; m.servers.isFenced(primary) && !m.hasLeft(m.state) {
		fence = primary.minReplicas()
	}
	return redis.Values(evalPastFence(ctx, m.conn, fence, args))
}

// commitKeyByKey is for a sharded database, which has no fence. If the mover is interrupted, Redis
// has all ids up to its position, and a balance that it lacks is reported as written.
func (m *mover) commitKeyByKey(ctx context.Context, s *script, next moveState) error {
	var ids, changes []*script
	for _, b := range s.Bookings {
		for _, marker := range b.IDs {
			one := &script{}
			marker.Key = one.key(s.keys[marker.Key-1])
			one.Bookings = []booking{{IDs: []idMarker{marker}}}
			ids = append(ids, one)
		}
		for _, c := range b.Changes {
			one := &script{}
			c.Key = one.key(s.keys[c.Key-1])
			one.Bookings = []booking{{Changes: []change{c}}}
			changes = append(changes, one)
		}
	}
	if err := m.runEach(ctx, ids); err != nil {
		return err
	}
	if err := m.setState(ctx, next); err != nil {
		return err
	}
	return m.runEach(ctx, changes)
}

func (m *mover) runEach(ctx context.Context, scripts []*script) error {
	if err := m.connect(ctx); err != nil || len(scripts) == 0 {
		return err
	}
	for _, s := range scripts {
		args, err := s.args()
		if err == nil {
			err = m.conn.Send("EVAL", args...)
		}
		if err != nil {
			return err
		}
	}
	replies, err := redis.Values(redis.DoContext(m.conn, ctx, ""))
	return errors.Join(err, firstError(replies))
}

// write is commit for a database that may be sharded.
func (m *mover) write(ctx context.Context, s *script, next moveState) error {
	if m.state.Sharded {
		return m.commitKeyByKey(ctx, s, next)
	}
	_, err := m.commit(ctx, s, next)
	return err
}

// writeWithJump stores a state and lets the marker jump, so that a replica which lacks the writes
// up to here counts as old.
func (m *mover) writeWithJump(ctx context.Context, next moveState) error {
	servers, s := m.servers, m.newScript()
	marker := servers.notes.Marker + markerSlack + 1
	jump := change{Key: s.key(servers.markerKey), Was: anyText, Text: strconv.FormatInt(marker, 10)}
	s.Bookings = []booking{{Changes: []change{jump}}}
	if err := m.write(ctx, s, next); err != nil {
		return err
	}
	servers.notes.Marker, servers.trusted = marker, false
	return servers.save()
}

// anyText, as change.Was, overwrites whatever the key has.
const anyText = "*"

// awaitReplicas gives the replicas time to get the mover's writes, and reports whether all have.
func (m *mover) awaitReplicas(ctx context.Context) (bool, error) {
	replicas := len(m.servers.primary.info.Replicas())
	confirmed, err := redis.Int(redis.DoContext(m.conn, ctx, "WAIT", replicas, replicaWait.Milliseconds()))
	if errors.As(err, new(redis.Error)) { // a hosted Redis may forbid WAIT
		return true, nil
	}
	return confirmed >= replicas, err
}

// tryWriting sends the commands of commit with a script that writes nothing. A refusal is a
// redis.Error.
func (m *mover) tryWriting(ctx context.Context) (sharded bool, _ error) {
	try := func(s *script) error {
		args, err := s.args()
		if err := errors.Join(err, m.connect(ctx)); err != nil {
			return err
		}
		defer m.disconnect() // a refusal may leave a transaction open
		if err := errors.Join(m.conn.Send("WATCH", s.keys[0]), m.conn.Send("MULTI"), m.conn.Send("EVAL", args...)); err != nil {
			return err
		}
		reply, err := redis.DoContext(m.conn, ctx, "EXEC")
		replies, _ := reply.([]any)
		return errors.Join(err, firstError(replies))
	}
	s := m.newScript()
	s.key(m.servers.markerKey + unbookedSuffix)
	s.key(m.anyKey())
	err := try(s)
	if err != nil && strings.Contains(err.Error(), "CROSSSLOT") {
		return true, try(m.newScript())
	}
	return false, err
}

// anyKey returns the key that some account would have.
func (m *mover) anyKey() string {
	if at := m.Book.Rules.Locations(sampleAccount); len(at) > 0 {
		return at[0].Key
	}
	return m.servers.markerKey
}
