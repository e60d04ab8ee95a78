package node

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/redis"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
)

// leaderName implements redis.Config.Leader.
func (ds *doors) leaderName() string {
	if !ds.starting.Ended() || ds.gate.Closed() {
		return ""
	}
	_, id := ds.raft.LeaderWithID()
	return cluster.Name(id)
}

// memberCount implements redis.Config.Members.
func (ds *doors) memberCount() int {
	if !ds.starting.Ended() {
		return 0
	}
	configuration, _, _ := cluster.Latest(ds.raft) // empty after an error
	return len(configuration.Servers)
}

// serveRedis serves the Redis protocol by calls to this member's own client address, which names
// the leader.
func (ds *doors) serveRedis(on net.Listener) {
	connect := ds.doorClients()
	cfg := redis.Config{
		Address: ds.Config.RedisAddress, Logger: ds.Logger.Named("redis"), Connect: connect, Ready: ds.starting.Ended,
		Keys: ds.Config.RedisKeys, Scales: ds.ownScale,
		Plain: redis.PlainWrites(ds.Config.RedisPlainWrites), Ledger: ds.Config.RedisLedger,
		TTL: ds.Config.RedisTTL, Scripts: ds.Config.RedisScripts, AnswerTime: ds.RedisAnswerTime,
		Name: cluster.Name(ds.id), Leader: ds.leaderName, ConnectAsMember: func() (*client.Client, error) { return connect("") },
		LeaderIsMaster: ds.Config.RedisSentinelMaster == "leader", Now: ds.timeOfDay, Failed: ds.countRedis,
		ElectionTime: ds.Config.HeartbeatTimeout + ds.Config.ElectionTimeout, Members: ds.memberCount, Panics: ds.Panics,
	}
	if ds.TLS != nil {
		cfg.Check = ds.parts.tokens.Check
		on = ds.TLS.Listen(on, ds.security.Guard.Refused)
	}
	server := redis.New(cfg)
	ds.redis = server
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := server.Serve(on); err != nil {
			ds.failed <- fmt.Errorf("serve Redis clients at %s: %w", on.Addr(), err)
		}
	}()
	ds.front.answering.pushClose("stop answering Redis clients", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), streamsEnd)
		defer cancel()
		err := server.Close(ctx)
		<-done
		return err
	})
}

// redisScripts implements operator.Config.RedisScripts.
func (ds *doors) redisScripts() (all []*ballastv1.RedisScript) {
	if ds.redis == nil {
		return nil
	}
	for _, s := range ds.redis.SeenScripts() {
		all = append(all, &ballastv1.RedisScript{
			Sha1: s.SHA1, Text: strings.ToValidUTF8(s.Text, "\uFFFD"), Times: s.Times, LastTime: s.Last.UnixNano(),
		})
	}
	return all
}
