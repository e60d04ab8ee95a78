package shadowtests

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

// shop is a program with its balances in Redis.
type shop struct {
	t      *testing.T
	server *redistest.Server
	// debit is the guide's script. change makes any change, and queues it as told.
	debit, change string
}

const changeScript = `local before = redis.call('GET', KEYS[1])
local after = redis.call('INCRBYFLOAT', KEYS[1], ARGV[4])
shadow(ARGV[1], KEYS[1], ARGV[2], ARGV[3], before, after)`

func newShop(t *testing.T, settings ...string) *shop {
	lua := shadowtest.Blocks(t, shadowtest.Guide, "lua")
	s := &shop{t: t, server: redistest.Start(t, settings...), debit: lua[0] + lua[1], change: lua[0] + changeScript}
	s.server.Do(t, "MSET balance:ann 300 balance:bob 1000 balance:idle 77")
	return s
}

func (s *shop) flags(more ...string) []string {
	return append([]string{"--redis", "redis://" + s.server.Address, "--match", "balance:*"}, more...)
}

func dial(t *testing.T, address string) redis.Conn {
	t.Helper()
	conn, err := redis.DialContext(t.Context(), "tcp", address)
	testcheck.Must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// ask returns a server's answer, or its error, as text.
func ask(t *testing.T, server *redistest.Server, command string, args ...any) string {
	t.Helper()
	conn := dial(t, server.Address)
	defer conn.Close()
	reply, err := conn.Do(command, args...)
	if err != nil {
		return err.Error()
	}
	if number, is := reply.(int64); is {
		return fmt.Sprint(number)
	}
	return fmt.Sprintf("%s", reply)
}

// send makes a call. A refusal is an answer, and no error.
func (s *shop) send(conn redis.Conn, c call) (err error) {
	key := fmt.Sprint("balance:", c.account)
	if c.amount > 0 {
		_, err = conn.Do("EVAL", s.change, 1, key, "credit", c.amount, c.id, c.amount)
	} else if _, err = conn.Do("EVAL", s.debit, 1, key, -c.amount, c.id); err != nil && strings.Contains(err.Error(), "insufficient funds") {
		return nil
	}
	return err
}

// moves changes a balance, and queues that as an operation with an amount.
func (s *shop) moves(account string, by any, op string, amount any, id string) {
	s.t.Helper()
	conn := dial(s.t, s.server.Address)
	defer conn.Close()
	_, err := conn.Do("EVAL", s.change, 1, "balance:"+account, op, amount, id, by)
	testcheck.Must(s.t, err)
}

func (s *shop) addReplica() *redistest.Server {
	replica := redistest.Start(s.t, "--repl-diskless-sync-delay", "0")
	replica.Do(s.t, "REPLICAOF "+strings.Replace(s.server.Address, ":", " ", 1))
	s.awaitReplica(replica)
	return replica
}

func (s *shop) awaitReplica(replica *redistest.Server) {
	mark := fmt.Sprint(time.Now().UnixNano())
	s.server.Do(s.t, "SET mark "+mark)
	testcheck.Within(patience).Eventually(s.t, "the replica", func() bool { return ask(s.t, replica, "GET", "mark") == mark })
}

// Sentinel replaces a primary that is killed, after all of Ballast was killed too.
func TestBesideRedisWithSentinel(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	shop := newShop(t, "--repl-diskless-sync-delay", "0")
	primary, replica, sentinel := shop.server, shop.addReplica(), redistest.Start(t, "--sentinel")
	sentinel.Do(t, "SENTINEL MONITOR m "+strings.Replace(primary.Address, ":", " ", 1)+" 1", "SENTINEL SET m down-after-milliseconds 3000")
	testcheck.Within(patience).Eventually(t, "Sentinel's view", func() bool {
		return strings.Contains(ask(t, sentinel, "SENTINEL", "REPLICAS", "m"), "master-link-status ok")
	})
	var failingOver atomic.Bool
	l := startLoad(t, 4, 2000, func() func(call) error {
		guide, conn := dial(t, sentinel.Address), dial(t, primary.Address)
		return func(c call) error {
			err := shop.send(conn, c)
			if err == nil || !failingOver.Load() {
				return err
			}
			address, err := redis.Strings(guide.Do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "m"))
			if err == nil && net.JoinHostPort(address[0], address[1]) == replica.Address {
				conn = dial(t, replica.Address)
			}
			return err
		}
	})
	l.more(500)
	s := shadowtest.Start(t, programs(t), shop.flags()...)
	l.more(500)
	if r := finds(t, s); r.Compared < 490 {
		t.Fatalf("only %d changes were compared", r.Compared)
	}

	troubleCluster(t, s, l, func() {
		shop.moves("ann", -500, "debit", 500, "order-17") // a rule that allows debt
		shop.moves("ann", 900, "credit", 900, "payment-1")
		shop.server.Do(t, "INCRBY balance:bob 2000")
	})
	planted := []string{"decided otherwise: ann", "not mirrored: bob"}
	if r := finds(t, s, planted...); r.GapCount != 0 {
		t.Fatalf("Ballast's outage has made a gap: %+v", r.Gaps)
	}

	shop.awaitReplica(replica)
	failingOver.Store(true)
	primary.Kill()
	testcheck.Within(patience).Eventually(t, "a failover", func() bool { return strings.Contains(ask(t, replica, "INFO"), "role:master") })
	before := finds(t, s, planted...).Compared
	testcheck.Within(patience).Eventually(t, "changes after the failover", func() bool {
		l.more(200)
		return finds(t, s, planted...).Compared > before+500
	})
	l.stop()
	t.Log("\n" + says(t, s, report, 5, "decided otherwise: account ann, id order-17",
		"debit of 500 at a balance of 300: Redis moved -500; Ballast refuses it: insufficient_funds",
		"not mirrored: account bob", "the balance moved by +2000 without a queued change", "2 differences (1 decided otherwise, 1 not mirrored)"))
}

// Kills fall into batches in which Ballast disagrees. Each change must still count once.
func TestKilledShadowCountsEachChangeOnce(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	shop := newShop(t)
	s := shadowtest.Start(t, programs(t), shop.flags()...)
	var wrong atomic.Uint64
	l := startLoad(t, 4, 20, func() func(call) error {
		conn := dial(t, shop.server.Address)
		return func(c call) (err error) {
			switch key := fmt.Sprint("balance:", c.account); c.amount {
			case -7: // takes a fee
				_, err = conn.Do("EVAL", shop.change, 1, key, "credit", 7, c.id, 6)
			case -8: // refuses a payment
				_, err = conn.Do("EVAL", shop.change, 1, key, "credit", 8, c.id, 0)
			case -9: // queues a debit that no balance covers
				_, err = conn.Do("EVAL", shop.change, 1, key, "debit", 1_000_000_000, c.id, 1)
			default:
				return shop.send(conn, c)
			}
			wrong.Add(1)
			return err
		}
	})
	for kill := range uint64(8) {
		l.more(20 * (kill + 1))
		s.Kill()
		l.more(500)
		s.Restart()
	}
	l.stop()
	r, _ := s.Report()
	if r.Compared != l.calls.Load() || r.Total() != wrong.Load() || r.Counts["decided otherwise"] != wrong.Load() {
		t.Fatalf("%d compared with %v, want %d with %d decided otherwise", r.Compared, r.Counts, l.calls.Load(), wrong.Load())
	}
}

func TestEachCauseInRedis(t *testing.T) {
	t.Parallel()
	shop := newShop(t)
	acl := strings.Fields(shadowtest.Blocks(t, reference, "redis")[0])
	shop.server.Do(t, strings.Join(acl, " "))
	s := shadowtest.Start(t, programs(t), "--redis", "redis://shadow:SECRET@"+shop.server.Address, "--match", "balance:*")
	says(t, s, report, 6, "0 changes and 3 balances compared", "No change has been queued")

	s.Stop() // so that one batch has all changes
	says(t, s, report, 3, "the shadow is not running")
	shop.moves("ann", -100, "debit", 100, "fine")
	shop.moves("ann", -500, "debit", 500, "debt")
	shop.moves("ann", -50, "charge", 50, "work")
	shop.moves("ann", 0, "debit", 10, "refused")
	shop.moves("ann", 1000, "credit", 1000, "")
	shop.moves("ann", -10, "debit", 10, "refused") // a retry after a recharge is no difference
	shop.moves("eve", 0, "debit", 10, "retried")
	shop.moves("eve", 100, "credit", 100, "")
	shop.moves("eve", -10, "debit", 10, "retried")
	shop.moves("eve", -10, "debit", 10, "retried") // but a second charge is one
	shop.moves("ann", 0, "debit", 0, "free")
	shop.moves("ann", -1, "debit", 1, strings.Repeat("x", 255))
	shop.moves("bob", 5, "credit", 5, "twice")
	shop.moves("bob", 5, "credit", 5, "twice")
	shop.moves("bob", 0, "debit", 20, "blocked") // its retry is no second difference
	shop.moves("bob", -20, "debit", 20, "blocked")
	shop.moves("new", 40, "credit", 40, "first")
	halfWay := "redis.call('DECRBY', KEYS[1], 3) error('before the call of shadow')"
	if answer := ask(t, shop.server, "EVAL", halfWay, 1, "balance:new"); !strings.Contains(answer, "before the call") {
		t.Fatal(answer)
	}
	shop.moves("new", -7, "debit", 7, "second")
	shop.moves("odd", 1, "refund", 1, "")
	shop.moves("odd", 1, "refund", 1, "")
	shop.server.Do(t, "DEL balance:idle", "SET balance:unseen 9", "SET balance:text hello")
	s.Restart()
	want := []string{
		"decided otherwise: ann", "decided otherwise: eve", "decided otherwise: bob", "decided otherwise: bob", "not mirrored: new",
		"not compared: odd", "not mirrored: idle", "not mirrored: unseen", "not compared: text",
	}
	finds(t, s, want...)
	if r := finds(t, s, want...); r.Compared != 18 {
		t.Errorf("%d changes were compared, want 18", r.Compared)
	}
	t.Log("\n" + says(t, s, report, 5, "has used this id before", "Redis refused it; Ballast moves -20",
		"moved by -3 without a queued change, before second"))

	// The shadow follows rules that an operator gives to its accounts, and it uses no real id.
	in := func(line string) []string { return append(strings.Fields(line), clusterFlags(s)...) }
	says(t, s, in("account set bob --floor -500"), 0)
	shop.moves("bob", -1200, "debit", 1200, "overdraft")
	says(t, s, in("topup policy ann --below 600 --charge 1000"), 0)
	shop.moves("ann", -600, "debit", 600, "low")
	finds(t, s, want...)
	says(t, s, in("topup list"), 0, "There are none")
	says(t, s, in("operation get shadow-0:fine"), 0, "-100")
	says(t, s, in("credit ann 1 --id fine"), 0, "applied")
}

func TestIDsThatComeAgain(t *testing.T) {
	t.Parallel()
	type change struct {
		op            string
		amount, moved int
		id            string
	}
	const tooMuch = 1_000_000
	refused := func(amount int) change { return change{"debit", amount, 0, "order"} }
	taken := func(amount int) change { return change{"debit", amount, -amount, "order"} }
	recharge := change{"credit", tooMuch, tooMuch, ""}
	for name, test := range map[string]struct {
		changes     []change
		differences int
		text        string
	}{
		"a retry after a recharge":         {[]change{refused(tooMuch), recharge, taken(tooMuch)}, 0, "1 change was accepted after a refusal"},
		"a retry that is refused for good": {[]change{refused(tooMuch), recharge, refused(tooMuch)}, 0, ""},
		"a retry with a smaller amount":    {[]change{refused(tooMuch), taken(80)}, 1, "came before with another request"},
		"a used id with another amount":    {[]change{taken(10), refused(30)}, 0, ""},
		"a blocked caller keeps trying":    {[]change{refused(20), refused(20), refused(20)}, 1, "Redis refused it; Ballast moves -20"},
		"a double charge after a block":    {[]change{refused(20), taken(20), taken(20)}, 2, "has used this id before"},
		"a double charge after a debt":     {[]change{taken(tooMuch), recharge, recharge, taken(tooMuch)}, 2, "has refused this id before"},
	} {
		t.Run(name, func(t *testing.T) {
			shop := newShop(t)
			s := shadowtest.Start(t, programs(t), shop.flags()...)
			code := 5 * min(test.differences, 1)
			for _, oneBatch := range []bool{false, true} {
				account := fmt.Sprint("in-one-batch-", oneBatch)
				shop.moves(account, 100, "credit", 100, "")
				if oneBatch {
					s.Stop()
				}
				for _, c := range test.changes {
					shop.moves(account, c.moved, c.op, c.amount, strings.Replace(c.id, "order", account, 1))
					if !oneBatch {
						s.Report()
					}
				}
				if !oneBatch {
					says(t, s, report, code, test.text)
				}
			}
			s.Restart()
			finds(t, s, slices.Repeat([]string{"decided otherwise: in-one-batch-false", "decided otherwise: in-one-batch-true"}, test.differences)...)
		})
	}
}

// The shadow sends a batch account by account, here Bob's changes first.
func TestRefusingAnotherAccountsIDIsNoDifference(t *testing.T) {
	t.Parallel()
	shop := newShop(t)
	s := shadowtest.Start(t, programs(t), shop.flags()...)
	s.Stop()
	shop.moves("bob", -1, "debit", 1, "first")
	shop.moves("ann", -10, "debit", 10, "taken")
	shop.moves("bob", 0, "debit", 10, "taken")
	s.Restart()
	finds(t, s)
}

func TestLostTailIsAGapAndNoDifference(t *testing.T) {
	t.Parallel()
	shop := newShop(t, "--repl-diskless-sync-delay", "0")
	replica := shop.addReplica()
	s := shadowtest.Start(t, programs(t), shop.flags()...)
	shop.moves("ann", -1, "debit", 1, "kept")
	shop.awaitReplica(replica)
	finds(t, s)
	shop.server.Do(t, "ACL SETUSER default -psync -sync", "CLIENT KILL TYPE replica")
	s.Stop()
	shop.moves("ann", -10, "debit", 10, "lost")
	shop.moves("bob", -10, "debit", 10, "lost too")
	s.Restart()
	finds(t, s)

	shop.server.Kill()
	says(t, s, report, 3, "not current")
	replica.Do(t, "REPLICAOF NO ONE")
	shop.server = replica
	finds(t, s)
	shop.moves("ann", -10, "debit", 10, "lost") // the caller's retry
	shop.server.Do(t, "INCR balance:bob")
	if r := finds(t, s, "not mirrored: bob"); len(r.Gaps) != 1 || r.Gaps[0].Copied != 2 || r.Compared != 4 {
		t.Fatalf("%+v", r)
	}
	says(t, s, report, 5, "as in a failover. 2 balances were copied again")
}

func TestStreamIsCappedWhileTheShadowIsDown(t *testing.T) {
	t.Parallel()
	shop := newShop(t)
	s := shadowtest.Start(t, programs(t), shop.flags()...)
	flood := shadowtest.Lua(t) + `for i = 1, 110000 do
		local after = redis.call('INCR', KEYS[1])
		shadow('credit', KEYS[1], 1, 'payment-' .. after, after - 1, after)
	end return redis.call('XLEN', 'ballast-shadow')`
	for gaps := 1; gaps <= 2; gaps++ { // first from an empty stream, and then from an entry
		s.Kill()
		length, err := redis.Int(dial(t, shop.server.Address).Do("EVAL", flood, 1, "balance:ann"))
		if err != nil || length > 101_000 {
			t.Fatalf("the stream has %d entries: %v", length, err)
		}
		s.Restart()
		if r := finds(t, s); r.GapCount != gaps || !strings.Contains(r.Gaps[gaps-1].Reason, "trimmed") {
			t.Fatalf("%+v", r)
		}
	}
	t.Logf("the full stream takes %s bytes", ask(t, shop.server, "MEMORY", "USAGE", "ballast-shadow", "SAMPLES", 0))
}

func TestBrokenQueueFailsNoCall(t *testing.T) {
	t.Parallel()
	shop := newShop(t)
	conn := dial(t, shop.server.Address)
	for _, breakage := range []string{"SET ballast-shadow text", "ACL SETUSER default -xadd"} {
		shop.server.Do(t, "DEL ballast-shadow", breakage)
		testcheck.Must(t, errors.Join(shop.send(conn, call{1, 50, "a"}), shop.send(conn, call{1, -10, "b"}), shop.send(conn, call{1, -999, "c"})))
	}
	if got := ask(t, shop.server, "GET", "balance:1"); got != "80" {
		t.Fatalf("the balance is %s, want 80", got)
	}
}

func TestFloatsAndHashes(t *testing.T) {
	t.Parallel()
	shop := newShop(t)
	shop.server.Do(t, "HSET user:7 quota 0.30000000000000004", "HSET all eve 1.5e1", "HSET user:8 name bob")
	flags := []string{"--redis", "redis://" + shop.server.Address, "--keys", "user:{account} quota, all {account}"}
	s := shadowtest.Start(t, programs(t), append(flags, "--scale", "2", "--round")...)
	script := shadowtest.Lua(t) + `local before = redis.call('HGET', KEYS[1], ARGV[1])
		shadow('debit', ARGV[2], 0.1, nil, before, redis.call('HINCRBYFLOAT', KEYS[1], ARGV[1], -0.1)) return 1`
	for range 3 {
		ask(t, shop.server, "EVAL", script, 1, "user:7", "quota", "user:7")
		ask(t, shop.server, "EVAL", script, 1, "all", "eve", "all eve")
	}
	if r := finds(t, s); r.Compared != 6 || r.Balances != 2 {
		t.Fatalf("%+v", r)
	}
	says(t, s, report, 0, "0 differences")

	run := func(more ...string) []string { return append(append([]string{"shadow", "run"}, flags...), more...) }
	says(t, s, run("--scale", "2"), 1, "a shadow already runs")
	says(t, s, run("--dir", "other"), 1, "give a larger --scale")
	s.Stop()
	says(t, s, run("--scale", "3"), 1, "with --scale 2. Give the same flags")
}
