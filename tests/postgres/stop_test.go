package postgrestests

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/postgres"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// TestTheStopOfWrites logs how long a switch stops writers that make up to 800 charges a second.
// BALLAST_WALLETS is the number of wallets, each of which has a past payment.
func TestTheStopOfWrites(t *testing.T) {
	slow.Test(t)
	wallets, err := strconv.Atoi(cmp.Or(os.Getenv("BALLAST_WALLETS"), "20000"))
	testcheck.Must(t, err)
	s := newShop(t, wallets, testcluster.Options{Config: map[string]string{"log_level": "info"}})
	s.prepare()
	began := time.Now()
	s.step(copyCommand)
	t.Logf("the first copy took %s", time.Since(began).Round(time.Millisecond))

	var writers sync.WaitGroup
	waits := make([]time.Duration, 4)
	for i := range waits {
		conn := pgtest.Session(t, s.as("app"))
		writers.Go(func() {
			for n := 0; ; n++ {
				sent := time.Now()
				_, err := conn.Exec(t.Context(), "SELECT apply($1, $2, -1, 'charge')", fmt.Sprint("job-", i, "-", n), 1+rand.IntN(wallets))
				if waits[i] = time.Since(sent); err != nil {
					if postgres.Code(err) != "BA001" && t.Context().Err() == nil {
						t.Errorf("a writer has failed: %v", err)
					}
					return
				}
				time.Sleep(5 * time.Millisecond) // sets the rate
			}
		})
	}
	t.Cleanup(writers.Wait)
	t.Log(s.run(switchCommand+" --max-stop 1m", 0, "Ballast serves"))
	writers.Wait()
	t.Logf("with %d wallets, the writers' last calls waited %v for the fence", wallets, waits)
	s.wantEqual()
}
