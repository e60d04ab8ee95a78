package importtest

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/redisids"
	"github.com/ballastdb/ballast/migrate/redismove"
	"github.com/ballastdb/ballast/server/node/testmember"
)

// innerMove has its member and its mover inside the test.
// Its only script is chargeScript, and alice has 10.00.
type innerMove struct {
	*move
	stop   func()
	accept []string // at the mover's start
}

func newInnerMove(t *testing.T) *innerMove {
	t.Helper()
	m := &innerMove{stop: func() {}}
	m.move = &move{t: t, dir: moverDir(t), primary: redistest.Start(t), client: testmember.StartAt(t, 0, testmember.Host(), nil)}
	_, err := m.client.CreateLedger(t.Context(), "usd", "USD", 2)
	m.check(err)
	m.primary.Do(t, "SET credit:alice 1000")
	t.Cleanup(func() { m.stop() })
	return m
}

// run replaces the mover. Without patterns for ids, it gets no declaration either.
func (m *innerMove) run(patterns ...string) {
	m.stop()
	book := &redisbook.Book{Unit: redisbook.Minor, Scale: 2}
	var err error
	book.Rules, err = keys.Parse("credit:{account}")
	m.check(err)
	book.Server, err = redisbook.ParseServer("redis://"+m.primary.Address, "", "", patience)
	m.check(err)
	hash := scripts.Hash(chargeScript)
	declared, err := scripts.Parse(fmt.Sprintf("[[script]]\nsha1 = %q\ndo = 'debit'\nkey = 'KEYS[1]'\namount = 'ARGV[1]'\nid = 'ARGV[2]'\n"+
		"applied = 'balance'\ninsufficient = '-2'\nunknown = '-2'", hash))
	m.check(err)
	if len(patterns) == 0 {
		declared = nil
	}
	ids, err := redisids.NewRules(m.t.Context(), declared, map[string]string{hash: chargeScript}, patterns, book)
	m.check(err)
	ctx, cancel := context.WithCancel(m.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		err := redismove.Run(ctx, m.client, redismove.Options{
			Book: book, Ledger: "usd", IDs: ids, Dir: m.dir, Timeout: patience / 4,
			Denied: func(error) bool { return false }, Describe: error.Error, Note: m.t.Logf, Accept: m.accept,
		})
		if err != nil {
			m.t.Error(err)
		}
	})
	m.stop = func() {
		cancel()
		running.Wait()
	}
}

// takes asks for a step, and checks a part of the reason why it is refused; empty if it is not.
func (m *innerMove) takes(step redismove.Step, refusal string, accept ...string) *redismove.Answer {
	m.t.Helper()
	request := redismove.Request{Step: step, Accept: append(accept, "other-keys"), MaxStop: time.Minute, ClaimTime: time.Millisecond}
	request.RechargeStopped = true
	answer, err := redismove.Ask(m.t.Context(), m.dir, request, patience)
	m.check(err)
	if !strings.Contains(answer.Error, refusal) || refusal == "" && answer.Error != "" {
		m.t.Fatalf("%s: %q, want %q. %s", step, answer.Error, refusal, answer.Status)
	}
	return answer
}

func (m *innerMove) knows(ids ...string) {
	m.t.Helper()
	for _, id := range ids {
		if known, err := m.client.Operation(m.t.Context(), id); err != nil || !opinfo.AppliedElsewhere(known.GetEntry()) {
			m.t.Errorf("%s was not brought: %v", id, err)
		}
	}
}

// A UUIDv7 carries a time, which may be before the id window or ahead of the cluster's clock.
func TestMoveBringsIDsOfAnyAge(t *testing.T) {
	t.Parallel()
	const past, future = "019b76da-a800-7000-8000-000000000001", "03bb2cc3-d800-7000-8000-000000000001"
	m := newInnerMove(t)
	m.primary.Do(t, "SADD charged "+past+" "+future)
	m.run("charged")
	m.takes(redismove.Switch, "")
	m.knows(past, future)
}

// Keys that the operator names count although no script writes them, or the mover says why not.
func TestMoveIgnoresNoNamedKey(t *testing.T) {
	t.Parallel()
	m := newInnerMove(t)
	m.primary.Do(t, "SADD charged a", "SET paid:b 1", "ZADD seen 1 c")
	m.run("charged", "paid:*", "seen")
	m.takes(redismove.Switch, `the zset "seen"`)
	m.takes(redismove.Switch, "", "ids")
	m.knows("a", "paid:b")
}

// A mover that is started again without its flags for ids hands over only with --accept ids.
func TestMoveMissesItsIDs(t *testing.T) {
	t.Parallel()
	m := newInnerMove(t)
	m.primary.Do(t, "SADD charged a")
	m.run("charged")
	m.takes(redismove.Wait, "")
	m.run()
	m.takes(redismove.Switch, "without --scripts and --ids")
	m.takes(redismove.Switch, "", "ids")
	m.takes(redismove.Back, "without --scripts and --ids")
	m.takes(redismove.Back, "", "ids")
}

// One script changes more keys than the mover's trackers keep, so the mover must read all keys
// again.
func TestMoveMissesNothingInABurst(t *testing.T) {
	t.Parallel()
	const burst = "for i = 1, 12000 do redis.call('MSET', 'credit:c' .. i, i, 'paid:' .. i, 1) end"
	m := newInnerMove(t)
	m.primary.Do(t, "SADD charged old", "SET paid:old 1")
	m.run("charged", "paid:*")
	m.takes(redismove.Wait, "")
	_, err := m.dial(m.primary.Address).Do("EVAL", burst, 0)
	m.check(err)
	if answer := m.takes(redismove.Switch, ""); answer.IDs != 12002 || answer.Balances != 12001 {
		t.Error(answer.Status)
	}
	m.has("c12000", 12000)
	m.knows("paid:1", "paid:12000")
}
