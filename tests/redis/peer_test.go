package redis

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// The peer's configuration. Its Sentinels suspect a master after 1 s, instead of the default 30 s.
const (
	peerConfig = `bind {host}
bind-source-addr {host}
port 0
tls-cert-file {certificate}
tls-key-file {key}
tls-ca-cert-file {ca}
tls-auth-clients no
tls-replication yes
requirepass {password}
`
	peerServerConfig = `tls-port 6379
masterauth {password}
appendonly yes
appendfsync always
save ""
repl-diskless-sync-delay 0
`
	peerSentinelConfig = `tls-port 26379
sentinel announce-ip {host}
sentinel monitor mymaster {master} 6379 2
sentinel auth-pass mymaster {password}
sentinel down-after-milliseconds mymaster 1000
sentinel failover-timeout mymaster 3000
`
)

// peer is three hosts, each with a Redis server and a Sentinel. The first starts as the master.
type peer struct {
	access
	t         testing.TB
	hosts     []string
	specs     [3][]childproc.Spec
	processes [3][]*childproc.Process
}

func startPeer(t testing.TB) *peer {
	// A cluster that never starts supplies addresses and their certificates.
	unused, err := testcluster.New(t.Context(), testcluster.Options{Dir: t.TempDir(), TLS: true})
	must(t, err)
	must(t, unused.Close())
	p := &peer{t: t, ca: unused.Member(1).TLS.CA, token: "password"}
	for i, m := range unused.Members {
		host, _, _ := net.SplitHostPort(m.ClientAddress)
		p.hosts, p.sentinels = append(p.hosts, host), append(p.sentinels, host+":26379")
		values := strings.NewReplacer("{host}", host, "{master}", p.hosts[0], "{password}", p.token,
			"{certificate}", m.TLS.Certificate, "{key}", m.TLS.Key, "{ca}", p.ca)
		add := func(config string, flags ...string) {
			dir := t.TempDir()
			path := filepath.Join(dir, "redis.conf")
			must(t, os.WriteFile(path, []byte(values.Replace(peerConfig+config)), 0o600))
			args := append([]string{path}, flags...)
			p.specs[i] = append(p.specs[i], childproc.Spec{Path: "redis-server", Args: args, Dir: dir, LogFile: filepath.Join(dir, "log")})
		}
		if i == 0 {
			add(peerServerConfig)
		} else {
			add(peerServerConfig + "replicaof {master} 6379\n")
		}
		add(peerSentinelConfig, "--sentinel")
	}
	for i := range p.hosts {
		p.start(i, p.specs[i][0])
	}
	p.awaitReplicas(func() string { return p.hosts[0] + ":6379" }) // a Sentinel looks for them only every 10 s
	for i := range p.hosts {
		p.start(i, p.specs[i][1])
	}
	p.settle()
	return p
}

func (p *peer) start(host int, specs ...childproc.Spec) {
	for _, spec := range specs {
		process, err := childproc.Start(spec)
		must(p.t, err)
		p.processes[host] = append(p.processes[host], process)
		p.t.Cleanup(func() {
			process.Kill()
			<-process.Exited()
		})
	}
}

func (p *peer) master() string {
	answer := p.ask(p.t, p.sentinels[1], "SENTINEL get-master-addr-by-name mymaster")
	for _, host := range p.hosts {
		if answer == "["+host+" 6379]" {
			return host + ":6379"
		}
	}
	return ""
}

func (p *peer) awaitReplicas(master func() string) {
	await(p.t, "Redis has two replicas", func(context.Context) error {
		if info := p.ask(p.t, master(), "INFO replication"); strings.Count(info, "state=online") != 2 {
			return fmt.Errorf("the master says %s", info)
		}
		return nil
	})
}

func (p *peer) settle() {
	for _, address := range p.sentinels {
		await(p.t, "the Sentinels know each other", func(context.Context) error {
			return contains(p.ask(p.t, address, "SENTINEL master mymaster"), "num-slaves 2 num-other-sentinels 2")
		})
	}
	p.awaitReplicas(p.master)
}

func (p *peer) freeze(host int) (undo func()) {
	signal := func(s syscall.Signal) {
		for _, process := range p.processes[host] {
			must(p.t, syscall.Kill(process.PID(), s))
		}
	}
	signal(syscall.SIGSTOP)
	return func() { signal(syscall.SIGCONT) }
}

func (p *peer) cut(host int) (undo func()) {
	victim, others := p.hosts[host], fmt.Sprintf("{ %s, %s }", p.hosts[(host+1)%3], p.hosts[(host+2)%3])
	return dropPackets(p.t, "ip saddr "+victim+" ip daddr "+others, "ip daddr "+victim+" ip saddr "+others)
}

func (p *peer) shutDown(host int) (undo func()) {
	for _, process := range p.processes[host] {
		process.Stop(patience)
	}
	p.processes[host] = nil
	return func() { p.start(host, p.specs[host]...) }
}
