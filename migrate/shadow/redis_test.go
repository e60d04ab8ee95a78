package shadow

import (
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// The shadow has followed a failover. It starts again after the old primary has returned.
func TestARestartedShadowStaysWithTheNewPrimary(t *testing.T) {
	old, promoted := redistest.Start(t), redistest.Start(t)
	given, err := redisbook.ParseServer("redis://"+old.Address, "", "", time.Minute)
	testcheck.Must(t, err)
	r := &Redis{Book: &redisbook.Book{Server: given}}
	defer r.close()
	info, err := r.open(t.Context(), given.At(promoted.Address))
	testcheck.Must(t, err)
	for replication, want := range map[string]string{info["master_replid"]: promoted.Address, "of neither": old.Address} {
		r.close()
		testcheck.Must(t, r.connect(t.Context(), position{Replication: replication, Servers: []string{promoted.Address, old.Address}}))
		if got := r.server.Address(); got != want {
			t.Errorf("the shadow of %s follows %s, want %s", replication, got, want)
		}
	}
}
