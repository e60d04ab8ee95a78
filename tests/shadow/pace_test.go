package shadowtests

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/procstat"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

var (
	paceTime = flag.Duration("shadow.pace", 0, "how long TestPace sends changes to each source; 0 skips it")
	paceRate = flag.Int("shadow.rate", 5000, "changes a second in TestPace")
)

const paceAccounts = 2000

// TestPace measures what the queue costs a call, and whether the shadow keeps up. It needs a quiet
// machine.
func TestPace(t *testing.T) {
	if *paceTime == 0 {
		t.Skip("it needs the whole machine: add -shadow.pace 2m")
	}
	t.Run("Redis", func(t *testing.T) {
		shop := newShop(t)
		fill := "MSET"
		for n := range paceAccounts {
			fill += fmt.Sprintf(" balance:%d 1000000000", n)
		}
		shop.server.Do(t, fill)
		debits := func(script string) func() func(call) error {
			sha := ask(t, shop.server, "SCRIPT", "LOAD", script)
			return func() func(call) error {
				conn := dial(t, shop.server.Address)
				return func(c call) error {
					_, err := conn.Do("EVALSHA", sha, 1, fmt.Sprint("balance:", c.account), -c.amount, c.id)
					return err
				}
			}
		}
		plain := slices.DeleteFunc(strings.Split(shadowtest.Blocks(t, shadowtest.Guide, "lua")[1], "\n"), func(line string) bool {
			return strings.Contains(line, "shadow(")
		})
		logCost(t, debits(strings.Join(plain, "\n"))(), debits(shop.debit)())
		keepUp(t, shadowtest.Start(t, programs(t), shop.flags()...), debits(shop.debit), func() string {
			return ask(t, shop.server, "MEMORY", "USAGE", "ballast-shadow", "SAMPLES", 0) + " bytes"
		})
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		w := newWallets(t, paceAccounts, "1000000")
		pgtest.Do(t, w.owner, "UPDATE wallets SET cents = 1000000000")
		debits := func() func(call) error {
			conn := pgtest.Session(t, w.as("shop"))
			return func(c call) error { return w.send(conn, c) }
		}
		conn := pgtest.Session(t, w.as("shop"))
		plain, _, _ := strings.Cut(w.debit, ", ballast_shadow")
		logCost(t, func(c call) error {
			_, err := conn.Exec(context.Background(), plain, c.account, -c.amount)
			return err
		}, debits())
		keepUp(t, shadowtest.Start(t, programs(t), w.flags()...), debits, func() string {
			return fmt.Sprintf("%d rows in %d bytes", w.number(queueLength), w.number("SELECT pg_total_relation_size('ballast_shadow.queue')"))
		})
	})
}

// paceCall returns a debit. One in five goes to the same account.
func paceCall(n int) call {
	return call{account: min(n%5, 1) * (n % paceAccounts), amount: -1, id: fmt.Sprintf("order-%018d", n)}
}

// logCost alternates calls without and with the queue, so that both meet the same noise.
func logCost(t *testing.T, without, with func(call) error) {
	const calls = 10_000
	var took [2][]time.Duration
	for n := range calls {
		for i, send := range []func(call) error{without, with} {
			began := time.Now()
			testcheck.Must(t, send(paceCall(n)))
			took[i] = append(took[i], time.Since(began))
		}
	}
	for i, name := range []string{"without", "with"} {
		slices.Sort(took[i])
		t.Logf("a debit %s the queue: median %s, 99th percentile %s", name, took[i][calls/2], took[i][calls*99/100])
	}
}

// keepUp sends debits at the rate, and asks for a report after each quarter of the time. A report
// waits for the shadow to catch up, so its duration is an upper bound of the lag.
func keepUp(t *testing.T, s *shadowtest.Shadow, connect func() func(call) error, queueSize func() string) {
	total := int(paceTime.Seconds() * float64(*paceRate))
	var next atomic.Int64
	var running sync.WaitGroup
	began := time.Now()
	for range 8 {
		send := connect()
		running.Go(func() {
			for n := int(next.Add(1)); n <= total; n = int(next.Add(1)) {
				time.Sleep(time.Until(began.Add(time.Duration(n) * time.Second / time.Duration(*paceRate))))
				if err := send(paceCall(n)); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	defer running.Wait()
	var memory []int64
	for quarter := 1; quarter <= 4; quarter++ {
		time.Sleep(time.Until(began.Add(*paceTime * time.Duration(quarter) / 4)))
		asked := time.Now()
		r := finds(t, s)
		took := time.Since(asked)
		ofShadow, err := procstat.MemoryOf(s.PID())
		testcheck.Must(t, err)
		ofMember, err := procstat.MemoryOf(s.MemberPID())
		testcheck.Must(t, err)
		memory = append(memory, ofShadow.Anonymous)
		t.Logf("after %s: %d compared, a report takes %s, the shadow has %d MiB, its member %d MiB, the queue %s",
			asked.Sub(began).Round(time.Second), r.Compared, took.Round(time.Millisecond),
			ofShadow.Anonymous>>20, ofMember.Anonymous>>20, queueSize())
		if took > 3*time.Second {
			t.Error("the shadow lags")
		}
	}
	running.Wait()
	rate := float64(total) / time.Since(began).Seconds()
	if r := finds(t, s); r.Compared != uint64(total) || r.GapCount > 0 {
		t.Errorf("%d of %d changes were compared, with %d gaps", r.Compared, total, r.GapCount)
	}
	if rate < 0.9*float64(*paceRate) {
		t.Errorf("the source took only %.0f changes a second", rate)
	}
	if memory[3] > memory[0]*3/2+8<<20 {
		t.Errorf("the shadow's memory grows: %d", memory)
	}
}
