package importtest

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/internal/testing/redistest"
)

var (
	sharedSection = regexp.MustCompile(`(?s)## A Redis with other data\n(.*?)\n## `)
	recipeBlock   = regexp.MustCompile("(?s)```sh\n(.*?)```")
)

// The test types the guide's recipe while two users write balances, sessions and counters. Redis
// fails over once while Ballast serves, and once while Redis serves.
func TestMoveOfASharedRedis(t *testing.T) {
	t.Parallel()
	c := startDevWith(t, []string{"BALLAST_REDIS_KEYS=balance:{account}"}, oneNode)
	m := newMove(t, c, 2)
	m.env = append(m.env, "MOVER_PASSWORD=example")
	m.says("ledger create usd --asset USD --scale 2", 0)
	servers := append([]*redistest.Server{m.primary}, m.replicas...)
	for _, server := range servers {
		server.Do(t, "ACL SETUSER shop on nopass ~* +@all")
	}
	ours := strings.NewReplacer("old:6379", servers[0].Address, "replica-1:6379", servers[1].Address, "replica-2:6379", servers[2].Address)
	s := startSharedTraffic(m)
	run, switchOver, goBack, finish := m.beginSharedRecipe(ours)
	m.says("redis move switch --dry-run", 0, "#a-redis-with-other-data")
	run(switchOver)
	s.checkBalances(s.door)
	s.failOver(servers[1], servers[2])
	s.checkBalances(s.door)
	run(goBack)
	s.checkBalances(m.primary.Address)
	s.failOver(servers[2], servers[0])
	s.checkBalances(m.primary.Address)
	run(switchOver)
	s.checkBalances(s.door)
	run(finish)
	m.moverFinishes()
	s.checkBalances(s.door)

	s.stop()
	m.primary.Restart(t)
	m.primary.Do(t, "REPLICAOF NO ONE", "SET session:1 x")
	m.answers("DECRBY balance:0 1", "NOPERM")
}

// Redis 7.0 replays the transactions and scripts in its append-only file with the rights of the
// user default. The recipe avoids that loss, and the mover notices the loss if the recipe is not
// followed.
func TestMoveOfASharedRedisThatRestarts(t *testing.T) {
	t.Parallel()
	const pay = `redis-cli -e -u $servers EVAL "if redis.call('SET', KEYS[2], 1, 'NX') then redis.call('INCRBY', KEYS[1], 5000) end" ` +
		"2 balance:ann paid:17"
	const restrictAndSave = "acl SETUSER default resetkeys '~session:*' '%R~*' && save"
	for name, test := range map[string]func(m *move, run func(string), switchOver, goBack string){
		"as in the recipe": func(m *move, run func(string), switchOver, goBack string) {
			run(strings.Replace(switchOver, "ballast redis move switch", "exit; :", 1))
			m.primary.Restart(m.t)
			m.answers("GET balance:ann", "6000")
			run(switchOver)
			m.primary.Restart(m.t)
			m.answers("DECRBY balance:ann 1", "NOPERM")
			m.agrees()
			m.says("debit ann 1.00", 0)
			run(goBack)
			m.primary.Restart(m.t)
			run(pay)
			m.answers("GET balance:ann", "5900")
		},
		"while going back": func(m *move, run func(string), switchOver, _ string) {
			run(switchOver)
			m.says("debit ann 1.00", 0)
			m.says("redis move back", 0)
			m.primary.Restart(m.t)
			if m.ask(m.primary, "GET balance:ann") != "5900" {
				m.ends("append-only file")
				run("acl SETUSER default resetkeys '~*' && save") // the advice
				m.primary.Restart(m.t)
				m.follow()
			}
			m.agrees()
			m.answers("GET balance:ann", "5900")
			m.has("ann", 5900)
		},
		"saved too early, before the switch": func(m *move, run func(string), _, _ string) {
			run(restrictAndSave)
			if m.losesPaymentInRestart() {
				m.ends("append-only file")
			}
			m.has("ann", 6000)
		},
		"saved too early, after the switch": func(m *move, run func(string), _, _ string) {
			run(restrictAndSave + " && ballast redis move switch --claim-time 1ms")
			if m.losesPaymentInRestart() {
				m.says("redis move accept "+m.code(), 0)
				m.says("redis move back", 1, "Redis has lost data since the switch", "append-only file")
				run("acl SETUSER default resetkeys '~*' && save") // the advice
				m.primary.Restart(m.t)
			}
			m.answers("GET paid:17", "1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMove(t, startDevWith(t, nil, oneNode), 0)
			m.usePrimary("--appendonly", "yes")
			m.env = append(m.env, "MOVER_PASSWORD=example")
			m.says("ledger create usd --asset USD --scale 2", 0)
			m.primary.Do(t, "ACL SETUSER shop on nopass ~* +@all", "MSET balance:ann 1000 session:1 x")
			run, switchOver, goBack, _ := m.beginSharedRecipe(strings.NewReplacer(
				" redis://replica-1:6379 redis://replica-2:6379", "", "old:6379", m.primary.Address,
				"move run", "move run --ids 'paid:*'", "move switch", "move switch --claim-time 1ms",
			))
			run(pay)
			m.agrees()
			test(m, run, switchOver, goBack)
		})
	}
}

// losesPaymentInRestart restarts Redis, and reports whether this version of Redis has the fault.
func (m *move) losesPaymentInRestart() bool {
	m.primary.Restart(m.t)
	return m.ask(m.primary, "GET balance:ann") != "6000"
}

// beginSharedRecipe starts the mover as the guide does. It returns the guide's other steps, and a
// function that types a step.
func (m *move) beginSharedRecipe(ours *strings.Replacer) (run func(lines string), switchOver, goBack, finish string) {
	blocks := recipeBlock.FindAllStringSubmatch(ours.Replace(m.reference(sharedSection)), -1)
	if len(blocks) != 5 {
		m.t.Fatalf("the recipe has %d blocks", len(blocks))
	}
	run = func(lines string) {
		m.t.Helper()
		out, exit := m.typed(blocks[0][1] + lines)
		m.t.Logf("%s\n%s", lines, out)
		if exit != 0 {
			m.t.Fatalf("exit %d", exit)
		}
	}
	createUser, runMover, _ := strings.Cut(blocks[1][1], "\n")
	run(createUser)
	m.command = "env " + strings.TrimSuffix(runMover, "&\n")
	m.follow()
	return run, blocks[2][1], blocks[3][1], blocks[4][1]
}

func moveWithoutUserOnReplica(m *move) {
	m.primary.Do(m.t, "MSET b:ulf 2000 session:1 x", "ACL SETUSER mover on >sesame ~* &* +@all")
	m.follow()
	m.says("redis move switch", 1, "--no-fence", "redis-move.md#a-redis-with-other-data")
	m.follow("--no-fence --exclude session:1 --connect redis://mover:sesame@" + m.primary.Address)
	m.until("the warning", func() bool {
		return strings.Contains(m.says("redis move switch --dry-run", 0), "Create the mover's user on every server")
	})
}

// sharedTraffic offers each charge to Redis first, and to Ballast if Redis refuses it. So if both
// sides took money, the records would show it.
type sharedTraffic struct {
	*move
	stop    func()
	pause   sync.RWMutex // also guards primary
	records [20]atomic.Int64
	// rounds counts the writes to a session and a counter, and charges the acknowledged charges.
	rounds, charges atomic.Int64
}

func startSharedTraffic(m *move) *sharedTraffic {
	s := &sharedTraffic{move: m}
	for i := range s.records {
		s.records[i].Store(1_000_000)
		m.primary.Do(m.t, fmt.Sprintf("SET balance:%d 1000000", i))
	}
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(m.t.Context())
	s.stop = func() {
		cancel()
		running.Wait()
	}
	m.t.Cleanup(s.stop)
	for _, user := range []string{"default", "shop"} {
		conns := map[string]redis.Conn{m.door: m.dial(m.door)}
		for _, server := range append([]*redistest.Server{m.primary}, m.replicas...) {
			conns[server.Address] = m.dial(server.Address)
			_, err := conns[server.Address].Do("AUTH", user, "any")
			m.check(err)
		}
		running.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(writeEvery) {
				if err := s.round(ctx, conns); err != nil && ctx.Err() == nil {
					m.t.Errorf("user %s: %v", user, err)
					return
				}
			}
		})
	}
	return s
}

func (s *sharedTraffic) round(ctx context.Context, conns map[string]redis.Conn) error {
	s.pause.RLock()
	defer s.pause.RUnlock()
	old, n := conns[s.primary.Address], s.rounds.Add(1)
	if _, err := old.Do("SET", fmt.Sprint("session:", n), "x", "EX", 600); err != nil {
		return err
	}
	if _, err := old.Do("INCR", "rl:all"); err != nil {
		return err
	}
	account, units := n%int64(len(s.records)), 1+n%7
	_, err := old.Do("DECRBY", fmt.Sprint("balance:", account), units)
	says := func(word string) bool { return err != nil && strings.HasPrefix(err.Error(), word) }
	for again := says("NOPERM"); again; again = says("LOADING") || says("OUTCOME_UNKNOWN") {
		_, err = redis.DoContext(conns[s.door], ctx, "DECRBY", fmt.Sprintf("balance:%d?id=call-%d", account, n), units)
	}
	if says("ACCOUNT_FROZEN") {
		return nil
	}
	if err == nil {
		s.records[account].Add(-units)
		s.charges.Add(1)
	}
	return err
}

// failOver promotes a replica. The writers pause, because Redis itself would refuse or lose their
// writes.
func (s *sharedTraffic) failOver(promoted, other *redistest.Server) {
	s.pause.Lock()
	defer s.pause.Unlock()
	s.awaitMarker(promoted)
	old := s.primary
	s.until("the replica", func() bool { return s.ask(old, "FAILOVER TO "+strings.Replace(promoted.Address, ":", " ", 1)) == "OK" })
	s.until("the failover", func() bool { return strings.Contains(s.ask(old, "INFO"), "master_link_status:up") })
	s.primary = promoted
	s.replicate(other)
}

// checkBalances waits for more charges, and compares the server at an address with the records.
func (s *sharedTraffic) checkBalances(address string) {
	s.t.Helper()
	enough := s.charges.Load() + 2*int64(len(s.records))
	s.until("charges", func() bool { return s.charges.Load() >= enough || s.t.Failed() })
	s.pause.Lock()
	defer s.pause.Unlock()
	for i := range s.records {
		if address == s.door {
			s.has(fmt.Sprint(i), s.records[i].Load())
		} else {
			s.answers(fmt.Sprint("GET balance:", i), fmt.Sprint(s.records[i].Load()))
		}
	}
	s.answers("GET rl:all", fmt.Sprint(s.rounds.Load()))
	s.t.Logf("all balances are exact after %d charges and %d writes of other keys", s.charges.Load(), 2*s.rounds.Load())
}
