package redis

import (
	"flag"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

var (
	ownNetwork = flag.Bool("own-network", false, "the benchmarks run in a network namespace of their own, as in make bench-sentinel")
	program    = flag.String("ballastd", "", "the program for BenchmarkOneConnection, instead of a build for tests")
	rounds     = flag.Int("rounds", 4, "rounds of BenchmarkOneConnection")
)

// hosts is Ballast, or Redis with Sentinel. Each fault takes the index of a host.
type hosts interface {
	freeze(host int) (undo func())
	cut(host int) (undo func())
	shutDown(host int) (undo func())
	unplug(t testing.TB, host int) (undo func())
}

func enterOwnNetwork(b *testing.B) {
	if !*ownNetwork {
		b.Skip("it changes the firewall and uses fixed ports: run make bench-sentinel")
	}
	run(b, "ip", "link", "set", "lo", "up")
}

func run(t testing.TB, name string, args ...string) string {
	command := exec.CommandContext(t.Context(), name, args...)
	command.Stderr = t.Output()
	out, err := command.Output()
	must(t, err)
	return strings.TrimSpace(string(out))
}

func dropPackets(t testing.TB, matches ...string) (undo func()) {
	rules := strings.Join(matches, " drop; ") + " drop;"
	run(t, "nft", "add table ip bench { chain input { type filter hook input priority 0; "+rules+" }; }")
	return func() { run(t, "nft", "delete table ip bench") }
}

// unplug drops all packets to and from a host's address.
func (a access) unplug(t testing.TB, host int) (undo func()) {
	address, _, _ := net.SplitHostPort(a.sentinels[host])
	return dropPackets(t, "ip daddr "+address, "ip saddr "+address)
}

// BenchmarkFailover prints the longest time without an acknowledged write for the guide's four
// connections, which run at once. Ballast's clients spread, so a fault hits each member in turn.
// For Redis it hits only the master's host.
func BenchmarkFailover(b *testing.B) {
	enterOwnNetwork(b)
	const leastFault = 3 * time.Second
	for _, fault := range []struct {
		name  string
		begin func(hosts, int) (undo func())
	}{
		{"frozen", hosts.freeze},
		{"unplugged", func(h hosts, host int) func() {
			resume, plugIn := h.freeze(host), h.unplug(b, host)
			return func() {
				plugIn()
				resume()
			}
		}},
		{"cut", hosts.cut},
		{"reboot", hosts.shutDown},
	} {
		suffer := func(b *testing.B, h hosts, host int, payers []*payer) {
			defer fault.begin(h, host)()
			time.Sleep(leastFault)
			awaitPayments(b, payers)
		}
		b.Run(fault.name+"/Ballast", func(b *testing.B) {
			d := deploy(b, testcluster.Options{})
			payers := d.startPayers(true)
			forgetStart(payers)
			for host := range d.sentinels {
				suffer(b, d, host, payers)
				d.settle()
			}
			printOutages(b, payers, d.balance)
		})
		b.Run(fault.name+"/Redis", func(b *testing.B) {
			p := startPeer(b)
			var payers []*payer
			for _, library := range guideClients {
				payers = append(payers, startPayer(b, library, p.connect(b, library, true), false))
			}
			awaitPayments(b, payers)
			forgetStart(payers)
			suffer(b, p, 0, payers)
			if fault.name == "cut" { // its clients stay until the old master is demoted
				p.settle()
			}
			printOutages(b, payers, func(account string) int64 {
				n, err := strconv.ParseInt(p.ask(b, p.master(), "GET balance:"+account), 10, 64)
				must(b, err)
				return n
			})
		})
	}
}

// forgetStart drops the delays and errors from the time in which the programs were starting.
func forgetStart(payers []*payer) {
	for _, p := range payers {
		p.update(func(t *tally) {
			t.longest = 0
			t.failed, t.lastError = 0, ""
		})
	}
}

func printOutages(b *testing.B, payers []*payer, balance func(account string) int64) {
	awaitPayments(b, payers)
	for _, p := range payers {
		p.stop()
		seen := p.seen()
		fmt.Printf("%-36s %-10s %4.1f s, %d errors, balance off by %d  %.90s\n",
			b.Name(), p.account, seen.longest.Seconds(), seen.failed, balance(p.account)-seen.done, seen.lastError)
	}
}

// BenchmarkOneConnection prints the credits a second of 256 callers on the guide's connection for
// ioredis. Redis checks the id in a script, syncs every write, and waits for one replica.
func BenchmarkOneConnection(b *testing.B) {
	enterOwnNetwork(b)
	d, p := deploy(b, testcluster.Options{Program: *program}), startPeer(b)
	servers := map[string]access{"ballast": d.access, "wait-each": p.access, "wait-shared": p.access}
	modes, rates := []string{"ballast", "wait-each", "wait-shared"}, map[string][]int{}
	for range *rounds {
		for _, mode := range modes {
			path := saveForNode(b, servers[mode].code(b, "ioredis", true)+readText(b, "node/rate.js"))
			rate, err := strconv.Atoi(run(b, "node", path, mode, "2"))
			must(b, err)
			rates[mode] = append(rates[mode], rate)
		}
		slices.Reverse(modes)
	}
	for _, mode := range modes {
		r, last := slices.Sorted(slices.Values(rates[mode])), *rounds-1
		fmt.Printf("%-12s %d (%d to %d) credits a second\n", mode, (r[last/2]+r[(last+1)/2])/2, r[0], r[last])
	}
}
