package importtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/migrate/redismove"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// answer runs a command of the mover.
func (m *move) answer(args string) redismove.Answer {
	m.t.Helper()
	var answer redismove.Answer
	m.check(json.Unmarshal([]byte(m.says("redis move "+args+" -o json 2>/dev/null", 0)), &answer))
	return answer
}

// doubtsAre checks the ids in doubt, each written as "ID REASON".
func (m *move) doubtsAre(args string, want ...string) {
	m.t.Helper()
	var got []string
	for _, d := range m.answer(args).InDoubt {
		got = append(got, d.ID+" "+d.Reason)
	}
	if !slices.Equal(got, want) {
		m.t.Fatalf("%s: in doubt are %q, want %q", args, got, want)
	}
}

// Ids are released in each type of key, and also while no mover runs. Another id expires.
func moveWithReleasedClaims(m *move) {
	const patterns = "--ids 'rel:*,rel-set,rel-hash'"
	m.primary.Do(m.t, "SET b:rex 0", "SET rel:kept 1", "SADD rel-set a b", "HSET rel-hash a 1 b 1")
	m.follow(patterns)
	for _, id := range []string{"now", "again", "unseen"} {
		m.primary.Do(m.t, "SET rel:"+id+" 1 NX EX 86400")
	}
	m.primary.Do(m.t, "SET rel:expired 1 NX EX 2")
	m.says("redis move status --wait -o json", 0, "'rel-set' has 2 ids as set members, from a program without a script")
	m.primary.Do(m.t, "DEL rel:now rel:again", "SREM rel-set a")
	m.until("an expiry", func() bool { return m.ask(m.primary, "EXISTS rel:expired") == "0" })
	m.doubtsAre("switch --dry-run", "rel-set:a released", "rel:again released", "rel:now released")
	m.primary.Do(m.t, "SET rel:again 1 NX")
	m.doubtsAre("switch --dry-run", "rel-set:a released", "rel:now released")

	m.killMover()
	m.check(os.RemoveAll(filepath.Join(m.dir, "redis-move")))
	m.primary.Do(m.t, "DEL rel:unseen", "HDEL rel-hash b")
	m.follow(patterns)
	m.says("redis move switch --claim-time -1s", 1, "must not be negative")
	m.says("redis move switch --claim-time 0", 1, "Redis has ids that no declared script writes")
	m.says("redis move switch --claim-time 1ms", 0, "go:", "4 ids are in doubt",
		"rel:now (released): ballast credit ACCOUNT AMOUNT --id settled:rel:now", "KEY?id=rel-set:MEMBER or KEY?id=rel:ID")
	m.says("credit rex 50.00 --id rel:kept", 1, "applied in another system")
	m.says("credit rex 50.00 --id rel-hash:a", 1, "applied in another system")
	for range 2 {
		m.says("credit rex 50.00 --id settled:rel:now", 0)
	}
	m.follow(patterns)
	m.doubtsAre("status", "rel-hash:b released", "rel-set:a released", "rel:unseen released")
	m.says("redis move back", 0, "back:")
	m.answers("GET b:rex", "5000")
	m.answers("EXISTS rel:now", "1") // a repeat must not be credited there
}

// A released claim stays in doubt after the time at which it would have expired, however often the
// mover reads all ids again. A rehearsal does not settle it, because its money is taken back.
func moveLongAfterRelease(m *move) {
	const pattern = "--ids 'late:*'"
	m.primary.Do(m.t, "SET b:lars 0", "SET late:kept 1")
	m.follow(pattern)
	m.primary.Do(m.t, "SET late:lost 1 EX 3", "SET late:paid 1 EX 3")
	m.agrees()
	m.primary.Do(m.t, "SET late:lost 1") // Ballast keeps the first expiry, and the test need not hurry
	m.agrees()
	m.primary.Do(m.t, "DEL late:lost")
	m.agrees()
	m.until("an expiry", func() bool { return m.ask(m.primary, "EXISTS late:paid") == "0" })
	m.follow(pattern)
	m.doubtsAre("switch --claim-time 1ms", "late:lost released")
	m.follow(pattern)
	m.says("redis move back", 0, "back:")
	m.says("redis move rehearse", 0)
	m.says("credit lars 1.00 --id settled:late:lost", 0)
	m.says("redis move rehearse --end", 0)
	m.says("redis move accept "+m.code(), 0)
	m.doubtsAre("switch --claim-time 1ms", "late:lost released")
}

// A program claims ids among those of a script. One release is seen by a mover, and one happens
// while none runs.
func TestMoveNamesReleasesAmongTheIDsOfScripts(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const patterns = "--ids 'paid:*,charged'"
	s.primary.Do(t, "MSET credit:alice 0 paid:1 1 paid:2 1 paid:3 1", "SADD charged 1 2 3")
	s.follow(patterns)
	s.primary.Do(t, "DEL paid:1", "SREM charged 1")
	s.doubtsAre("switch --dry-run", "charged:1 released", "paid:1 released")
	s.killMover()
	s.primary.Do(t, "DEL paid:2", "SREM charged 2")
	s.follow(patterns)
	s.doubtsAre("switch --claim-time 0", "charged:1 released", "charged:2 released", "paid:1 released", "paid:2 released")
}

// A program claims ids that look like those of a script which gets its keys, and the fence cuts off
// its credits. The set belongs to the script that names it.
func TestMoveNamesClaimsAmongTheIDsOfScripts(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.primary.Do(t, "SET credit:zed 0", "SET paid:old 1 EX 2592000", "SET paid:kept 1 EX 2592000", "SADD charged old")
	s.follow("--ids 'paid:*,charged'")
	s.says("redis move switch --dry-run", 0, "clients warning a program that claims ids without a script must stop claiming",
		"KEY?id=charged:MEMBER or KEY?id=paid:ID")
	s.says("redis move switch --dry-run --claim-time 0", 0, "writers accepted --claim-time 0 says that only scripts write ids",
		"Nothing is in the way")
	s.primary.Do(t, "DEL paid:old")
	n := 0
	var out string
	var switching sync.WaitGroup
	switching.Go(func() { out, _ = s.typed("ballast redis move switch --claim-time 3s") })
	s.until("the fence", func() bool {
		n++
		return s.ask(s.primary, fmt.Sprint("SET paid:", n, " 1 NX EX 2592000")) != "OK" ||
			s.ask(s.primary, fmt.Sprint("SADD charged ", n)) != "1"
	})
	switching.Wait()
	list := s.list("in-doubt.csv")
	for _, want := range []string{fmt.Sprint("paid:", n-1, ",recent"), "paid:old,released"} {
		if !strings.Contains(list, want) || strings.Contains(list, "charged:") || strings.Count(out, "in doubt") != 1 {
			t.Fatalf("want %q, no charge, and one count:\n%s%s", want, out, list)
		}
	}
}

// Without --ids, a key that goes may have been a lock with the script's value, or else a claim.
func TestMoveNamesLossesThatMayBeRoutine(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.primary.Do(t, "MSET credit:zed 0 paid:1 1 paid:2 1 paid:3 1", "SADD charged 1")
	s.follow("--no-fence")
	s.primary.Do(t, "DEL paid:1")
	s.agrees()
	s.killMover()
	s.primary.Do(t, "DEL paid:2")
	s.follow("--no-fence")
	s.doubtsAre("switch --dry-run --claim-time 0")
	s.doubtsAre("switch --dry-run", "paid:1 released", "paid:2 released")
	s.doubtsAre("switch --claim-time 1ms", "paid:1 released", "paid:2 released")
	s.primary.Do(t, "SET paid:late 1 NX") // a claim, whose credit goes to Ballast
	s.agrees()
	s.says("credit zed 7.00 --id paid:late", 0)
	s.has("zed", 700)
}

// One claim is older than the mover, which cannot know its age, and so waits.
func moveWithClaimCutOff(m *move) {
	m.primary.Do(m.t, "SET b:cal 0", "SET cut:old 1")
	m.follow("--ids 'cut:*'")
	m.doubtsAre("switch --claim-time 2s")
	m.says("redis move back", 0, "back:")
	n := 0
	var switching sync.WaitGroup
	switching.Go(func() { m.typed("ballast redis move switch --claim-time 2s") })
	m.until("the fence", func() bool {
		n++
		return m.ask(m.primary, fmt.Sprint("SET cut:", n, " 1 NX")) != "OK"
	})
	switching.Wait()
	m.says("redis move finish", 0, "in-doubt.csv")
	if list := m.list("in-doubt.csv"); !strings.Contains(list, fmt.Sprint("cut:", n-1, ",recent")) || strings.Contains(list, "cut:old") {
		m.t.Error(list)
	}
}

// The test leaves the notes as a mover does that is killed in the stop, before it has read a claim.
func moveKilledAfterCuttingOff(m *move) {
	m.primary.Do(m.t, "SET b:flo 0", "SET fail:old 1")
	m.follow("--ids 'fail:*'")
	m.killMover()
	notes := fmt.Sprintf(`{"Since":%q}`, time.Now().Format(time.RFC3339Nano))
	m.check(os.WriteFile(filepath.Join(m.dir, "redis-move", "doubts.json"), []byte(notes), 0o600))
	m.primary.Do(m.t, "SET fail:cut 1")
	m.follow("--ids 'fail:*'")
	m.doubtsAre("status", "fail:cut recent")
	m.doubtsAre("switch --claim-time 1ms", "fail:cut recent")
}

// Without a fence, a program may keep its claims in Redis, and only send its credits to Ballast.
func moveWhileProgramsGoOnClaiming(m *move) {
	m.primary.Do(m.t, "SET b:gus 0", "SET go:1 1")
	m.follow("--no-fence --ids 'go:*'")
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.primary.Do(m.t, "MSET go:2 1 go:3 1")
	m.agrees()
	m.says("credit gus 1.00 --id go:2", 0)
	m.says("redis move back", 0, "back:")
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.says("credit gus 1.00 --id go:3", 1, "applied in another system")
}

const (
	handlerCount = 16
	claimTime    = 500 * time.Millisecond
)

// webhook is a payment of 0.01, with what its handler knows.
type webhook struct {
	id               string
	credits          int
	inRedis, tooSlow bool
}

// handler claims a payment's id in Redis, credits, and releases the claim if that fails. If one
// side refuses writes, it turns to the other. A payment that fails is delivered again later, and so
// are some that succeed.
type handler struct {
	client    *client.Client
	conn      redis.Conn
	random    *rand.Rand
	account   string
	pause     *sync.RWMutex
	inBallast bool
	all, due  []*webhook
}

func (h *handler) run(ctx context.Context, stop *atomic.Bool, delivered *atomic.Int64) error {
	for !stop.Load() || len(h.due) > 0 {
		var p *webhook
		if len(h.due) > 3 || stop.Load() {
			p, h.due = h.due[0], h.due[1:]
		} else {
			p = &webhook{id: fmt.Sprint("paid:", h.account, ":", len(h.all))}
			h.all = append(h.all, p)
		}
		time.Sleep(time.Duration(h.random.IntN(20)) * time.Millisecond)
		deliver := h.toRedis
		if h.inBallast {
			deliver = h.toBallast
		}
		h.pause.RLock()
		done, err := deliver(ctx, p)
		h.pause.RUnlock()
		if err != nil {
			return err
		}
		if !done || h.random.IntN(10) == 0 {
			h.due = append(h.due, p)
		}
		delivered.Add(1)
	}
	return nil
}

func (h *handler) toRedis(ctx context.Context, p *webhook) (done bool, err error) {
	started := time.Now()
	claimed, err := redis.DoContext(h.conn, ctx, "SET", p.id, 1, "NX", "EX", 86400)
	if err != nil || claimed == nil {
		return err == nil, h.turn(err)
	}
	fails := h.random.IntN(20) == 0
	time.Sleep(time.Duration(h.random.IntN(60)) * time.Millisecond)
	if !fails {
		if _, err = redis.DoContext(h.conn, ctx, "INCRBY", "b:"+h.account, 1); err == nil {
			p.credits, p.inRedis = p.credits+1, true
			return true, nil
		}
	}
	_, unreleased := redis.DoContext(h.conn, ctx, "DEL", p.id)
	p.tooSlow = p.tooSlow || unreleased != nil && time.Since(started) > claimTime
	return false, h.turn(errors.Join(err, unreleased))
}

func (h *handler) turn(err error) error {
	if err != nil && strings.HasPrefix(err.Error(), "NOREPLICAS") {
		h.inBallast = true
		return nil
	}
	return err
}

func (h *handler) toBallast(ctx context.Context, p *webhook) (done bool, err error) {
	op := client.NewCredit(h.account, 1, client.ID(p.id), client.WithRetryRefused())
	results, err := h.client.Submit(ctx, op)
	if err != nil {
		return false, err
	}
	switch results[0].GetCode() {
	case ballastv1.ResultCode_RESULT_CODE_APPLIED:
		if !results[0].GetReplayed() {
			p.credits++
		}
	case ballastv1.ResultCode_RESULT_CODE_CONFLICT:
	case ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN:
		h.inBallast = false
		return false, nil
	default:
		return false, client.AsRefusal(op, results[0])
	}
	return true, nil
}

// Sixteen handlers claim first and credit afterwards. Every payment is credited once, or is named.
// The slow tier switches twenty times.
func TestMoveSwallowsNoPayment(t *testing.T) {
	t.Parallel()
	switches := 2
	if slow.Enabled() {
		switches = 20
	}
	m := newMove(t, startDev(t, oneNode), 0)
	m.says("ledger create usd --asset USD --scale 2", 0)
	m.command = "ballast redis move run --keys 'b:{account}' --ids 'paid:*' --ledger usd --connect redis://" + m.primary.Address
	var handlers []*handler
	var running sync.WaitGroup
	var pause sync.RWMutex
	var stop atomic.Bool
	var delivered atomic.Int64
	ctx, cancel := context.WithCancel(t.Context())
	defer running.Wait()
	defer cancel()
	for i := range uint64(handlerCount) {
		h := &handler{client: m.client, conn: m.dial(m.primary.Address), random: rand.New(rand.NewPCG(i, 0)), account: fmt.Sprint("c", i)}
		h.pause = &pause
		m.primary.Do(t, "SET b:"+h.account+" 0")
		handlers = append(handlers, h)
		running.Go(func() {
			if err := h.run(ctx, &stop, &delivered); err != nil && ctx.Err() == nil {
				t.Errorf("%s: %v", h.account, err)
			}
		})
	}
	await := func(n int64) {
		n += delivered.Load()
		m.until("deliveries", func() bool { return t.Failed() || delivered.Load() >= n })
	}
	// Without the pause, payments pile up on a busy machine while the mover reads all ids again.
	goBack := func() {
		pause.Lock()
		defer pause.Unlock()
		m.says("redis move back", 0, "back:")
		m.agrees()
	}
	m.follow()
	named := map[string]bool{}
	for round := range switches {
		if round > 0 {
			goBack()
		}
		await(600)
		clear(named) // each answer must have all that are still in doubt
		answer := m.answer(fmt.Sprint("switch --claim-time ", claimTime))
		for _, d := range slices.Concat(answer.InDoubt, answer.EarlierDoubts) {
			named[d.ID] = true
		}
		await(200)
	}
	stop.Store(true)
	running.Wait()

	var payments, settled, trusted int
	for _, h := range handlers {
		for _, p := range h.all {
			payments++
			switch {
			case p.credits == 0 && (named[p.id] || p.tooSlow): // a busy machine can break the promise of --claim-time
				_, err := m.client.Credit(t.Context(), h.account, 1, client.ID("settled:"+p.id))
				m.check(err)
				settled++
			case p.credits != 1:
				t.Errorf("%s was credited %d times, and named is %v", p.id, p.credits, named[p.id])
			case p.inRedis && !named[p.id]:
				trusted++
			}
		}
		m.has(h.account, int64(len(h.all)))
	}
	t.Logf("%d switches, %d payments: %d were named, and %d of those had to be settled", switches, payments, len(named), settled)
	if settled == 0 || trusted == 0 {
		t.Errorf("%d payments were settled, and %d of Redis were not named, so the test shows nothing", settled, trusted)
	}
}
