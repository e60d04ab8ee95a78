package shadowtests

import (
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
