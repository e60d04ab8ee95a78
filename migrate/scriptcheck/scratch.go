package scriptcheck

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// cell is the smallest thing in Redis that has a value: a string, a field of a hash, or an element
// of a set.
type cell struct {
	kind       cellKind
	key, field string
}

type cellKind uint8

const (
	stringCell cellKind = iota
	hashCell
	setCell
	// otherCell is a whole key of another type, such as a list. Its value is not followed.
	otherCell
)

// values has the cells that exist.
type values map[cell]string

// usage says how a script used a cell.
type usage struct {
	read, written bool
	// incremented means that a command such as INCRBY changed it, and float that this was
	// INCRBYFLOAT or HINCRBYFLOAT.
	incremented, float bool
}

func (u usage) and(other usage) usage {
	return usage{u.read || other.read, u.written || other.written, u.incremented || other.incremented, u.float || other.float}
}

// commandUsage describes the commands that work on cells. After the key of a hash or a set, every
// step-th argument is a field. For strings every step-th argument is a key. A step of 0 means only
// the first.
type commandUsage struct {
	kind cellKind
	step int
	usage
}

var commandUsages = func() map[string]commandUsage {
	reads, writes := usage{read: true}, usage{written: true}
	changes := reads.and(writes)
	increments := changes.and(usage{incremented: true})
	incrementsFloat := increments.and(usage{float: true})
	all := map[string]commandUsage{}
	for names, u := range map[string]commandUsage{
		"GET GETEX TTL PTTL TYPE": {stringCell, 0, reads},
		"MGET EXISTS":             {stringCell, 1, reads},
		"SET SETEX PSETEX":        {stringCell, 0, writes},
		"MSET":                    {stringCell, 2, writes},
		"DEL UNLINK":              {stringCell, 1, writes},
		"SETNX GETSET GETDEL":     {stringCell, 0, changes},
		"INCR DECR INCRBY DECRBY": {stringCell, 0, increments},
		"INCRBYFLOAT":             {stringCell, 0, incrementsFloat},
		"HGET HMGET HEXISTS":      {hashCell, 1, reads},
		"HSET HMSET":              {hashCell, 2, writes},
		"HDEL":                    {hashCell, 1, writes},
		"HSETNX":                  {hashCell, 0, changes},
		"HINCRBY":                 {hashCell, 0, increments},
		"HINCRBYFLOAT":            {hashCell, 0, incrementsFloat},
		"SISMEMBER":               {setCell, 0, reads},
		"SADD SREM":               {setCell, 1, changes},
	} {
		for name := range strings.FieldsSeq(names) {
			all[name] = u
		}
	}
	return all
}()

// otherCommands are the other commands that a script may use here, and whether they write. The rest
// could block, run scripts or allocate without limit.
var otherCommands = func() map[string]bool {
	all := map[string]bool{}
	for name := range strings.FieldsSeq("HGETALL HKEYS HVALS HLEN STRLEN LLEN LRANGE LINDEX SCARD SMEMBERS XLEN XRANGE XREVRANGE " +
		"ZCARD ZCOUNT ZSCORE ZRANK ZRANGE ZREVRANGE ZRANGEBYSCORE ZREVRANGEBYSCORE") {
		all[name] = false
	}
	for name := range strings.FieldsSeq("APPEND LPUSH RPUSH LPOP RPOP LREM LSET LTRIM SPOP XADD XDEL XTRIM PFADD PUBLISH " +
		"ZADD ZINCRBY ZREM ZPOPMIN ZPOPMAX ZREMRANGEBYSCORE ZREMRANGEBYRANK") {
		all[name] = true
	}
	return all
}()

var expiryCommands = []string{"EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "PERSIST"}

// surveyTime is what the clock shows, in Unix seconds, unless a trial is about the time.
const surveyTime = 1_700_000_000

// scratch is a Redis in memory that runs one script. It listens on no port.
type scratch struct {
	redis   *miniredis.Miniredis
	program *program
	// seconds is what its clock shows.
	seconds int64
	// err is the first error that was not the script's own. After it, Redis is left alone, because
	// a call that was given up may still hold its lock.
	err error
}

func newScratch(source string) (*scratch, error) {
	program, err := compile(source)
	if err != nil {
		return nil, err
	}
	s := &scratch{redis: miniredis.NewMiniRedis(), program: program, seconds: surveyTime}
	conn, err := s.redis.Dial() // starts it without a listener
	if err != nil {
		return nil, fmt.Errorf("start a Redis in memory: %w", err)
	}
	return s, conn.Close()
}

func (s *scratch) close() {
	if s.err == nil { // it owns nothing but memory
		s.redis.Close()
	}
}

// reset deletes all keys, and then sets these cells.
func (s *scratch) reset(to values) {
	_, _ = s.do("FLUSHALL")
	for c, value := range to {
		s.set(c, value)
	}
}

// set sets a cell, unless its key has another type.
func (s *scratch) set(c cell, value string) {
	switch c.kind {
	case stringCell:
		_, _ = s.do("SET", c.key, value)
	case hashCell:
		_, _ = s.do("HSET", c.key, c.field, value)
	case setCell:
		_, _ = s.do("SADD", c.key, c.field)
	case otherCell:
	}
}

// remove deletes a cell.
func (s *scratch) remove(c cell) {
	switch c.kind {
	case hashCell:
		_, _ = s.do("HDEL", c.key, c.field)
	case setCell:
		_, _ = s.do("SREM", c.key, c.field)
	case stringCell, otherCell:
		_, _ = s.do("DEL", c.key)
	}
}

// get returns the value of a cell; empty if it does not exist.
func (s *scratch) get(c cell) string {
	var reply any
	switch c.kind {
	case stringCell:
		reply, _ = s.do("GET", c.key)
	case hashCell:
		reply, _ = s.do("HGET", c.key, c.field)
	case setCell:
		if is, _ := s.do("SISMEMBER", c.key, c.field); is == 1 {
			return "present"
		}
	case otherCell:
	}
	text, _ := reply.(string)
	return text
}

// lifetime returns after how long the key of a cell expires; 0 if it does not.
func (s *scratch) lifetime(c cell) time.Duration {
	reply, _ := s.do("PTTL", c.key)
	milliseconds, _ := reply.(int)
	return time.Duration(max(milliseconds, 0)) * time.Millisecond
}

func (s *scratch) do(args ...string) (any, error) {
	if s.err != nil {
		return nil, s.err
	}
	var reply bytes.Buffer
	peer := server.NewPeer(bufio.NewWriter(&reply))
	s.redis.Server().Dispatch(peer, args)
	peer.Flush()
	return server.ParseReply(bufio.NewReader(&reply))
}

// outcome is what one call of the script did.
type outcome struct {
	answer scripts.Value
	// crashed means that the script ended with a Lua error.
	crashed bool
	// cells has the cells that it used, in the order of their first use.
	cells []cell
	usage map[cell]usage
	// before and after are their values. A cell that does not exist is empty.
	before, after values
	// unsupported is a command that the script called and that is not run here.
	unsupported string
}

// changed reports whether the call changed the value of a cell.
func (o outcome) changed(c cell) bool { return !sameText(o.before[c], o.after[c]) }

// change returns how much the call added to a cell. A cell that does not exist counts as 0.
func (o outcome) change(c cell) float64 { return numberIn(o.after[c]) - numberIn(o.before[c]) }

// call runs the script on the present keys.
func (s *scratch) call(ctx context.Context, call scripts.Call) outcome {
	if s.err != nil {
		return outcome{crashed: true}
	}
	s.redis.SetTime(time.Unix(s.seconds, 0))
	o := &outcome{usage: map[cell]usage{}, before: values{}, after: values{}}
	answer, crashed, err := s.program.run(ctx, call, func(args []string) (any, error) { return s.trace(o, args) })
	if s.err = err; err != nil {
		return outcome{crashed: true}
	}
	o.answer, o.crashed = answer, crashed
	for _, c := range o.cells {
		o.after[c] = s.get(c)
	}
	return *o
}

// maxCells limits how many cells one call may use.
const maxCells = 64

// trace runs a command of the script, and notes which cells it uses.
func (s *scratch) trace(o *outcome, args []string) (any, error) {
	name := strings.ToUpper(args[0])
	cells, used, supported := cellsOf(name, args[1:])
	if !supported {
		o.unsupported = name
		return nil, errors.New("the script checker does not support this command: " + name)
	}
	for _, c := range cells {
		if _, known := o.usage[c]; !known {
			if len(o.cells) == maxCells {
				return nil, errors.New("the script uses too many keys")
			}
			o.cells, o.before[c] = append(o.cells, c), s.get(c)
		}
		o.usage[c] = o.usage[c].and(used)
	}
	return s.do(args...)
}

// cellsOf returns the cells that a command uses, and how.
func cellsOf(name string, args []string) (cells []cell, used usage, supported bool) {
	command, onCells := commandUsages[name]
	writes, onKey := otherCommands[name]
	switch {
	case !onCells && !onKey:
		return nil, used, name == "TIME" || slices.Contains(expiryCommands, name)
	case len(args) == 0:
		return nil, used, true // Redis refuses it
	case onKey:
		return []cell{{kind: otherCell, key: args[0]}}, usage{read: !writes, written: writes, incremented: name == "ZINCRBY"}, true
	}
	used = command.usage
	if name == "SET" && slices.ContainsFunc(args[min(2, len(args)):], func(option string) bool { return strings.EqualFold(option, "NX") }) {
		used.read = true
	}
	key, names := args[0], args[1:]
	if command.kind == stringCell {
		names = args
	}
	for i := 0; i < len(names) && (i == 0 || command.step > 0); i += max(command.step, 1) {
		if command.kind == stringCell {
			cells = append(cells, cell{key: names[i]})
		} else {
			cells = append(cells, cell{command.kind, key, names[i]})
		}
	}
	return cells, used, true
}
