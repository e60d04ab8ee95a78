package e2e

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/netns"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/datadir"
)

// serveNames resolves nK.bank.test to 127.0.1.K. While dead is set, it drops every query.
func serveNames(t *testing.T, ip string) (dead *atomic.Bool) {
	t.Helper()
	socket, err := net.ListenPacket("udp", ip+":53")
	must(t, err)
	dead = new(atomic.Bool)
	var serving sync.WaitGroup
	serving.Go(func() {
		for query := make([]byte, 1500); ; {
			_, from, err := socket.ReadFrom(query)
			if err != nil {
				return
			}
			question := query[12 : 12+bytes.IndexByte(query[12:], 0)+5]
			answer := append([]byte{query[0], query[1], 0x85, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, question...)
			if bytes.HasSuffix(question, []byte{0, 1, 0, 1}) { // type A, class IN
				answer[7] = 1
				answer = append(answer, 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 30, 0, 4, 127, 0, 1, question[2]-'0')
			}
			if !dead.Load() {
				_, _ = socket.WriteTo(answer, from) // the resolver asks again
			}
		}
	})
	t.Cleanup(func() {
		socket.Close()
		serving.Wait()
	})
	return dead
}

// namedCluster has three members that know each other, and their own addresses, only by name.
type namedCluster struct {
	t             *testing.T
	dir, programs string
	members       map[string]*childproc.Process
}

func startNamedCluster(t *testing.T) *namedCluster {
	t.Helper()
	c := &namedCluster{
		t: t, dir: t.TempDir(), programs: testbuild.Programs(t, "ballast", "ballastd"), members: map[string]*childproc.Process{},
	}
	certs := func(args string) {
		cmd := exec.CommandContext(t.Context(), filepath.Join(c.programs, "ballast"), strings.Fields("certs "+args+" --ca-dir ca")...)
		cmd.Dir = c.dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", args, err, out)
		}
	}
	certs("ca --cluster-id 11111111-2222-4333-8444-555555555555")
	certs("issue --out . --client me --role operator")
	must(t, os.WriteFile(filepath.Join(c.dir, "permit"), nil, 0o600))
	for _, name := range []string{"n1", "n2", "n3"} {
		certs(fmt.Sprintf("issue --out . --member %s --host %[1]s.bank.test", name))
		c.start(name)
	}
	return c
}

func (c *namedCluster) start(name string) {
	args := strings.NewReplacer("DIR", c.dir, "NAME", name).Replace(`run --data-dir DIR/NAME --disk-reserve 4MiB --permit file:DIR/permit
		--peers n1.bank.test:7411,n2.bank.test:7411,n3.bank.test:7411
		--client-address NAME.bank.test:7401 --member-address NAME.bank.test:7411 --operator-address NAME.bank.test:7421
		--tls-ca DIR/ca/ca.crt --tls-certificate DIR/NAME.crt --tls-key DIR/NAME.key`)
	log := filepath.Join(c.dir, name+".log")
	process, err := childproc.Start(childproc.Spec{Path: filepath.Join(c.programs, "ballastd"), Args: strings.Fields(args), LogFile: log})
	must(c.t, err)
	c.members[name] = process
	c.t.Cleanup(func() {
		process.Kill()
		<-process.Exited()
		if c.t.Failed() {
			c.t.Logf("%s:\n%s", name, childproc.Tail(log))
		}
	})
}

func (c *namedCluster) kill(name string) {
	c.members[name].Kill()
	<-c.members[name].Exited()
}

// client returns a caller that needs no DNS itself.
func (c *namedCluster) client() *client.Client {
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", strings.NewReplacer(".bank.test", "", "n", "127.0.1.").Replace(address))
	}
	caller, err := client.New([]string{"n1.bank.test:7401", "n2.bank.test:7401", "n3.bank.test:7401"},
		client.WithTLS(c.dir+"/ca/ca.crt", c.dir+"/me.crt", c.dir+"/me.key"), client.WithDialOptions(grpc.WithContextDialer(dial)))
	must(c.t, err)
	c.t.Cleanup(func() { caller.Close() })
	return caller
}

func TestAFailoverNeedsNoDNS(t *testing.T) {
	t.Parallel()
	for name, deadServers := range map[string]int{"one name server is dead": 1, "both name servers are dead": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// A lookup waits so long for a dead server that no step below could pass by waiting.
			if !netns.EnterWithResolver(t, "nameserver 127.0.2.1\nnameserver 127.0.2.2\noptions timeout:30\n") {
				return
			}
			servers := []*atomic.Bool{serveNames(t, "127.0.2.1"), serveNames(t, "127.0.2.2")}
			cluster := startNamedCluster(t)
			caller := cluster.client()
			within := func(limit time.Duration, what string, holds func(context.Context) error) {
				t.Helper()
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				defer cancel()
				began := time.Now()
				must(t, testcluster.Until(ctx, what, holds))
				t.Logf("%s: after %s", what, time.Since(began).Round(time.Millisecond))
			}
			var leader string
			ledgers := 0
			write := func(ctx context.Context) error {
				ledgers++
				if _, err := caller.CreateLedger(ctx, fmt.Sprint("ledger-", ledgers), "USD", 2); err != nil {
					return err
				}
				status, err := caller.Operator().LeaderStatus(ctx)
				leader = status.GetName()
				voters := 0
				for _, m := range status.GetMembers() {
					if m.GetRole() == ballastv1.Role_ROLE_VOTER {
						voters++
					}
				}
				if voters != 3 {
					return fmt.Errorf("%d voters: %v", voters, err)
				}
				return nil
			}
			within(time.Minute, "the cluster has formed", write)
			within(time.Minute, "every member has stored all names", func(context.Context) error {
				for name := range cluster.members {
					if hosts, err := datadir.ReadHosts(filepath.Join(cluster.dir, name)); len(hosts) != 3 {
						return fmt.Errorf("%s has %v: %v", name, hosts, err)
					}
				}
				return nil
			})

			for _, dead := range servers[:deadServers] {
				dead.Store(true)
			}
			first := leader
			cluster.kill(first)
			within(25*time.Second, "a write after the leader's death", write)
			cluster.kill(leader)
			cluster.start(first)
			within(25*time.Second, "a write that needs a restarted member", write)
		})
	}
}
