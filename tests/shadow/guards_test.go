package shadowtests

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

func TestShadowStaysOutOfRealClusters(t *testing.T) {
	shop, bin := newShop(t), programs(t)
	cluster := testcluster.Start(t, testcluster.Options{Members: 1})
	endpoints := strings.Join(cluster.Endpoints(), ",")
	c, err := client.New([]string{endpoints}, client.WithTimeout(patience))
	testcheck.Must(t, err)
	defer c.Close()
	isEmpty := func() bool {
		ledgers, err := c.Ledgers(t.Context())
		testcheck.Must(t, err)
		return len(ledgers) == 0
	}
	run := func(more ...string) []string { return append([]string{"shadow", "run"}, shop.flags(more...)...) }

	t.Setenv("BALLAST_ENDPOINTS", endpoints)
	own := shadowtest.Start(t, bin, shop.flags()...)
	own.Stop()
	says(t, own, run("--endpoints", endpoints), 2, "a cluster of its own")
	says(t, own, run("--throw-away-cluster", endpoints), 1, "lacks the shadow's ledger")
	if !isEmpty() {
		t.Fatal("the shadow has written to the cluster of the environment")
	}

	given := shadowtest.Start(t, bin, shop.flags("--throw-away-cluster", endpoints)...)
	shop.moves("ann", -1, "debit", 1, "order-1")
	if r := finds(t, given); r.Compared != 1 || isEmpty() {
		t.Fatalf("%+v", r)
	}
	says(t, own, run("--throw-away-cluster", endpoints, "--dir", "second"), 1, "so it may be in use")

	says(t, own, []string{"shadow", "run", "--redis", "redis://" + shop.server.Address, "--match", "typo:*", "--dir", "new"}, 1, "no balances")
	node := redistest.Start(t, "--cluster-enabled", "yes")
	says(t, own, []string{"shadow", "run", "--redis", "redis://" + node.Address, "--match", "b:*", "--dir", "new"}, 1, "a Redis Cluster")
	says(t, own, []string{"shadow", "report", "--dir", "new"}, 1, "has no shadow")
}

func TestOwnClusterIsPrivateAndLimited(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testcheck.Must(t, os.Chmod(dir, 0o755))
	s := shadowtest.Start(t, programs(t), newShop(t).flags("--dir", dir)...)
	flags := clusterFlags(s)
	in := func(line string, flags []string) []string { return append(strings.Fields(line), flags...) }
	says(t, s, in("account list", flags), 0, "ann")
	for _, stranger := range [][]string{flags[:2], flags[:4]} {
		if out, _, code := s.Ballast(in("account list --timeout 1s", stranger)...); code == 0 {
			t.Errorf("without a certificate:\n%s", out)
		}
	}
	if info, err := os.Stat(filepath.Join(dir, "cluster")); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the cluster's folder: %v, %v", info, err)
	}
	settings := says(t, s, in("settings get", flags), 0)
	if !regexp.MustCompile(`(?s)id_window +1h.*journal_retention_bytes +4 ?GiB`).MatchString(settings) {
		t.Errorf("the history has no limit:\n%s", settings)
	}
}

// The cluster may have forgotten the refusals of a batch that was begun long ago.
func TestOldBatchIsNotRepeated(t *testing.T) {
	t.Parallel()
	shop := newShop(t)
	s := shadowtest.Start(t, programs(t), shop.flags()...)
	s.Stop()
	path := filepath.Join(s.Dir, "ballast-shadow", "shadow.json")
	state, err := os.ReadFile(path)
	testcheck.Must(t, err)
	const pending = `{"Pending": {"Began": "2020-01-01T00:00:00Z", "Next": {"Mark": "0-0"},
		"Records": [{"Operation": "debit", "Account": "ann", "Amount": 500, "Before": 300, "After": 300}]},`
	testcheck.Must(t, os.WriteFile(path, append([]byte(pending), state[1:]...), 0o600))
	s.Restart()
	if r := finds(t, s); r.Compared != 0 || r.GapCount == 0 || !strings.Contains(r.Gaps[0].Reason, "interrupted") {
		t.Fatalf("%+v", r)
	}
}
