package importtest

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/internal/testing/redistest"
)

// followingProgram pays into one account with the guide's lines and redis-py's defaults, until the
// file "end" exists. It repeats a payment until that is acknowledged.
const followingProgram = `
import sys
from redis import RedisError
old, ballast = (Redis(*address.split(":")) for address in sys.argv[1:3])
paid, longest = 0, 0.0
while not os.path.exists("end"):
    call = (sys.argv[3], 2, f"balance:{sys.argv[4]}", f"paid:{sys.argv[4]}:{paid}", 1)
    while True:
        try:
            began = time.monotonic()
            follow(old, lambda: old.eval(*call), lambda: ballast.eval(*call))
            break
        except RedisError:
            time.sleep(0.05)
    paid, longest = paid + 1, max(longest, time.monotonic() - began)
    time.sleep(0.02)
print(paid, longest)
`

// payer is a running followingProgram.
type payer struct {
	*move
	account string
	process *exec.Cmd
	out     strings.Builder
}

// newFollowedMove returns a move whose mover follows some accounts with a balance of 0.
func newFollowedMove(t *testing.T, accounts ...string) *move {
	t.Helper()
	if exec.CommandContext(t.Context(), python(), "-c", "import redis; assert redis.VERSION[0] >= 7").Run() != nil {
		t.Skip("redis-py 7 or later is not installed for PYTHON")
	}
	m, _ := startWithDraft(t, "balance:{account}")
	m.primary.Do(t, "SET paid:old 1 EX 2592000")
	for _, account := range accounts {
		m.primary.Do(t, "SET balance:"+account+" 0")
	}
	m.command = "ballast redis move run --keys 'balance:{account}' --ledger usd --scripts scripts.toml --ids 'paid:*' --connect redis://" +
		m.primary.Address
	m.follow()
	return m
}

func python() string { return cmp.Or(os.Getenv("PYTHON"), "python3") }

func (m *move) startPayer(account, door string) *payer {
	lines := m.guide(regexp.MustCompile("(?s)```python\n(.*?)```"))
	p := &payer{move: m, account: account}
	p.process = exec.CommandContext(m.t.Context(), python(), "-c", lines+followingProgram, m.primary.Address, door, paymentScript, account)
	p.process.Dir, p.process.Stdout, p.process.Stderr = m.dir, &p.out, m.t.Output()
	m.check(p.process.Start())
	m.t.Cleanup(func() { _ = p.process.Wait() }) // end has checked the result
	return p
}

// awaitPayments waits until Ballast has so many more of the program's payments.
func (p *payer) awaitPayments(n int64) {
	p.t.Helper()
	posted := func() int64 {
		a, err := p.client.Account(p.t.Context(), p.account)
		p.check(err)
		return a.GetPosted()
	}
	enough := posted() + n
	p.until("the payments of "+p.account, func() bool { return posted() >= enough })
}

// end returns how many payments were acknowledged, and the seconds that the slowest one took.
func (p *payer) end() (paid int64, longest float64) {
	p.t.Helper()
	p.check(os.WriteFile(filepath.Join(p.dir, "end"), nil, 0o600))
	p.check(p.process.Wait())
	_, err := fmt.Sscan(p.out.String(), &paid, &longest)
	p.check(err)
	return paid, longest
}

// programsUse checks which side has the highest turn.
func (m *move) programsUse(ledger, side string) {
	m.t.Helper()
	inBallast, err := redis.Int64(m.dial(m.door).Do("BALLAST.TURN", ledger))
	m.check(err)
	inRedis, err := strconv.ParseInt(m.ask(m.primary, "HGET ballast-move:"+ledger+":state turn"), 10, 64)
	m.check(err)
	if (max(inBallast, inRedis)%2 == 1) != (side == "ballast") {
		m.t.Fatalf("Ballast says turn %d, and Redis %d. Want that of %s", inBallast, inRedis, side)
	}
}

// The second program cannot reach Ballast, and must go on while Redis serves.
func TestAProgramFollowsWithTheGuidesLines(t *testing.T) {
	t.Parallel()
	m := newFollowedMove(t, "alice", "bob")
	frozen := redistest.Start(t)
	defer m.freeze(frozen)()
	alice, bob := m.startPayer("alice", m.door), m.startPayer("bob", frozen.Address)
	bob.awaitPayments(20)
	m.check(bob.process.Process.Kill())
	for _, step := range []string{"rehearse", "rehearse --end", "switch --claim-time 0", "back", "switch --claim-time 0"} {
		m.says("redis move "+step, 0)
		alice.awaitPayments(10)
	}
	m.killMover()
	m.says(m.leaving("usd"), 0, "back:")
	before := m.ask(m.primary, "GET balance:alice")
	m.until("a payment in Redis", func() bool { return m.ask(m.primary, "GET balance:alice") != before })
	m.follow()
	paid, _ := alice.end()
	m.agrees()
	m.answers("GET balance:alice", fmt.Sprint(paid))
	m.has("alice", paid)
}

// Redis says what a snapshot from the time of the switch would say, and no mover runs. The program
// must wait until Redis has the turn again.
func TestAProgramAvoidsARedisThatHasForgottenTheWayBack(t *testing.T) {
	t.Parallel()
	m := newFollowedMove(t, "alice")
	alice := m.startPayer("alice", m.door)
	m.says("redis move switch --claim-time 0", 0)
	alice.awaitPayments(10)
	before := m.ask(m.primary, "HGET ballast-move:usd:state turn")
	m.says("redis move back", 0)
	alice.awaitPayments(10)
	m.killMover()
	after := m.ask(m.primary, "HGET ballast-move:usd:state turn")
	m.primary.Do(t, "HSET ballast-move:usd:state turn "+before)
	awaitQuestions := func() {
		m.primary.Do(t, "CONFIG RESETSTAT")
		m.until("five questions", func() bool {
			return regexp.MustCompile(`cmdstat_hget:calls=([5-9]|\d\d)`).MatchString(m.ask(m.primary, "INFO commandstats"))
		})
	}
	awaitQuestions()
	balance := m.ask(m.primary, "GET balance:alice")
	awaitQuestions()
	m.answers("GET balance:alice", balance)
	m.primary.Do(t, "HSET ballast-move:usd:state turn "+after)
	m.follow()
	alice.awaitPayments(10)
	paid, _ := alice.end()
	m.answers("GET balance:alice", fmt.Sprint(paid))
}

// freeze pauses a server, whose connections stay open.
func (m *move) freeze(server *redistest.Server) (thaw func()) {
	pid, err := strconv.Atoi(regexp.MustCompile(`process_id:(\d+)`).FindStringSubmatch(m.ask(server, "INFO server"))[1])
	m.check(err)
	m.check(syscall.Kill(pid, syscall.SIGSTOP))
	return func() { m.check(syscall.Kill(pid, syscall.SIGCONT)) }
}

// After the switch, Redis fails in every way, in random order, with or without a mover. A further
// program starts during each fault. The programs have no timeouts and the fault lasts until all
// have paid, so a call that waited for Redis would never end.
func moveWithFailingRedis(t *testing.T) {
	m := newFollowedMove(t, "first", "restarted", "promoted", "frozen", "dead", "full")
	m.replicas = []*redistest.Server{redistest.Start(t)}
	m.primary.Do(t, "CONFIG SET repl-diskless-sync-delay 0")
	m.replicate(m.replicas[0])
	m.awaitMarker(m.replicas[0])
	m.agrees()
	payers := []*payer{m.startPayer("first", m.door)}
	payers[0].awaitPayments(10)
	m.cutOffReplica()
	m.primary.Do(t, "SAVE")
	payers[0].awaitPayments(10)
	m.says("redis move switch --claim-time 1ms", 0, "go:")

	faults := map[string]func() (repair func()){
		"restarted": func() func() {
			m.primary.Restart(t)
			return func() {}
		},
		"promoted": func() func() { // as a replica that was down during the switch
			old := m.primary
			m.primary = m.replicas[0]
			m.primary.Do(t, "CONFIG SET min-replicas-to-write 0", "CONFIG SET repl-diskless-sync-delay 0", "REPLICAOF NO ONE")
			m.primary.Do(t, "SAVE") // Redis refuses it while a replica synchronises
			m.replicate(old)
			return func() {}
		},
		"frozen": func() func() { return m.freeze(m.primary) },
		"dead": func() func() {
			m.primary.Kill()
			return func() { m.primary.Restart(t) }
		},
		"full": func() func() {
			m.primary.Do(t, "CONFIG SET maxmemory 1")
			return func() { m.primary.Do(t, "CONFIG SET maxmemory 0") }
		},
	}
	for name, begin := range faults {
		withMover := rand.N(2) == 0
		t.Logf("Redis is %s; a mover runs: %t", name, withMover)
		m.killMover()
		if withMover {
			m.startMover()
		}
		time.Sleep(rand.N(time.Second))
		func() {
			defer begin()()
			payers = append(payers, m.startPayer(name, m.door))
			for _, p := range payers {
				p.awaitPayments(10)
			}
		}()
	}
	for _, p := range payers {
		paid, longest := p.end()
		m.has(p.account, paid)
		t.Logf("%s: %d payments, each in Ballast once; the slowest call took %.2f s", p.account, paid, longest)
	}
	m.startMover()
	m.says("redis move accept "+m.code(), 0, " 0 differences")
	m.answers("INCRBY balance:first 1", "NOREPLICAS")
}

// Redis restarts from before the switch, and takes a payment that equals what it has lost. So the
// balances agree, and only the id shows the payment. That id must survive the file and the shell.
func moveWithPaymentInStaleRedis(m *move) {
	const ids, id = "--ids 'unmoved:*'", "unmoved:a;-$(touch${IFS}ran);"
	m.primary.Do(m.t, "MSET b:uwe 0 b:ulla 0 unmoved:0 1")
	m.follow(ids)
	m.primary.Do(m.t, "SAVE", "SET unmoved:1 1", "INCRBY b:uwe 500", "INCRBY b:ulla 7")
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.says("credit uwe 1.00 --id unmoved:2", 0)
	m.killMover()
	m.primary.Restart(m.t)
	m.programsUse("unmoved", "ballast")
	m.primary.Do(m.t, "SET "+id+" 1", "INCRBY b:uwe 500")
	m.startMover(ids)
	if out := m.says("redis move status --wait", 5, "1 id is only in Redis", "First book"); strings.Contains(out, "move accept") {
		m.t.Errorf("the advice would erase the payment:\n%s", out)
	}
	m.says("redis move accept "+m.code(), 1, "nothing was changed", "--accept ids")
	m.pastFence("INCRBY b:ulla 7") // so that no balance differs
	for _, step := range []string{"finish", "back"} {
		m.says("redis move "+step, 1, "1 id that Ballast lacks")
	}
	m.pastFence("DECRBY b:ulla 7")
	rows, err := csv.NewReader(strings.NewReader(m.list("only-in-redis.csv"))).ReadAll()
	m.check(err)
	m.says(strings.Replace(rows[1][2], "ballast credit ACCOUNT AMOUNT", "credit uwe 5.00", 1), 0)
	m.says("redis move accept "+m.code(), 0, " 0 differences")
	m.agrees()
	m.has("uwe", 1100)
	m.answers("GET b:uwe", "1100")
}

// The switch and an import stop for the same ids.
func moveWithIDsLeftBehind(m *move) {
	importing := "import redis --keys 'b:{account}' --ledger untaken "
	fromServer := importing + "--connect redis://" + m.primary.Address
	m.primary.Do(m.t, "MSET b:uta 2000 untaken:1 1", "SAVE")
	for _, source := range []string{fromServer, importing + "--rdb " + filepath.Join(m.primary.Dir, "dump.rdb")} {
		m.says(source, 1, "nothing was imported", `"untaken:1"`, "--accept ids")
		m.says(source+" --dry-run", 1, "uta gets 20.00", "--accept ids")
		m.says(source+" --dry-run --exclude 'untaken:*'", 0)
	}
	m.says("account get uta", 1)
	m.follow("--no-fence")
	m.says("redis move switch", 1, `"untaken:1"`, "credited twice", "--accept ids")
	for _, id := range []string{"untaken:\xff", "untaken:" + strings.Repeat("x", 300)} {
		m.primary.Do(m.t, "SET "+id+" 1")
		m.follow("--no-fence --ids 'untaken:*'")
		m.says("redis move switch --claim-time 1ms", 1, "Ballast refuses every call with such an id")
		m.says(fromServer+" --ids 'untaken:*'", 1, "Ballast refuses every call with such an id")
		m.primary.Do(m.t, "DEL "+id)
	}
	m.says("redis move switch --claim-time 9000h --accept ids", 1, "would make the switch wait for")
	m.says("redis move switch --claim-time 1ms --accept ids", 0, "go:")
}
