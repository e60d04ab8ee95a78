package connections

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/netns"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/internal/testing/s3test"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
)

// patience bounds every wait.
const patience = 3 * time.Minute

// uses has a function for each kind of connection. The function has its gateway forget the
// connection, and returns when the work has been done nevertheless.
var uses = map[string]func(*scene){
	"webhook_http1": func(s *scene) { sendWebhooks(s, false) },
	"webhook_http2": func(s *scene) { sendWebhooks(s, true) },
	"payment_http1": func(s *scene) { chargeCards(s, false) },
	"payment_http2": func(s *scene) { chargeCards(s, true) },
	"s3_idle":       reuseS3, "s3_upload": uploadToS3, "s3_download": downloadFromS3,
	"postgres_sink": fillPostgres, "postgres_query": queryPostgres, "postgres_wait": awaitPostgres,
	"kafka": publishToKafka, "nats": publishToNATS, "redis": readRedis, "login": beginLogin,
	"client": callCluster, "member_status": askMember,
}

func TestSilentPeersAreReplacedWithinAMinute(t *testing.T) {
	slow.Test(t)
	for _, program := range []string{"nft", "nats-server", "redis-server", "weed"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("install", program)
		}
	}
	if !netns.Enter(t) {
		return
	}
	shared := scene{program: filepath.Join(testbuild.Programs(t, "ballast"), "ballast")}
	shared.startCluster(t)
	shared.postgres = pgtest.Start(t)
	shared.s3 = s3test.Start(t)
	shared.redis = redistest.Start(t)
	var all sync.WaitGroup // the tests mostly wait, so -parallel must not limit them
	for name, use := range uses {
		for _, through := range []string{"nat", "proxy"} {
			if (name == "postgres_query" || name == "postgres_wait") && through == "proxy" {
				continue // it cannot be told from a long query
			}
			s := shared
			s.name = name + "_" + through
			all.Go(func() {
				t.Run(s.name, func(t *testing.T) {
					s.gateway = &gateway{t: t, dropsPackets: through == "nat"}
					use(&s)
					s.wantRecovery()
				})
			})
		}
	}
	all.Wait()
}

// scene is what one test uses. Its ledger, sink, database and objects are named after the test.
type scene struct {
	*gateway
	name, program string
	cluster       *testcluster.Cluster
	client        *client.Client
	postgres      *pgtest.Server
	s3            *s3test.Server
	redis         *redistest.Server
}

var must = testcheck.Must

func (s *scene) startCluster(t *testing.T) {
	s.cluster = testcluster.Start(t, testcluster.Options{Members: 1})
	var err error
	s.client, err = client.New(s.cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { s.client.Close() })
}

func (s *scene) ctx() context.Context {
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	s.t.Cleanup(cancel)
	return ctx
}

// retry repeats a call until it succeeds.
func (s *scene) retry(call func(context.Context) error) {
	s.t.Helper()
	ctx := s.ctx()
	for err := call(ctx); err != nil; err = call(ctx) {
		if wait.For(ctx, time.Second/2) != nil {
			s.t.Fatalf("%s has not succeeded within %s: %v", s.name, patience, err)
		}
	}
}

// beforeAndAfter makes a call, has the gateway forget the connection, and makes the call again.
func (s *scene) beforeAndAfter(call func(context.Context) error) {
	s.retry(call)
	s.forget()
	s.retry(call)
}

func unless(done bool) error {
	if done {
		return nil
	}
	return errors.New("not done yet")
}

func (s *scene) start(spec childproc.Spec) {
	spec.LogFile = filepath.Join(s.t.TempDir(), "log")
	process, err := childproc.Start(spec)
	must(s.t, err)
	s.t.Cleanup(func() {
		process.Kill()
		<-process.Exited()
		if s.t.Failed() {
			s.t.Log(childproc.Tail(spec.LogFile))
		}
	})
}

// startWorker creates the test's ledger, and runs a command of ballast.
func (s *scene) startWorker(env []string, args ...string) {
	_, err := s.client.CreateLedger(s.ctx(), s.name, "USD", 2)
	must(s.t, err)
	env = append(env, "BALLAST_ENDPOINTS="+strings.Join(s.cluster.Endpoints(), ","))
	s.start(childproc.Spec{Path: s.program, Args: append(args, "--timeout=1m"), Env: env})
}
