package connections

import (
	"bytes"
	"context"
	"net/http/httptest"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/console/login"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/postgres"
	"github.com/ballastdb/ballast/internal/testing/s3test"
	"github.com/ballastdb/ballast/migrate/reconcile"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/server/cluster"
)

func (s *scene) bucket() store.Store {
	direct, _ := s.s3.LookupEnv("AWS_ENDPOINT_URL")
	endpoint := "AWS_ENDPOINT_URL=http://" + s.to("tcp", strings.TrimPrefix(direct, "http://"))
	relayed := s3test.Server{Env: append([]string{endpoint}, s.s3.Env...)}
	bucket, err := store.Open("s3://"+s3test.Bucket+"/"+s.name, relayed.LookupEnv)
	must(s.t, err)
	return bucket
}

func reuseS3(s *scene) {
	bucket := s.bucket()
	write := func(ctx context.Context) error { return bucket.Replace(ctx, "small", []byte("text")) }
	var pool sync.WaitGroup
	for range poolSize {
		pool.Go(func() { _ = write(s.t.Context()) }) // it only opens a connection
	}
	pool.Wait()
	s.beforeAndAfter(write)
}

// largeObject returns 16 MiB, which a slow store may take minutes to transfer.
func largeObject() []byte { return bytes.Repeat([]byte("payload."), 2<<20) }

func uploadToS3(s *scene) {
	s.longWork = true
	bucket := s.bucket()
	s.trigger.Store(new("payload."))
	s.retry(func(ctx context.Context) error { return bucket.Replace(ctx, "large", largeObject()) })
}

func downloadFromS3(s *scene) {
	bucket := s.bucket()
	s.retry(func(ctx context.Context) error { return bucket.Replace(ctx, "large", largeObject()) })
	s.trigger.Store(new("payload."))
	s.retry(func(ctx context.Context) error {
		data, err := bucket.Get(ctx, "large")
		if err == nil && !bytes.Equal(data, largeObject()) {
			s.t.Error("the object has changed")
		}
		return err
	})
}

// wantRow reads a book with one row. The book itself must connect again.
func (s *scene) wantRow(book reconcile.Theirs) {
	rows := 0
	for _, err := range book.Rows(s.ctx()) {
		must(s.t, err)
		rows++
	}
	if rows != 1 {
		s.t.Errorf("%d rows", rows)
	}
}

func queryPostgres(s *scene) {
	s.trigger.Store(new("BEGIN"))
	s.wantRow(&reconcile.Postgres{Connect: s.database(), Query: "SELECT 'ann', 5", Timeout: time.Minute})
}

// awaitPostgres has nothing to retransmit, as during a long query. So only keepalives end its wait.
func awaitPostgres(s *scene) {
	database := s.database()
	conn, err := postgres.Connect(s.ctx(), database)
	must(s.t, err)
	defer conn.Close(s.ctx())
	s.forget()
	if _, err = conn.WaitForNotification(s.ctx()); err == nil {
		s.t.Fatal("a notification has arrived")
	}
	again, err := postgres.Connect(s.ctx(), database)
	must(s.t, err)
	must(s.t, again.Close(s.ctx()))
}

func readRedis(s *scene) {
	s.redis.Do(s.t, "SET balance:ann 5")
	timeout := 30 * time.Second // an import's default, which alone detects a silent proxy
	if s.dropsPackets {
		timeout = 2 * time.Minute
	}
	server, err := redisbook.ParseServer("redis://"+s.to("tcp", s.redis.Address), "", "", timeout)
	must(s.t, err)
	rules, _ := keys.OfGlob("balance:*", "")
	s.trigger.Store(new("balance:ann"))
	s.wantRow(&redisbook.Book{Server: server, Rules: rules, Unit: redisbook.Minor})
}

func beginLogin(s *scene) {
	provider := &oidctest.Server{}
	server := httptest.NewServer(provider)
	s.t.Cleanup(server.Close)
	issuer := "http://" + s.to("tcp", server.Listener.Addr().String())
	provider.SetIssuer(issuer)
	door := login.New(login.Config{Issuer: issuer, ClientID: "ballast"}, nil, hclog.NewNullLogger())
	s.trigger.Store(new("openid-configuration"))
	s.retry(func(ctx context.Context) error {
		_, err := door.Begin(ctx, "http://127.0.0.1/console/callback", "of this browser")
		return err
	})
}

func callCluster(s *scene) {
	caller, err := client.New([]string{s.to("tcp", s.cluster.Endpoints()[0])})
	must(s.t, err)
	defer caller.Close()
	s.beforeAndAfter(func(ctx context.Context) error {
		_, err := caller.Ledgers(ctx, client.Stale())
		return err
	})
}

// askMember asks as a leader does before it hands over, promotes or raises the version.
func askMember(s *scene) {
	peers := cluster.NewStatusPeers(grpc.WithTransportCredentials(insecure.NewCredentials()))
	defer peers.Close()
	member := roster.Member{OperatorAddress: s.to("tcp", s.cluster.Member(1).OperatorAddress)}
	s.beforeAndAfter(func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, cluster.AskTimeout)
		defer cancel()
		_, err := peers.Status(ctx, member)
		return err
	})
}
