package peers

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const (
	mostRedisServers = 6
	// redisTimeout limits a call. It is long, because slow answers must be measured and not fail.
	redisTimeout = time.Minute
)

// Redis is a master, which is server 0, and its replicas. Every write is in an AOF that is fsynced
// before the answer, and the caller waits until one replica has it (WAIT 1). Redis 7.0 counts a
// replica that has received the write. With the same AOF setting, a replica's fsync comes before
// its acknowledgement, in the same turn of its event loop.
type Redis struct {
	*processes
	certificate driver.Certificate
	nodes       [mostRedisServers]*redis.Client
}

// StartRedis makes the accounts on a master, and waits until so many servers have them. They end
// with the run or turn.
func StartRedis(ctx context.Context, r *driver.Run, servers int, accounts driver.Accounts) (*Redis, error) {
	return startRedis(ctx, r, servers, accounts, driver.Certificate{})
}

// StartRedisWithTLS is StartRedis for three servers, whose callers and replicas need TLS and a
// password.
func StartRedisWithTLS(ctx context.Context, r *driver.Run, accounts driver.Accounts) (*Redis, error) {
	certificate, err := driver.NewCertificate(r.Dir)
	if err != nil {
		return nil, err
	}
	certificate.Token = rand.Text()
	return startRedis(ctx, r, members, accounts, certificate)
}

// Env returns the variables with which another program reaches a master that has TLS.
func (p *Redis) Env() []string {
	return []string{fmt.Sprintf("REDIS_URL=rediss://:%s@127.0.0.1:%d", p.certificate.Token, p.port), "REDIS_CA=" + p.certificate.CA}
}

// Master returns the master's address, and what a caller needs there.
func (p *Redis) Master() (string, driver.Access) {
	return p.nodes[0].Options().Addr, p.certificate.Access
}

func startRedis(ctx context.Context, r *driver.Run, servers int, accounts driver.Accounts, c driver.Certificate) (_ *Redis, err error) {
	p := &Redis{certificate: c}
	if p.processes, err = newProcesses(r, "redis-", mostRedisServers); err != nil {
		return nil, err
	}
	for i := range p.nodes {
		p.nodes[i] = redis.NewClient(c.Redis(fmt.Sprintf("127.0.0.1:%d", p.port+i)))
		r.Cleanup(p.nodes[i].Close)
	}
	for i := range servers {
		if err := p.StartEmpty(i); err != nil {
			return nil, err
		}
		if i > 0 {
			continue
		}
		if err := p.fill(ctx, accounts); err != nil {
			return nil, err
		}
	}
	r.Tell("Redis %s has the accounts", p.Info(ctx, 0)["redis_version"])
	return p, p.Settle(ctx)
}

func (p *Redis) fill(ctx context.Context, accounts driver.Accounts) error {
	const batch = 1000
	err := p.Settle(ctx)
	for first := 0; first < accounts.Count && err == nil; first += batch {
		var pairs []any
		for i := first; i < min(first+batch, accounts.Count); i++ {
			pairs = append(pairs, accounts.ID(i), 0)
		}
		err = p.nodes[0].MSet(ctx, pairs...).Err()
	}
	if err != nil {
		return err
	}
	return changeScript.Load(ctx, p.nodes[0]).Err()
}

// StartEmpty starts a server with an empty folder. If it runs, it is stopped first.
func (p *Redis) StartEmpty(i int) error {
	p.Stop(i)
	if err := errors.Join(driver.SetAside(p.Folder(i)), os.Mkdir(p.Folder(i), 0o700)); err != nil {
		return err
	}
	return p.Start(i)
}

// Start starts a stopped server with what its folder has.
func (p *Redis) Start(i int) error {
	// Without shutdown-on-sigterm, a master would wait for replicas, and a replica that writes its
	// first AOF would never end.
	const settings = "--bind 127.0.0.1 --appendonly yes --appendfsync always --repl-diskless-sync yes --repl-diskless-sync-delay 0 " +
		"--shutdown-on-sigterm nosave now force"
	args := append(strings.Fields(settings), "--save", "", "--dir", p.Folder(i), "--port", strconv.Itoa(p.port+i))
	if c := p.certificate; c.TLS != nil {
		args = append(args, "--port", "0", "--tls-port", strconv.Itoa(p.port+i), "--tls-replication", "yes", "--tls-auth-clients", "no",
			"--tls-cert-file", c.Cert, "--tls-key-file", c.Key, "--tls-ca-cert-file", c.CA, "--requirepass", c.Token, "--masterauth", c.Token)
	}
	if i > 0 {
		args = append(args, "--replicaof", "127.0.0.1", strconv.Itoa(p.port))
	}
	return p.start(i, childproc.Spec{Path: "redis-server", Args: args})
}

// Info returns the fields of a server's INFO; none if it does not answer.
func (p *Redis) Info(ctx context.Context, i int) map[string]string {
	fields := map[string]string{}
	for line := range strings.Lines(p.nodes[i].Info(ctx).Val()) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	return fields
}

// InStep reports whether a replica has loaded its master's state and follows it.
func (p *Redis) InStep(ctx context.Context, i int) (bool, error) {
	return p.Info(ctx, i)["master_link_status"] == "up", p.alive()
}

// Verify requires a working, synchronous AOF on each server, and all replicas in step.
func (p *Redis) Verify(ctx context.Context) error {
	return p.expect(ctx, map[string]string{})
}

// Settle waits for what Verify requires, and until every AOF begins with the whole state.
func (p *Redis) Settle(ctx context.Context) error {
	return p.await(ctx, "Redis is at rest", func(ctx context.Context) error {
		return p.expect(ctx, map[string]string{"aof_rewrite_in_progress": "0", "aof_rewrite_scheduled": "0", "loading": "0"})
	})
}

// expect is Verify with more fields of INFO.
func (p *Redis) expect(ctx context.Context, fields map[string]string) error {
	maps.Copy(fields, map[string]string{"appendfsync": "always", "aof_enabled": "1", "aof_last_write_status": "ok"})
	for _, i := range slices.Sorted(maps.Keys(p.running)) {
		found := p.Info(ctx, i)
		maps.Copy(found, p.nodes[i].ConfigGet(ctx, "appendfsync").Val())
		if i > 0 {
			fields["master_link_status"] = "up"
		}
		for name, want := range fields {
			if found[name] != want {
				return fmt.Errorf("server %d of Redis has %s %q, want %q", i, name, found[name], want)
			}
		}
	}
	return p.alive()
}

// Snapshot replaces the master's AOF by a snapshot of its state.
func (p *Redis) Snapshot(ctx context.Context) error {
	return errors.Join(p.nodes[0].BgRewriteAOF(ctx).Err(), p.Settle(ctx))
}
