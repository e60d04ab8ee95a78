package archive_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"uuid"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/datadir"
)

// advice runs ballast cluster recover on a member, and returns the commands that it prints.
func (b *bank) advice(m *testcluster.Member, flags []string, says ...string) (commands []string) {
	b.t.Helper()
	out := b.run(1, append([]string{"ballast", "cluster", "recover", "--config", configOf(m)}, flags...), says...)
	for _, found := range regexp.MustCompile(`(?m)^  (ballastd? .*)$`).FindAllStringSubmatch(out, -1) {
		commands = append(commands, found[1])
	}
	return commands
}

// paste runs a printed command as an operator would.
func (b *bank) paste(command string) {
	b.t.Helper()
	cmd := exec.CommandContext(b.ctx, "sh", "-c", command)
	cmd.Env = append([]string{"PATH=" + b.programs()}, b.env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		b.t.Fatalf("%s: %v\n%s", command, err, out)
	}
}

// awaitState waits until a member's status says a text.
func (b *bank) awaitState(m *testcluster.Member, text string) {
	b.t.Helper()
	b.until(m.Name+" says "+text, func(ctx context.Context) error {
		s, err := m.Status(ctx)
		if err == nil && !strings.Contains(s.GetState(), text) {
			err = errors.New(s.GetState())
		}
		return err
	})
}

// awaitPage waits until a page of a member without TLS has a text.
func (b *bank) awaitPage(m *testcluster.Member, path, text string) {
	b.t.Helper()
	b.until(path+" has "+text, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.OperatorAddress+path, nil)
		must(b.t, err)
		request.Close = true
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err == nil && !strings.Contains(string(body), text) {
			err = fmt.Errorf("it has %.300s", body)
		}
		return err
	})
}

// awaitEntries waits until a member leads with exactly so many entries.
func (b *bank) awaitEntries(m *testcluster.Member, want uint64) {
	b.t.Helper()
	b.until(fmt.Sprint(m.Name, " leads with entry ", want), func(ctx context.Context) error {
		s, err := m.Status(ctx)
		if err == nil && (s.GetLeader() != m.Name || s.GetJournalLength() != want) {
			err = fmt.Errorf("it has %d, and %s", s.GetJournalLength(), s.GetState())
		}
		return err
	})
}

// awaitFailingStatus waits until ballast status fails and says some texts. It returns all it said.
func (b *bank) awaitFailingStatus(says ...string) (said string) {
	b.t.Helper()
	b.until(fmt.Sprintf("ballast status fails with %q", says), func(ctx context.Context) error {
		out, err := b.command(ctx, "ballast", "status").CombinedOutput()
		said = strings.Join(strings.Fields(string(out)), " ")
		if err == nil || slices.ContainsFunc(says, func(text string) bool { return !strings.Contains(said, text) }) {
			return errors.Join(err, errors.New(said))
		}
		return nil
	})
	return said
}

// creditEach makes so many log entries, and returns the last sequence number.
func (b *bank) creditEach(count int) (last uint64) {
	b.t.Helper()
	for range count {
		last = b.credit(1)
	}
	return last
}

func (b *bank) kill(members ...*testcluster.Member) {
	b.t.Helper()
	for _, m := range members {
		must(b.t, m.Kill())
	}
}

func (b *bank) start(members ...*testcluster.Member) {
	b.t.Helper()
	for _, m := range members {
		must(b.t, m.Start())
	}
}

func dial(t *testing.T, address string) *grpc.ClientConn {
	t.Helper()
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	t.Cleanup(func() { must(t, conn.Close()) })
	return conn
}

// TestTheSurvivorIsRecoveredWhileItRuns: as in a pod, whose only process must not end.
func TestTheSurvivorIsRecoveredWhileItRuns(t *testing.T) {
	t.Parallel()
	b := openBank(t, testcluster.Options{TLS: true, Peers: true})
	last := b.credit(10)
	must(t, b.cluster.WaitEqual(b.ctx))
	survivor, lost := b.cluster.Member(1), b.cluster.Members[1:]
	if commands := b.advice(survivor, nil, "there is nothing to recover"); len(commands) > 0 {
		t.Fatalf("a healthy cluster is offered %q", commands)
	}
	b.kill(lost...)
	for _, m := range lost {
		must(t, m.LoseVolume())
	}
	b.start(lost...)
	b.awaitState(survivor, "has no leader")
	pid := survivor.PID()
	b.paste(b.advice(survivor, nil, "node-1 has the newest data", "not seen node-2", "give it with --archive")[0])
	b.awaitThreeVoters()
	if got := b.credit(1); got != last+1 || survivor.PID() != pid || !survivor.Running() {
		t.Errorf("the next entry is %d, want %d, in the same process", got, last+1)
	}
}

// TestASurvivorThatIsOlderThanTheArchive: it was down for maintenance when the others were lost.
func TestASurvivorThatIsOlderThanTheArchive(t *testing.T) {
	t.Parallel()
	b, target := openBank(t, testcluster.Options{Peers: true}), t.TempDir()
	must(t, b.cluster.WaitEqual(b.ctx))
	behind, newer, lost := b.cluster.Member(1), b.cluster.Member(2), b.cluster.Member(3)
	b.run(0, []string{"ballast", "archive", "run", target, "--once"})
	b.kill(behind)
	last := b.credit(10)
	b.run(0, []string{"ballast", "archive", "run", target, "--once"})
	must(t, b.cluster.WaitEqual(b.ctx))
	b.kill(newer, lost)

	look := []string{"--archive", target}
	b.advice(newer, look, "node-2 has the newest data")
	b.advice(behind, append(look, "--compare", newer.DataDir()), "node-2 has the newest data", "recover that member instead")
	b.advice(behind, []string{"--archive", t.TempDir()}, "not seen, and it may be newer")
	gapped := t.TempDir()
	must(t, os.CopyFS(gapped, os.DirFS(target)))
	logs, err := filepath.Glob(gapped + "/*/log/*")
	must(t, err)
	must(t, os.Remove(logs[0]))
	b.advice(behind, []string{"--archive", gapped}, "it has a gap")
	b.start(behind)
	b.awaitState(behind, "has no leader")
	commands := b.advice(behind, look, "The archive has the newest data", "That includes what the archive has")
	b.paste(commands[0])
	b.awaitPage(behind, "/readyz", "blank")
	b.paste(commands[1])
	b.awaitEntries(behind, last)
	if kept, err := filepath.Glob(behind.DataDir() + ".old-*/identity"); len(kept) != 1 {
		t.Errorf("the survivor's data is kept in %q, %v", kept, err)
	}
}

// TestAnOldMajorityStopsBesideARestoredMember, until the operator gives the restore up.
func TestAnOldMajorityStopsBesideARestoredMember(t *testing.T) {
	t.Parallel()
	b, target := openBank(t, testcluster.Options{Peers: true}), t.TempDir()
	b.run(0, []string{"ballast", "archive", "run", target, "--once"})
	restored, old := b.cluster.Member(1), b.cluster.Members[1:]
	b.kill(restored)
	last := b.credit(10)
	b.kill(old...)
	must(t, restored.LoseVolume())
	b.run(0, []string{"ballastd", "restore", target, "--config", configOf(restored)})
	b.start(old...)
	_, err := b.cluster.WaitLeader(b.ctx)
	must(t, err)
	b.start(restored)
	stopped := func() {
		t.Helper()
		for _, m := range old {
			b.awaitPage(m, "/readyz", "has stopped writing")
			b.awaitPage(m, "/metrics", "\nballast_superseded 1\n")
			_, err := ballastv1.NewMoneyServiceClient(dial(t, m.ClientAddress)).Submit(b.ctx, &ballastv1.SubmitRequest{Operations: credits(1)})
			if err == nil || !strings.Contains(err.Error(), "has stopped writing") {
				t.Fatalf("%s answers a credit with %v", m.Name, err)
			}
		}
	}
	stopped()
	b.awaitState(restored, "leads alone")
	b.awaitFailingStatus("node-1 leads", "Two histories")
	if _, err := b.client.Credit(b.ctx, account(0), 1, client.ID("restored")); err != nil {
		t.Errorf("a caller with all addresses does not find the restored member: %v", err)
	}
	if commands := b.advice(old[0], nil, "continues on node-1"); len(commands) != 1 || !strings.Contains(commands[0], "set aside") {
		t.Fatalf("beside the restored member, it offers %q", commands)
	}

	b.kill(b.cluster.Members...)
	b.start(old...)
	stopped()
	for _, m := range old {
		b.paste(b.advice(m, nil, "Choose one history")[1])
	}
	b.reconnect()
	if got := b.credit(1); got != last+1 {
		t.Errorf("the old history goes on with entry %d, want %d", got, last+1)
	}
}

// TestATrialRestoreStopsNoCluster, although it has the cluster's id, and asks its members.
func TestATrialRestoreStopsNoCluster(t *testing.T) {
	t.Parallel()
	b, target := openBank(t, testcluster.Options{Peers: true}), t.TempDir()
	b.run(0, []string{"ballast", "archive", "run", target, "--once"})
	host, _, _ := strings.Cut(b.cluster.Member(1).MemberAddress, ":")
	who := []string{"--data-dir", filepath.Join(t.TempDir(), "data"), "--member-address", host + ":7511"}
	peers := host + ":7511"
	for _, m := range b.cluster.Members {
		peers += "," + m.MemberAddress
	}
	b.kill(b.cluster.Members...)
	who = append(who, "--cluster-id", b.cluster.ID.String(), "--name", "trial")
	b.run(0, append([]string{"ballastd", "restore", target}, who...))
	b.start(b.cluster.Members...)
	trial := &testcluster.Member{OperatorAddress: host + ":7521"}
	b.background(b.command(b.ctx, append([]string{
		"ballastd", "run", "--client-address", host + ":7501", "--operator-address", trial.OperatorAddress, "--peers", peers,
	}, who...)...))
	b.until("the trial has asked the cluster", func(ctx context.Context) error {
		s, err := ballastv1.NewOperatorServiceClient(dial(t, trial.OperatorAddress)).Status(ctx, &ballastv1.StatusRequest{})
		if err == nil && !strings.Contains(s.GetState(), "has recovery epoch 0") {
			err = errors.New(s.GetState())
		}
		return err
	})
	b.credit(1)
	for _, m := range b.cluster.Members {
		question := &raftv1.CensusRequest{
			ClusterId: b.cluster.ID[:], RecoveryEpoch: 1 << 50, Id: []byte("trial/" + uuid.New().String()), WantsData: true,
		}
		must(t, m.WaitAnswers(b.ctx))
		answer, err := raftv1.NewRaftServiceClient(dial(t, m.MemberAddress)).Census(b.ctx, question)
		if err != nil || answer.GetData() == nil || answer.GetData().GetLaterEpoch() != 0 {
			t.Errorf("%s answers %v, %v", m.Name, answer, err)
		}
	}
	b.credit(1)
}

// TestARolledBackMajorityLeavesTheGoodLogAlone: two volumes come back from snapshots and start
// first. The third member's proof is what it has heard of them, or else its own log.
func TestARolledBackMajorityLeavesTheGoodLogAlone(t *testing.T) {
	t.Parallel()
	for _, heard := range []bool{true, false} {
		t.Run(fmt.Sprint("heard ", heard), func(t *testing.T) {
			t.Parallel()
			rollBackTwo(t, heard)
		})
	}
}

func rollBackTwo(t *testing.T, heard bool) {
	b := openBank(t, testcluster.Options{})
	good, back := b.cluster.Member(3), b.cluster.Members[:2]
	must(t, b.cluster.WaitEqual(b.ctx))
	b.kill(b.cluster.Members...)
	for _, m := range back {
		must(t, exec.CommandContext(b.ctx, "cp", "-a", m.DataDir(), m.DataDir()+".snapshot").Run())
	}
	b.start(b.cluster.Members...)
	last := b.creditEach(30)
	must(t, b.cluster.WaitEqual(b.ctx))
	for _, m := range back {
		must(t, b.cluster.WaitHeard(b.ctx, m))
	}
	lost, err := good.Status(b.ctx)
	must(t, err)
	must(t, good.Stop(b.ctx))
	b.kill(back...)
	for _, m := range back {
		must(t, errors.Join(os.RemoveAll(m.DataDir()), os.Rename(m.DataDir()+".snapshot", m.DataDir())))
	}
	b.start(back...)
	if !heard {
		forgetOthers(t, good, lost.GetId())
		for range lost.GetTerm() { // entries of the same term would look the same
			b.until("the leader changes", func(ctx context.Context) error {
				leader, err := b.cluster.WaitLeader(ctx)
				must(t, err)
				_, err = b.client.Operator().TransferLeadership(ctx, back[2-leader.Number].Name)
				return err
			})
		}
	}
	b.creditEach(40)
	for _, m := range back {
		m.ExpectRemoval()
	}
	b.start(good)
	b.awaitState(good, "acknowledged entries")
	b.awaitPage(good, "/metrics", "\nballast_rolled_back_members "+map[bool]string{true: "2", false: "1"}[heard])
	if said := b.awaitFailingStatus("ballast cluster recover", "two-histories.md"); strings.Contains(said, "nothing is lost") {
		t.Errorf("ballast status says: %s", said)
	}
	b.kill(back...)
	must(t, good.Stop(b.ctx))
	b.paste(b.advice(good, nil, "node-3 has the newest data")[0])
	b.start(good)
	b.awaitEntries(good, last)
}

// forgetOthers removes what a stopped member has heard of the others.
func forgetOthers(t *testing.T, m *testcluster.Member, self string) {
	t.Helper()
	d, err := datadir.Inspect(m.DataDir())
	must(t, err)
	heard, err := d.Heard()
	must(t, err)
	must(t, errors.Join(d.WriteHeard(slices.DeleteFunc(heard, func(h datadir.Heard) bool { return h.ID != self })), d.Close()))
}

// TestAStandbyStaysOneAfterARestore, also if it joins long after the voters.
func TestAStandbyStaysOneAfterARestore(t *testing.T) {
	t.Parallel()
	b, target := openBank(t, testcluster.Options{Members: 3, NonVoters: 1}), t.TempDir()
	b.run(0, []string{"ballast", "archive", "run", target, "--once"})
	b.destroy()
	first, second, standby := b.cluster.Member(1), b.cluster.Member(2), b.cluster.Member(3)
	for _, m := range b.cluster.Members {
		file, err := os.ReadFile(configOf(m))
		must(t, err)
		file = fmt.Appendf(file, "peers = %q\ncluster_id = %q\nname = %q\n",
			first.MemberAddress+","+second.MemberAddress+","+standby.MemberAddress, b.cluster.ID, m.Name)
		must(t, os.WriteFile(configOf(m), file, 0o600))
	}
	b.restoreFirst(target)
	b.start(second)
	b.awaitPage(second, "/metrics", `ballast_members{role="voter"} 2`)
	b.start(standby)
	b.awaitState(standby, "follows")
	b.until("the standby is listed as one", func(ctx context.Context) error {
		s, err := first.Status(ctx)
		for _, m := range s.GetMembers() {
			if m.GetName() == standby.Name && m.GetStayNonVoter() && m.GetRole() == ballastv1.Role_ROLE_NON_VOTER {
				return nil
			}
		}
		return errors.Join(err, fmt.Errorf("the members are %v", s.GetMembers()))
	})
}
