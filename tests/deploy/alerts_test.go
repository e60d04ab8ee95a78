package deploy

import (
	"context"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/netns"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
)

var halfLoadTime = flag.Duration("half-load", time.Minute, "for how long TestAHealthyClusterPagesNobody runs its load")

// monitored is a cluster of three voters, with a client and a Prometheus.
type monitored struct {
	t          *testing.T
	cluster    *testcluster.Cluster
	client     *client.Client
	leader     *testcluster.Member
	follower   *testcluster.Member
	prometheus string
}

func startCluster(t *testing.T) *monitored {
	t.Helper()
	m := &monitored{t: t, cluster: testcluster.Start(t, testcluster.Options{TLS: true, Config: map[string]string{"log_level": "info"}})}
	m.client = connect(t, m.cluster)
	must(t, workload.Prepare(t.Context(), m.client, 1000))
	var err error
	m.leader, err = m.cluster.WaitLeader(t.Context())
	must(t, err)
	m.follower = m.cluster.Member(m.leader.Number%3 + 1)
	return m
}

func (m *monitored) until(what string, holds func(context.Context) error) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), 4*time.Minute)
	defer cancel()
	must(m.t, testcluster.Until(ctx, what, holds))
}

// monitor starts Prometheus, and waits until it sees all members, no page and no unwell member.
func (m *monitored) monitor(rules string) {
	m.t.Helper()
	m.prometheus = startPrometheus(m.t, m.cluster, rules)
	m.until("Prometheus sees a healthy cluster", func(ctx context.Context) error {
		return hasData(ctx, m.prometheus, `sum(up offset 3s) == 3 unless on () ALERTS{severity="page"}
			unless on () ALERTS{alertname="BallastMemberUnwell"}`, "")
	})
}

// alerts returns the severity and name of each alert in a query's result.
func (m *monitored) alerts(ctx context.Context, expr string) ([]string, error) {
	result, err := query(ctx, m.prometheus, expr)
	var found []string
	for _, s := range result {
		found = append(found, strings.TrimSpace(s.Metric["severity"]+" "+s.Metric["alertname"]+" "+s.Metric["name"]))
	}
	slices.Sort(found)
	return slices.Compact(found), err
}

// repeat calls a function again and again, with a pause, until the test ends.
func (m *monitored) repeat(pause time.Duration, do func(context.Context)) {
	var running sync.WaitGroup
	m.t.Cleanup(running.Wait)
	running.Go(func() {
		for wait.For(m.t.Context(), pause) == nil {
			ctx, cancel := context.WithTimeout(m.t.Context(), 5*time.Second)
			do(ctx)
			cancel()
		}
	})
}

func (m *monitored) run(program string, args ...string) string {
	m.t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s %v: %v\n%s", program, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// dropTraffic drops all packets to an address, in the test's own network.
func (m *monitored) dropTraffic(address string) {
	host, port, _ := net.SplitHostPort(address)
	m.run("nft", "add table inet t; add chain inet t i { type filter hook input priority 0; }; "+
		fmt.Sprintf("add rule inet t i ip daddr %s tcp dport %s drop", host, port))
}

// stutter stalls the members' logs for 1.5 s in every 5 s.
func (m *monitored) stutter(members ...*testcluster.Member) {
	m.repeat(3500*time.Millisecond, func(ctx context.Context) {
		set := func(f faults.Faults) {
			for _, member := range members {
				if err := member.SetFaults(f); err != nil {
					m.t.Error(err)
				}
			}
		}
		set(faults.Faults{LogStall: time.Minute})
		_ = wait.For(ctx, 1500*time.Millisecond) // the test may end meanwhile
		set(faults.Faults{})
	})
}

// restartLeader runs a step while the leader is stopped, and then makes that member lead again.
func (m *monitored) restartLeader(step func()) {
	must(m.t, m.leader.Stop(m.t.Context()))
	step()
	must(m.t, m.leader.Start())
	m.regainLead()
}

func (m *monitored) regainLead() {
	m.until("the first leader leads again", func(ctx context.Context) error {
		if leader, err := m.cluster.WaitLeader(ctx); err != nil || leader == m.leader {
			return err
		}
		_, err := m.client.Operator().ForceLeadership(ctx, m.leader.Name)
		return err
	})
}

// limitFiles gives the leader 1,024 open files.
func (m *monitored) limitFiles() {
	m.restartLeader(func() {
		m.leader.SetProgram(testbuild.Script(m.t, fmt.Sprintf(`ulimit -n 1024 && exec %q "$@"`, m.cluster.Binary())))
	})
}

// crowd keeps opening idle connections to the leader's client port.
func (m *monitored) crowd() {
	var idle []net.Conn
	m.t.Cleanup(func() {
		for _, conn := range idle {
			conn.Close()
		}
	})
	m.repeat(10*time.Millisecond, func(ctx context.Context) {
		if conn, err := new(net.Dialer).DialContext(ctx, "tcp", m.leader.ClientAddress); err == nil {
			idle = append(idle, conn)
		}
		if len(idle) > 1100 {
			idle[0].Close()
			idle = idle[1:]
		}
	})
}

// blockIO is where a host with control groups of version 1 lets root throttle a disk.
const blockIO = "/sys/fs/cgroup/blkio"

// ownDisk gives the leader a disk of its own, with more history than it keeps in memory.
func (m *monitored) ownDisk() {
	m.restartLeader(func() {
		m.run("sh", "-ec", `cd "$0"; truncate -s 4G image; mkfs.ext4 -q image; mv data old; mkdir data
			mount -o loop image data; cp -a old/. data`, m.leader.Dir)
		m.t.Cleanup(func() { m.run("umount", "--lazy", m.leader.DataDir()) })
	})
	bulk := workload.Config{Name: "history", Accounts: 1000, Mix: workload.Mix{Credit: 1}, Callers: 1, Operations: 500, Duration: time.Second}
	for entries := int64(0); entries < 100_000; {
		result, err := workload.Run(m.t.Context(), bulk, workload.NewClientTarget(m.client))
		must(m.t, err)
		entries += result.Operations
	}
	_, err := m.client.Operator().TakeSnapshot(m.t.Context())
	must(m.t, err)
	m.regainLead()
}

// throttleReads nearly stops reads from the leader's disk, and asks for old entries.
func (m *monitored) throttleReads() {
	group := fmt.Sprintf("%s/ballast-test-%d", blockIO, os.Getpid())
	must(m.t, os.Mkdir(group, 0o755))
	const throttle = `echo "$(findmnt -nro MAJ:MIN "$0") $2" >"$1/blkio.throttle.read_bps_device"`
	m.t.Cleanup(func() {
		m.run("sh", "-ec", throttle, m.leader.DataDir(), group, "0")
		// A member whose log hangs exits with 1, but its process ends only when its reads return.
		killErr := m.leader.Kill()
		code, err := m.leader.Wait(context.Background())
		must(m.t, err)
		if code != 1 {
			must(m.t, killErr)
		}
		must(m.t, os.Remove(group))
	})
	m.run("sh", "-ec", throttle+`; echo $3 >"$1/cgroup.procs"
		for f in "$0"/journal/*.journal; do sync "$f"; dd if="$f" of=/dev/null bs=4M count=1 iflag=nocache status=none; done`,
		m.leader.DataDir(), group, "16", fmt.Sprint(m.leader.PID()))
	m.repeat(time.Second, func(ctx context.Context) {
		_, _ = m.client.Entry(ctx, 2000) // it hangs until another member leads
	})
}

// hurried returns the rules with a tenth of each "for". The windows of rates stay as they are.
func hurried(t *testing.T, rules string) string {
	return regexp.MustCompile(`for: \w+\n`).ReplaceAllStringFunc(rules, func(line string) string {
		d, err := time.ParseDuration(strings.Fields(line)[1])
		must(t, err)
		return fmt.Sprintf("for: %ds\n", int(d.Seconds()/10))
	})
}

func TestTheAlertsThatFireForEachFault(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const (
		noSpare    = "page BallastNoSpareVoter"
		callsFail  = "page BallastCallsFail"
		callsWait  = "page BallastCallsWait"
		memberLost = "ticket BallastMemberLost"
		unwell     = "ticket BallastMemberUnwell"
	)
	for _, c := range []struct {
		name           string
		prepare, fault func(*monitored)
		// want must fire. Of the other pages, only those in may.
		want, may []string
	}{
		{name: "a follower is cut off", want: []string{noSpare, memberLost}, fault: func(m *monitored) {
			m.dropTraffic(m.follower.MemberAddress)
		}},
		{name: "the leader dies", want: []string{noSpare, memberLost}, fault: func(m *monitored) { must(m.t, m.leader.Kill()) }},
		{
			name: "the leader's port is closed while a follower is down", want: []string{noSpare, memberLost}, may: []string{callsFail, callsWait},
			fault: func(m *monitored) {
				must(m.t, m.follower.Stop(m.t.Context()))
				m.dropTraffic(m.leader.ClientAddress)
			},
		},
		{
			name: "the leader stutters", want: []string{unwell}, may: []string{callsWait, noSpare},
			fault: func(m *monitored) { m.stutter(m.leader) },
		},
		{name: "all members stutter", want: []string{callsWait}, fault: func(m *monitored) { m.stutter(m.cluster.Members...) }},
		{
			name: "the leader cannot read history", want: []string{unwell}, may: []string{callsFail, callsWait, noSpare},
			prepare: (*monitored).ownDisk, fault: (*monitored).throttleReads,
		},
		{
			name: "idle connections fill a port", want: []string{"ticket BallastResourceLow connections-full"},
			prepare: (*monitored).limitFiles, fault: (*monitored).crowd,
		},
		{
			name: "both followers die", want: []string{"page BallastQuorumLost", callsFail}, may: []string{callsWait, "page BallastHistoryAtRisk"},
			fault: func(m *monitored) {
				must(m.t, m.follower.Kill())
				must(m.t, m.cluster.Member(m.follower.Number%3+1).Kill())
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			for _, program := range []string{"prometheus", "nft"} {
				if _, err := exec.LookPath(program); err != nil {
					t.Skipf("%s is not installed (packages prometheus and nftables)", program)
				}
			}
			if _, err := os.Stat(blockIO); strings.Contains(c.name, "cannot read") && (err != nil || os.Geteuid() != 0) {
				t.Skip("it needs root, and control groups of version 1")
			}
			if !netns.EnterWithMounts(t) {
				return
			}
			m := startCluster(t)
			if c.prepare != nil {
				c.prepare(m)
			}
			m.monitor(hurried(t, read(t, "alerts/ballast.yaml")))
			for account := range 4 {
				m.repeat(70*time.Millisecond, func(ctx context.Context) {
					_, _ = m.client.Credit(ctx, workload.AccountID(account), 1) // the alerts report its fate
				})
			}
			began := time.Now()
			c.fault(m)
			var fired []string
			m.until(fmt.Sprint(c.want, " fire"), func(ctx context.Context) (err error) {
				fired, err = m.alerts(ctx, fmt.Sprintf(`max_over_time(ALERTS{alertstate="firing"}[%dms])`, time.Since(began).Milliseconds()+1))
				if slices.ContainsFunc(c.want, func(alert string) bool { return !slices.Contains(fired, alert) }) {
					return fmt.Errorf("only %q have fired: %v", fired, err)
				}
				return nil
			})
			t.Logf("%s: %s", c.name, strings.Join(fired, ", "))
			for _, alert := range fired {
				if strings.HasPrefix(alert, "page") && !slices.Contains(slices.Concat(c.want, c.may), alert) {
					t.Errorf("%s has fired too", alert)
				}
			}
		})
	}
}

// The rules are unchanged, and a page must not even be pending. The test needs the whole machine.
func TestAHealthyClusterPagesNobody(t *testing.T) {
	slow.Test(t)
	m := startCluster(t)
	load := workload.Config{
		Name: "half", Accounts: 1000, Mix: workload.Mix{Credit: 4, Debit: 4, Read: 2}, Callers: 64, Operations: 1,
		Warmup: time.Second, Duration: 5 * time.Second,
	}
	full, err := workload.Run(t.Context(), load, workload.NewClientTarget(m.client))
	must(t, err)
	m.monitor(read(t, "alerts/ballast.yaml"))

	began := time.Now()
	load.Rate, load.Duration = full.Throughput()/2, *halfLoadTime
	half, err := workload.Run(t.Context(), load, workload.NewClientTarget(m.client))
	must(t, err)
	window := fmt.Sprintf("[%ds]", int(time.Since(began).Seconds()))
	alerts, err := m.alerts(t.Context(), "max_over_time(ALERTS"+window+")")
	must(t, err)
	t.Logf("%.0f of %.0f calls a second for %s: %d failed, the longest took %s; alerts that fired or were pending: %q",
		half.Throughput(), full.Throughput(), *halfLoadTime, half.Failed, half.Longest, alerts)
	if slices.ContainsFunc(alerts, func(alert string) bool { return strings.HasPrefix(alert, "page") }) {
		t.Error("a page has fired or was pending")
	}
	if half.Throughput() < load.Rate/2 {
		t.Error("the load was far below its rate")
	}
	must(t, hasData(t.Context(), m.prometheus, "sum(min_over_time(up"+window+")) == 3", ""))
}
