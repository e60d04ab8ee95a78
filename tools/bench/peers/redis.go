package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/redis/go-redis/v9"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/compare"
	"github.com/ballastdb/ballast/tools/bench/redisnode"
)

// redisPeer is a Redis master with two replicas.
type redisPeer struct {
	processes
	program string
	version string
	nodes   []*redis.Client // the master first
}

// Name returns the peer's name.
func (*redisPeer) Name() string { return "redis" }

// idSeconds is how long an operation id is remembered: Ballast's default.
const idSeconds = 7 * 24 * 3600

// Start starts all three servers and waits until both replicas are in step.
func (p *redisPeer) Start(ctx context.Context, env compare.Env) (err error) {
	if p.program, err = find(redisnode.Program); err != nil {
		return err
	}
	found, err := ports(members)
	if err != nil {
		return err
	}
	for i, port := range found {
		master := 0
		if i > 0 {
			master = found[0]
		}
		spec, err := redisnode.Configure(p.program, filepath.Join(env.Dir, fmt.Sprintf("node-%d", i+1)), port, master)
		if err != nil {
			return err
		}
		if err := p.start(spec); err != nil {
			return err
		}
		p.nodes = append(p.nodes, redisnode.NewClient(port))
	}
	settled := func(ctx context.Context) error { return redisnode.Settled(ctx, p.nodes) }
	if err := p.await(ctx, "redis and its replicas", settled); err != nil {
		return err
	}
	p.version = redisnode.Info(ctx, p.nodes[0], "server")["redis_version"]
	return nil
}

// Settings returns the settings that matter.
func (p *redisPeer) Settings() []string {
	return []string{
		"Redis " + p.version + ", a master and two replicas; reads that must be fresh from the master, stale ones from a replica",
		`appendonly yes, appendfsync always, save "", repl-diskless-sync-delay 0; all else as by default`,
		"every call is one pipeline that ends in WAIT 1, which must answer at least 1; up to 256 connections",
		"redis-incrby: INCRBY, in MULTI for a transfer; no idempotency, no floor",
		"redis-script: a Lua script checks id and floor, changes the balances and keeps the answer by id for 7 days",
	}
}

// Verify requires two replicas in step with the master, and a working, synchronous AOF on each
// server.
func (p *redisPeer) Verify(ctx context.Context) error {
	if err := p.alive(); err != nil {
		return err
	}
	return redisnode.Verify(ctx, p.nodes)
}

// Prepare gives every account a balance of 0.
func (p *redisPeer) Prepare(ctx context.Context, accounts int) error {
	if err := redisnode.Fill(ctx, p.nodes[0], accounts); err != nil {
		return err
	}
	return p.nodes[0].Wait(ctx, members-1, stopPatience).Err()
}

// Targets returns the plain command and the script.
func (p *redisPeer) Targets() []compare.Target {
	return []compare.Target{
		{Name: compare.RedisIncr, Promise: "no idempotency, no floor; AOF fsynced, one replica has it", Target: redisIncr{p}},
		{
			Name: compare.RedisScript, Promise: "idempotent, with a floor; AOF fsynced, one replica has it",
			Target: &redisScript{redisIncr{p}, redis.NewScript(debitScript)},
		},
	}
}

// Stop ends the processes.
func (p *redisPeer) Stop() error {
	var errs []error
	for _, node := range p.nodes {
		errs = append(errs, node.Close())
	}
	return errors.Join(append(errs, p.stop())...)
}

// redisIncr adds to balances.
type redisIncr struct{ p *redisPeer }

// Submit sends the operations of a call in one pipeline.
func (t redisIncr) Submit(ctx context.Context, ops []*ballastv1.Operation) (int, error) {
	pipe := t.p.nodes[0].Pipeline()
	for _, op := range ops {
		c, err := changeOf(op)
		if err != nil {
			return 0, err
		}
		if c.from != "" && c.to != "" {
			pipe.Do(ctx, "MULTI")
			// The answer is QUEUED, which IncrBy does not expect.
			pipe.Do(ctx, "INCRBY", c.from, -c.amount)
			pipe.Do(ctx, "INCRBY", c.to, c.amount)
			pipe.Do(ctx, "EXEC")
			continue
		}
		account, amount := c.to, c.amount
		if c.from != "" {
			account, amount = c.from, -c.amount
		}
		pipe.IncrBy(ctx, account, amount)
	}
	return 0, redisnode.Exec(ctx, pipe)
}

// Read reads balances, from the master unless stale is set.
func (t redisIncr) Read(ctx context.Context, accounts []string, stale bool) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	node := t.p.nodes[0]
	if stale {
		node = t.p.nodes[1]
	}
	values, err := node.MGet(ctx, accounts...).Result()
	for i, value := range values {
		if value == nil {
			return fmt.Errorf("account %s is not there, expected it to be prepared", accounts[i])
		}
	}
	return err
}

// debitScript returns 1 if it made the change and 0 if it refused it, and the same again for the
// same id.
//
//	KEYS: key of the id, debited account or "", credited account or ""
//	ARGV: amount, lowest balance, seconds to keep the id
const debitScript = `
local known = redis.call('GET', KEYS[1])
if known then return tonumber(known) end
local done = 1
if KEYS[2] ~= '' then
  local balance = tonumber(redis.call('GET', KEYS[2]) or '0')
  if balance - tonumber(ARGV[1]) < tonumber(ARGV[2]) then
    done = 0
  else
    redis.call('INCRBY', KEYS[2], -tonumber(ARGV[1]))
  end
end
if done == 1 and KEYS[3] ~= '' then redis.call('INCRBY', KEYS[3], ARGV[1]) end
redis.call('SET', KEYS[1], done, 'EX', ARGV[3])
return done
`

// redisScript changes balances at most once for each id.
type redisScript struct {
	redisIncr
	script *redis.Script
}

// Submit sends the operations of a call in one pipeline.
func (t *redisScript) Submit(ctx context.Context, ops []*ballastv1.Operation) (refused int, err error) {
	changes, err := changesOf(ops)
	if err != nil {
		return 0, err
	}
	pipe := t.p.nodes[0].Pipeline()
	answers := make([]*redis.Cmd, len(changes))
	for i, c := range changes {
		answers[i] = t.script.EvalSha(ctx, pipe, []string{"id:" + c.id, c.from, c.to}, c.amount, strconv.FormatInt(lowest, 10), idSeconds)
	}
	err = redisnode.Exec(ctx, pipe)
	if err != nil && redis.HasErrorPrefix(err, "NOSCRIPT") {
		if err := t.script.Load(ctx, t.p.nodes[0]).Err(); err != nil {
			return 0, err
		}
		return t.Submit(ctx, ops)
	}
	if err != nil {
		return 0, err
	}
	for _, answer := range answers {
		done, err := answer.Int()
		if err != nil {
			return 0, err
		}
		refused += 1 - done
	}
	return refused, nil
}
