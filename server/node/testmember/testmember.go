// Package testmember runs a real cluster of one member inside the process of a test, where the race
// detector and goleak see it. Package testcluster runs members as processes.
package testmember

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/node"
	"github.com/ballastdb/ballast/server/offline"
)

// Host returns one of millions of loopback addresses. Its last number is higher than that of any
// member of a testcluster, so the default ports are free. Pass it to testaddr.Of.
func Host() string {
	return fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(127), rand.IntN(256), 100+rand.IntN(150))
}

// Start runs a member on the default ports of host until the test ends, and returns a client of it.
// settings has further keys of its configuration.
func Start(t testing.TB, host string, settings map[string]string) *client.Client {
	t.Helper()
	return StartAt(t, 0, host, settings)
}

// StartAt is Start for a cluster that begins with an older cluster version.
func StartAt(t testing.TB, version uint32, host string, settings map[string]string) *client.Client {
	t.Helper()
	return run(t, version, initialise(t, uuid.New(), host, settings))
}

func run(t testing.TB, version uint32, cfg config.Config, credentials ...client.Option) *client.Client {
	t.Helper()
	certificates, err := node.OpenTLS(cfg)
	must(t, err)
	options := node.Options{
		Config: cfg, TLS: certificates, Logger: hclog.NewNullLogger(), Fatal: func(err error) { panic(err) },
		RedisAnswerTime: time.Minute, // a busy machine must not make commands fail
		Host:            node.Host{FirstVersion: version},
	}
	ctx, stop := context.WithCancel(context.Background())
	running, ended := context.WithCancel(context.Background())
	go func() {
		defer ended()
		if err := node.Run(ctx, options); err != nil {
			t.Errorf("the member at %s: %v", cfg.ClientAddress, err)
		}
	}()
	t.Cleanup(func() {
		stop()
		<-running.Done()
	})
	c, err := client.New([]string{options.Config.ClientAddress}, append(credentials, client.WithoutChargesDir())...)
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	starting, cancel := context.WithTimeout(running, startTimeout)
	defer cancel()
	must(t, testcluster.Until(starting, "the member has formed a cluster", func(ctx context.Context) error {
		return c.Operator().Bootstrap(ctx, options.Config.OperatorAddress)
	}))
	return c
}

// startTimeout is long enough for the race detector on a busy machine.
const startTimeout = 2 * time.Minute

// initialise makes a data directory, and returns the configuration of its member.
func initialise(t testing.TB, cluster uuid.UUID, host string, settings map[string]string) config.Config {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	_, err := offline.Init(dir, offline.NewMember{ClusterID: cluster, Name: "node-1"}, "wal", hclog.NewNullLogger())
	must(t, err)
	flags := map[string]string{
		"data_dir": dir, "client_address": testaddr.Of(host, 7401),
		"member_address": testaddr.Of(host, 7411), "operator_address": testaddr.Of(host, 7421),
		"disk_reserve": "1MiB", // on macOS, a member writes and syncs every byte of it
	}
	maps.Copy(flags, settings)
	loaded, err := config.Load(config.Input{LookupEnv: func(string) (string, bool) { return "", false }, Flags: flags})
	must(t, err)
	return loaded.Config
}

var must = testcheck.Must
