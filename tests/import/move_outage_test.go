package importtest

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/internal/testing/relay"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

// A shop with Redis, a replica and a Sentinel is under steady load. It runs a shadow, switches to a
// fresh cluster, loses that cluster, goes back without it, and settles. At the end, every debit and
// payment is in Redis once.
func TestLeaveBallast(t *testing.T) {
	t.Parallel()
	t.Run("killed", func(t *testing.T) {
		o := startOutage(t)
		o.switchOver()
		o.killMover() // so that Redis lacks more than a moment
		o.awaitLoad()
		restart := o.killCluster()
		o.leave()
		restart()
		o.startMover()
		o.checkSettled()
	})
	t.Run("cut off", func(t *testing.T) {
		slow.Test(t)
		o := startOutage(t, oneNode)
		cut := o.routeMoverThroughRelay()
		o.switchOver()
		cut.Store(true) // the shop still reaches Ballast
		o.awaitLoad()
		o.leave()
		o.until("the status to say that the mover waits", func() bool {
			out, code := o.typed("ballast redis move status")
			if !strings.Contains(out, "Redis serves") {
				t.Fatal(out)
			}
			return code == 3
		})
		cut.Store(false)
		o.checkSettled()
	})
	t.Run("failover", func(t *testing.T) {
		slow.Test(t)
		o := startOutage(t)
		o.switchOver()
		o.cutOffReplica()
		o.awaitLoad()
		restart := o.killCluster()
		o.failOver()
		o.leave()
		restart()
		o.checkSettled()
	})
	t.Run("Redis fails", func(t *testing.T) {
		slow.Test(t)
		moveWithFailingRedis(t)
	})
}

const (
	outageAccounts = 20
	outageCallers  = 4
	outageOpening  = 1_000_000
)

// outage is a shop whose callers follow the highest turn, and repeat each call until it is
// answered.
type outage struct {
	*shop
	sentinel *redistest.Server
	first    string // the address of the first primary
	stop     func()
	// The callers queue their changes while shadowing, and ask for the turn once following.
	shadowLines          string
	shadowing, following atomic.Bool
	failed               atomic.Int64 // tries

	mu sync.Mutex
	// answered has every call once. unheard are those whose answer from Ballast counts as lost.
	answered, unheard []delivery
	byBallast         int
}

func startOutage(t *testing.T, flags ...string) *outage {
	o := &outage{shop: newShopWith(t, 1, flags...), sentinel: redistest.Start(t, "--sentinel")}
	o.first = o.primary.Address
	o.sentinel.Do(t, "SENTINEL MONITOR shop "+strings.Replace(o.first, ":", " ", 1)+" 1")
	o.command += " --ids 'paid:*,charged'"
	for i := range outageAccounts {
		o.primary.Do(t, fmt.Sprint("SET credit:c", i, " ", outageOpening))
	}
	o.primary.Do(t, "MSET credit:rule 10 credit:silent 10")
	o.shadowLines = shadowtest.Lua(t)
	o.shadowing.Store(true)
	var running sync.WaitGroup
	var ending atomic.Bool
	o.stop = func() {
		ending.Store(true)
		running.Wait()
	}
	t.Cleanup(o.stop)
	for caller := range outageCallers {
		running.Go(func() { o.call(t.Context(), caller, &ending) })
	}
	o.runShadow()
	return o
}

// runShadow starts a shadow under load, and kills it with its cluster. Meanwhile a script follows a
// wrong rule, and a write is not mirrored.
func (o *outage) runShadow() {
	o.awaitLoad()
	shadow := shadowtest.Start(o.t, o.cluster.bin, "--redis", "redis://"+o.first, "--match", "credit:*")
	o.awaitLoad()
	shadow.Kill()
	const overdraws = `shadow('debit', KEYS[1], 25, 'planted', 10, redis.call('DECRBY', KEYS[1], 25))`
	_, err := o.dial(o.first).Do("EVAL", o.shadowLines+overdraws, 1, "credit:rule")
	o.check(err)
	o.primary.Do(o.t, "INCRBY credit:silent 5")
	o.awaitLoad()
	shadow.Restart()
	report, _ := shadow.Report()
	findings := slices.Sorted(slices.Values(shadowtest.Findings(report)))
	if failed := o.failed.Load(); failed > 0 || !slices.Equal(findings, []string{"decided otherwise: rule", "not mirrored: silent"}) {
		o.t.Fatalf("%d real calls have failed, and the shadow has found %q", failed, findings)
	}
	o.t.Logf("the shadow has compared %d changes, and found %q; no real call has failed", report.Compared, findings)
	shadow.Stop()
	o.shadowing.Store(false)
	o.awaitLoad()
	o.primary.Do(o.t, "UNLINK ballast-shadow", "SET credit:rule 0")
}

// withShadow sends a call to Redis with a script that also queues the change.
func (o *outage) withShadow(d delivery, conn redis.Conn) error {
	script, op, keys, args := payScript, "credit", []any{"credit:" + d.account, "paid:" + d.id}, []any{d.units, d.id}
	if d.units < 0 {
		script, op, keys, args = chargeScript, "debit", keys[:1], []any{-d.units, d.id}
	}
	script = o.shadowLines + "local before = redis.call('GET', KEYS[1])\nlocal after = (function() " + script + " end)()\n" +
		"shadow('" + op + "', KEYS[1], ARGV[1], ARGV[2], before, after)\nreturn after"
	_, err := conn.Do("EVAL", slices.Concat([]any{script, len(keys)}, keys, args)...)
	return err
}

func (o *outage) switchOver() {
	o.follow()
	o.following.Store(true)
	o.awaitLoad()
	o.t.Log(o.says("redis move switch --claim-time 0", 0, "go:"))
	o.awaitLoad()
	o.t.Log(o.says("redis move status --wait", 0, "Redis is current up to entry"))
}

// call makes payments and debits, and ends only when all are answered.
func (o *outage) call(ctx context.Context, caller int, ending *atomic.Bool) {
	c := &shopCaller{outage: o, conns: map[string]redis.Conn{}}
	defer c.close()
	for n := caller; !ending.Load() && ctx.Err() == nil; n += outageCallers {
		d := delivery{fmt.Sprint("c", n%outageAccounts), fmt.Sprint("n", n), int64(n%97+1) * int64(1-2*(n/outageCallers%2))}
		side, err := c.send(ctx, d)
		for ; err != nil && ctx.Err() == nil; side, err = c.send(ctx, d) {
			o.failed.Add(1)
			time.Sleep(writeEvery)
		}
		o.mu.Lock()
		o.answered = append(o.answered, d)
		if side == "ballast" {
			if o.byBallast++; o.byBallast%5 == 0 {
				o.unheard = append(o.unheard, d)
			}
		}
		o.mu.Unlock()
		time.Sleep(writeEvery)
	}
}

// shopCaller finds Redis's primary through the Sentinel.
type shopCaller struct {
	*outage
	conns map[string]redis.Conn
	turn  int64 // the highest that it has heard
}

// hear asks one side for the turn. A side that does not answer says nothing.
func (c *shopCaller) hear(ctx context.Context, address, command string, args ...any) {
	conn, err := c.at(ctx, address)
	if err != nil {
		return
	}
	if turn, err := redis.Int64(conn.Do(command, args...)); err == nil {
		c.turn = max(c.turn, turn)
	}
}

func (c *shopCaller) close() {
	for _, conn := range c.conns {
		_ = conn.Close()
	}
}

func (c *shopCaller) at(ctx context.Context, address string) (redis.Conn, error) {
	if conn := c.conns[address]; conn != nil && conn.Err() == nil {
		return conn, nil
	}
	conn, err := redis.DialContext(ctx, "tcp", address, redis.DialReadTimeout(10*time.Second))
	if err == nil {
		c.conns[address] = conn
	}
	return conn, err
}

// send makes one try, and returns the side that has answered.
func (c *shopCaller) send(ctx context.Context, d delivery) (side string, _ error) {
	conn, err := c.at(ctx, c.sentinel.Address)
	if err != nil {
		return "", err
	}
	primary, err := redis.Strings(conn.Do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop"))
	if err == nil {
		conn, err = c.at(ctx, net.JoinHostPort(primary[0], primary[1]))
	}
	if err == nil && c.shadowing.Load() {
		return "redis", c.withShadow(d, conn)
	}
	if err == nil && c.following.Load() {
		c.hear(ctx, net.JoinHostPort(primary[0], primary[1]), "HGET", "ballast-move:usd:state", "turn")
		c.hear(ctx, c.door, "BALLAST.TURN", "usd")
	}
	if err == nil && c.turn%2 == 1 {
		side = "ballast"
		conn, err = c.at(ctx, c.door)
	}
	if err != nil {
		return "", err
	}
	_, err = d.to(conn)
	return side, err
}

func (o *outage) count() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.answered)
}

func (o *outage) awaitLoad() {
	o.t.Helper()
	enough := o.count() + 100
	o.until("calls", func() bool { return o.count() >= enough })
}

// routeMoverThroughRelay returns a switch that stalls all traffic between Ballast and the
// operator's host.
func (o *outage) routeMoverThroughRelay() *atomic.Bool {
	cut := new(atomic.Bool)
	stall := func(_ []byte, pass func()) bool {
		for cut.Load() && o.t.Context().Err() == nil {
			time.Sleep(writeEvery)
		}
		pass()
		return true
	}
	serve := func(client, server net.Conn) { relay.Copy(client, server, stall, stall) }
	o.env = append(o.env, "BALLAST_ENDPOINTS="+relay.Start(o.t, relay.To("tcp", o.cluster.endpoints), serve).String())
	return cut
}

// killCluster kills all members. It pauses ballast dev, which would start them again.
func (o *outage) killCluster() (restart func()) {
	members := o.cluster.waitForLeader().Members
	parent, err := exec.CommandContext(o.t.Context(), "ps", "-o", "ppid=", "-p", fmt.Sprint(members[0].PID)).Output()
	o.check(err)
	dev, err := strconv.Atoi(strings.TrimSpace(string(parent)))
	o.check(err)
	o.check(syscall.Kill(dev, syscall.SIGSTOP))
	resume := sync.OnceFunc(func() { o.check(syscall.Kill(dev, syscall.SIGCONT)) })
	o.t.Cleanup(resume)
	for _, member := range members {
		o.check(syscall.Kill(member.PID, syscall.SIGKILL))
	}
	return func() {
		resume()
		o.cluster.waitForLeader()
	}
}

// failOver kills Redis's primary, and has the Sentinel promote the replica.
func (o *outage) failOver() {
	o.until("the Sentinel", func() bool { return strings.Contains(o.ask(o.sentinel, "INFO"), "slaves=1") })
	o.primary.Kill()
	o.primary = o.replicas[0]
	o.until("a failover", func() bool { return o.ask(o.sentinel, "SENTINEL FAILOVER shop") == "OK" })
	o.until("the new primary", func() bool { return strings.Contains(o.ask(o.primary, "INFO"), "role:master") })
}

var leaveFigures = regexp.MustCompile(`entry \d+, of \S+`)

// leave types the guide's command. Then half of the callers who have not heard Ballast's answer
// send their calls to Redis.
func (o *outage) leave() {
	shown := strings.Split(o.guide(regexp.MustCompile("(?s)   ```console\n   \\$ (.*?)\n   ```")), "\n   ")
	got, exit := o.typed(strings.Replace(shown[0], "old:6379", o.first, 1))
	o.t.Log(got)
	if want := strings.Join(shown[1:], "\n"); exit != 0 ||
		!strings.HasPrefix(leaveFigures.ReplaceAllString(got, ""), leaveFigures.ReplaceAllString(want, "")) {
		o.t.Fatalf("exit %d, and the guide shows\n%s", exit, want)
	}
	o.awaitLoad()
	conn := o.dial(o.primary.Address)
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := 0; i < len(o.unheard); i += 2 {
		_, err := o.unheard[i].to(conn)
		o.check(err)
	}
}

var settledLine = regexp.MustCompile(`Settled up to entry \d+: [1-9]\d* booked in Redis, [1-9]\d* that Redis had already, \d+ listed`)

// checkSettled waits for the mover, sends every call again, and compares both sides with the count.
// Redis has refused none of the shop's calls, so the operator books the debits that are listed.
func (o *outage) checkSettled() {
	if out := o.says("redis move status --wait", 5, "listed entr", " changed"); strings.Contains(out, " funds") {
		o.t.Errorf("every balance covers its debits:\n%s", out)
	}
	o.says("redis move back --book all", 0, "the mover has settled")
	o.says("redis move status --wait", 0, "Redis serves.", " 0 differences")
	o.awaitLoad()
	o.stop()
	if !settledLine.MatchString(o.log()) {
		o.t.Error("the mover has not both booked and skipped entries, so the test shows nothing")
	}
	balances, conn := map[string]int64{}, o.dial(o.primary.Address)
	for _, d := range o.answered {
		balances[d.account] += d.units
		o.delivers(d, conn, repeated)
	}
	o.agrees()
	for account, units := range balances {
		o.answers("GET credit:"+account, fmt.Sprint(outageOpening+units))
		o.has(account, outageOpening+units)
	}
	o.t.Logf("%d debits and payments, %d answered by Ballast, are in Redis once. %s",
		len(o.answered), o.byBallast, settledLine.FindString(o.log()))
}
