package peers

import (
	"context"
	"errors"
	"fmt"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Submit sends the operations as INCRBY, in one pipeline. That has no idempotency and no floor.
func (p *Redis) Submit(ctx context.Context, ops []*ballastv1.Operation) (refused int, err error) {
	pipe := p.nodes[0].Pipeline()
	for _, op := range ops {
		switch c := changeOf(op); {
		case c.from == "":
			pipe.IncrBy(ctx, c.to, c.amount)
		case c.to == "":
			pipe.IncrBy(ctx, c.from, -c.amount)
		default:
			pipe.Do(ctx, "MULTI")
			// The answer is QUEUED, which IncrBy does not expect.
			pipe.Do(ctx, "INCRBY", c.from, -c.amount)
			pipe.Do(ctx, "INCRBY", c.to, c.amount)
			pipe.Do(ctx, "EXEC")
		}
	}
	return 0, replicated(ctx, pipe)
}

// Read reads balances, from the master unless stale is set.
func (p *Redis) Read(ctx context.Context, accounts []string, stale bool) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	node := p.nodes[0]
	if stale {
		node = p.nodes[1]
	}
	values, err := node.MGet(ctx, accounts...).Result()
	for i, value := range values {
		if value == nil {
			return fmt.Errorf("account %s is not there, expected it to be prepared", accounts[i])
		}
	}
	return err
}

// changeScript returns 1 if it made the change and 0 if it refused it, and the same again for the
// same id.
//
//	KEYS: key of the id, debited account or "", credited account or ""
//	ARGV: amount, lowest balance, seconds to keep the id
var changeScript = redis.NewScript(`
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
`)

// SubmitScript is Submit through a script that checks the id and the floor.
func (p *Redis) SubmitScript(ctx context.Context, ops []*ballastv1.Operation) (refused int, err error) {
	const idSeconds = 7 * 24 * 3600 // Ballast's default
	pipe := p.nodes[0].Pipeline()
	answers := make([]*redis.Cmd, len(ops))
	for i, op := range ops {
		c := changeOf(op)
		answers[i] = changeScript.EvalSha(ctx, pipe, []string{"id:" + client.NewID(), c.from, c.to}, c.amount, lowest, idSeconds)
	}
	if err := replicated(ctx, pipe); err != nil {
		return 0, err
	}
	for _, answer := range answers {
		if answer.Val() != int64(1) {
			refused++
		}
	}
	return refused, nil
}

// replicated runs a pipeline followed by WAIT, and returns an error if no replica has the changes.
func replicated(ctx context.Context, pipe redis.Pipeliner) error {
	ctx, cancel := context.WithTimeout(ctx, redisTimeout)
	defer cancel()
	waited := pipe.Do(ctx, "WAIT", 1, redisTimeout.Milliseconds())
	if _, err := pipe.Exec(ctx); err != nil {
		return err
	}
	replicas, err := waited.Int()
	if err == nil && replicas < 1 {
		err = errors.New("WAIT answers that no replica has the write, expected at least 1")
	}
	return err
}
