package importtest

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var (
	moveBalances = flag.Int("move-balances", 2000, "how many balances TestMoveThereBackAndThere moves")
	moveRate     = flag.Int("move-rate", 200, "its changes a second")
	moveStop     = flag.Duration("move-stop", 0, "for how long its writes may stop; 0: any time")

	consoleBlock   = regexp.MustCompile("(?ms)^```console\n(.*?)^```")
	moveFigures    = regexp.MustCompile(`[\d.]+ (balances|ids|s\b|members?)|entry \d+`)
	shownCode      = regexp.MustCompile(`accept [0-9a-f]{8}`)
	refusedList    = regexp.MustCompile(`(?m)^\d+ payments? \w+ refused on standby: .*\n(  .*\n)*`)
	rewriteWarning = regexp.MustCompile(`warning: \S+ may have rewritten .*\n`)
	debtWarning    = regexp.MustCompile(`warning: 1 balance is below 0 .*\n`)
	varying        = regexp.MustCompile(`accept [0-9a-f]{8}|\d+ balances|[\d.]+ s\b`)
)

// The test types the reference while programs change the balances. It kills the mover
// during the first copy, and Ballast's leader after the first switch.
func TestMoveThereBackAndThere(t *testing.T) {
	t.Parallel()
	c := startDevWith(t, []string{"BALLAST_REDIS_KEYS=balance:{account}"})
	m := newMove(t, c, 2)
	w := startWriters(m)
	ours := strings.NewReplacer("old:6379", m.primary.Address, "-h old", "-u redis://"+m.primary.Address)
	code, handovers := "", 0
	m.says("ledger create usd --asset USD --scale 2", 0)
	m.command = "ballast redis move run --match 'balance:*' --minor-units --ledger usd --connect redis://" + m.primary.Address
	m.startMover()
	c.waitForEntries(uint64(*moveBalances / 2))
	m.follow()
	for _, shown := range strings.Split(m.reference(consoleBlock), "$ ")[1:] {
		line, want, _ := strings.Cut(ours.Replace(shown), "\n")
		w.takeLongestStop()
		started := time.Now()
		got, exit := m.typed(shownCode.ReplaceAllString(line, code))
		t.Logf("$ %s (%.1f s)\n%s", line, time.Since(started).Seconds(), got)
		got = refusedList.ReplaceAllString(got, "") // the writers may reach Ballast before "go"
		got = debtWarning.ReplaceAllString(got, "") // the guide's Redis has no debtor
		if exit != 0 || varying.ReplaceAllString(strings.TrimSpace(got), "") != varying.ReplaceAllString(strings.TrimSpace(want), "") {
			t.Fatalf("exit %d, and the guide shows\n%s", exit, want)
		}
		code = shownCode.FindString(got)
		if !strings.Contains(got, "Writes stopped") {
			continue
		}
		w.checkHandover(strings.HasPrefix(got, "go:"))
		handovers++
		if handovers == 1 {
			c.killLeader()
			w.awaitChanges()
		}
	}
	if handovers != 3 {
		t.Errorf("the guide has %d handovers", handovers)
	}
	w.stop()
	m.agrees()
	m.says("redis move finish", 0, "finished: Ballast serves.")
	m.has("alice", 2000)
	m.moverFinishes()
}

// The test types the three steps of the guide.
func TestMoveAsUsual(t *testing.T) {
	t.Parallel()
	m, pay := startWithDraft(t, "balance:{account}")
	m.replicate(redistest.Start(t))
	m.primary.Do(t, "MSET balance:alice 5000 balance:bob 0 paid:1 1 paid:2 1")
	for _, shown := range strings.Split(m.guide(consoleBlock), "$ ")[1:] {
		line, want, _ := strings.Cut(strings.NewReplacer("old:6379", m.primary.Address, "\\\n", "").Replace(shown), "\n")
		if strings.HasPrefix(line, "ballast ledger create usd --asset USD --scale 2 ") { // startWithDraft has typed it
			continue
		}
		if command, inBackground := strings.CutSuffix(line, " &"); inBackground {
			m.command = command
			m.startMover()
			continue
		}
		got, exit := m.typed(line)
		got = rewriteWarning.ReplaceAllString(got, "") // it names this test's servers
		if exit != 0 || moveFigures.ReplaceAllString(got, "") != moveFigures.ReplaceAllString(want, "") {
			t.Fatalf("$ %s\n%sexit %d, and the guide shows\n%s", line, got, exit, want)
		}
	}
	m.moverFinishes()
	if repeat, fresh := pay("balance:alice", "paid:1"), pay("balance:alice", "paid:3"); repeat != "-1" || fresh != "10000" {
		t.Errorf("a repeated payment: %s; a new one: %s", repeat, fresh)
	}
}

// guide and reference return what the first group of a pattern matches in their pages.
func (m *move) guide(pattern *regexp.Regexp) string     { return m.matches("guides", pattern) }
func (m *move) reference(pattern *regexp.Regexp) string { return m.matches("reference", pattern) }

func (m *move) matches(folder string, pattern *regexp.Regexp) (text string) {
	page, err := os.ReadFile("../../docs/" + folder + "/redis-move.md")
	m.check(err)
	for _, match := range pattern.FindAllSubmatch(page, -1) {
		text += string(match[1])
	}
	return text
}

// writers change balances, and keep their own records. No one tells them of a handover: a writer
// that is refused tries the other side. So if both sides took money, the records would show it.
type writers struct {
	*move
	accounts []string
	pause    sync.RWMutex
	stop     func()

	mu      sync.Mutex
	records map[string]int64
	changes int
	last    time.Time
	longest time.Duration
}

const (
	writerCount = 4
	writeEvery  = 20 * time.Millisecond
)

type balanceChange struct {
	account string
	units   int64
}

func startWriters(m *move) *writers {
	w := &writers{move: m, records: map[string]int64{"alice": 2000, "debtor": -35}, last: time.Now()}
	m.primary.Do(m.t, "MSET balance:alice 2000 balance:debtor -35")
	for i := range *moveBalances - len(w.records) {
		w.accounts = append(w.accounts, fmt.Sprint("customer-", i))
		w.records[w.accounts[i]] = 1_000_000 + int64(i)
	}
	for page := range slices.Chunk(w.accounts, 10_000) {
		command := []byte("MSET")
		for _, account := range page {
			command = fmt.Appendf(command, " balance:%s %d", account, w.records[account])
		}
		m.primary.Do(m.t, string(command))
	}
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(m.t.Context())
	w.stop = func() {
		cancel()
		running.Wait()
	}
	m.t.Cleanup(w.stop)
	for seed := range uint64(writerCount) {
		running.Go(func() {
			if err := w.write(ctx, rand.New(rand.NewPCG(seed, 0))); ctx.Err() == nil {
				m.t.Errorf("a writer: %v", err)
			}
		})
	}
	return w
}

// write makes changes at its share of the rate. After a delay, it makes up for at most a second.
func (w *writers) write(ctx context.Context, random *rand.Rand) error {
	conn, err := redis.DialContext(ctx, "tcp", w.primary.Address)
	if err != nil {
		return err
	}
	defer conn.Close()
	inBallast, last := false, time.Now()
	for err == nil {
		time.Sleep(writeEvery)
		changes := make([]balanceChange, 1+int(min(1, time.Since(last).Seconds())*float64(*moveRate)/writerCount))
		last = time.Now()
		for i := range changes {
			changes[i] = balanceChange{w.accounts[random.IntN(len(w.accounts))], 2*random.Int64N(100) - 121}
		}
		var refused bool
		w.pause.RLock()
		if inBallast {
			refused, err = w.toBallast(ctx, changes)
		} else {
			refused, err = w.toRedis(ctx, conn, changes)
		}
		w.pause.RUnlock()
		inBallast = inBallast != refused
	}
	return err
}

func (w *writers) toRedis(ctx context.Context, conn redis.Conn, changes []balanceChange) (refused bool, err error) {
	for _, c := range changes {
		if err := conn.Send("INCRBY", "balance:"+c.account, c.units); err != nil {
			return false, err
		}
	}
	replies, err := redis.Values(redis.DoContext(conn, ctx, ""))
	for i, reply := range replies {
		switch failure, failed := reply.(redis.Error); {
		case !failed:
			w.record(changes[i])
		case strings.HasPrefix(failure.Error(), "NOREPLICAS"):
			refused = true
		default:
			return false, failure
		}
	}
	return refused, err
}

func (w *writers) toBallast(ctx context.Context, changes []balanceChange) (refused bool, err error) {
	ops := make([]*ballastv1.Operation, len(changes))
	for i, c := range changes {
		ops[i] = client.NewCredit(c.account, c.units)
		if c.units < 0 {
			ops[i] = client.NewDebit(c.account, -c.units)
		}
	}
	results, err := w.client.Submit(ctx, ops...)
	for i, result := range results {
		switch result.GetCode() {
		case ballastv1.ResultCode_RESULT_CODE_APPLIED:
			w.record(changes[i])
		case ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN:
			refused = true
		default:
			return false, client.AsRefusal(ops[i], result)
		}
	}
	return refused, err
}

func (w *writers) record(c balanceChange) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.records[c.account] += c.units
	w.changes++
	w.longest, w.last = max(w.longest, time.Since(w.last)), time.Now()
}

// takeLongestStop returns the longest time without a change since the last call.
func (w *writers) takeLongestStop() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	longest := w.longest
	w.longest = 0
	return longest
}

// awaitChanges waits for the changes of one second, and returns their real rate.
func (w *writers) awaitChanges() float64 {
	count := func() int {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.changes
	}
	before, started := count(), time.Now()
	w.until("changes", func() bool { return count() >= before+*moveRate })
	return float64(count()-before) / time.Since(started).Seconds()
}

// checkHandover checks for how long writes have stopped, and all balances of the side that serves.
func (w *writers) checkHandover(toBallast bool) {
	rate := w.awaitChanges()
	stop := w.takeLongestStop()
	if *moveStop > 0 && stop >= *moveStop {
		w.t.Errorf("writes stopped for %s", stop)
	}
	w.checkBalances(toBallast)
	w.t.Logf("the writers saw a stop of %.2f s, then %.0f changes a second; all %d balances equal their records",
		stop.Seconds(), rate, *moveBalances)
	w.awaitChanges()
}

func (w *writers) checkBalances(inBallast bool) {
	w.pause.Lock()
	defer w.pause.Unlock()
	conn, err := redis.DialContext(w.t.Context(), "tcp", w.primary.Address)
	w.check(err)
	defer conn.Close()
	for page := range slices.Chunk(append([]string{"alice", "debtor"}, w.accounts...), 1000) {
		var keys redis.Args
		var got, want []int64
		for _, account := range page {
			keys, want = keys.Add("balance:"+account), append(want, w.records[account])
		}
		if inBallast {
			answer, err := w.client.Accounts(w.t.Context(), page)
			w.check(err)
			for _, a := range answer.GetAccounts() {
				got = append(got, a.GetPosted())
			}
		} else {
			got, err = redis.Int64s(conn.Do("MGET", keys...))
			w.check(err)
		}
		if !slices.Equal(got, want) {
			w.t.Fatalf("the balances from %s on are\n%v, and the writers have\n%v", page[0], got, want)
		}
	}
}
