package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"uuid"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/forming"
)

// wantBlank waits until a member gives this reason. It must then be alive but not ready, and have
// written nothing.
func (b *bank) wantBlank(m *testcluster.Member, reason string) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), m.Name+" says: "+reason, func(ctx context.Context) error {
		return wantPage(ctx, m, "/readyz", http.StatusServiceUnavailable, reason)
	}))
	must(b.t, wantPage(b.ctx(), m, "/livez", http.StatusOK, "live"))
	must(b.t, wantPage(b.ctx(), m, "/metrics", http.StatusOK, `ballast_phase{phase="blank"} 1`))
	if _, err := m.Operator().Bootstrap(b.ctx(), &ballastv1.BootstrapRequest{}); err == nil {
		b.t.Fatalf("%s was bootstrapped", m.Name)
	}
	if _, err := os.Stat(m.DataDir()); !errors.Is(err, os.ErrNotExist) {
		b.t.Fatalf("%s is blank, and has made a data directory: %v", m.Name, err)
	}
}

func wantPage(ctx context.Context, m *testcluster.Member, path string, code int, says string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.OperatorAddress+path, http.NoBody)
	if err != nil {
		return err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && (response.StatusCode != code || !strings.Contains(string(body), says)) {
		err = fmt.Errorf("%s of %s: want %d with %q, got %d: %.600s", path, m.Name, code, says, response.StatusCode, body)
	}
	return err
}

// loseVolume kills a member, removes its data and starts it again.
func (b *bank) loseVolume(m *testcluster.Member) {
	b.t.Helper()
	must(b.t, errors.Join(m.Kill(), m.LoseVolume(), m.Start()))
}

func TestTheLeadersVolumeHealsAuditedAndWithAnAlert(t *testing.T) {
	b := openBank(t, testcluster.Options{Peers: true})
	b.credit(8)
	b.takeSnapshot()
	lost := b.leader()
	old, err := lost.Status(b.ctx())
	must(t, err)
	must(t, lost.Kill())
	must(t, os.Rename(lost.DataDir(), filepath.Join(lost.Dir, "old")))
	must(t, lost.Start())
	b.credit(8)
	must(t, testcluster.Until(b.ctx(), "it is unready without its vote", func(ctx context.Context) error {
		return wantPage(ctx, lost, "/readyz", http.StatusServiceUnavailable, "does not vote yet")
	}))
	must(t, b.cluster.WaitVoters(b.ctx()))
	b.check()
	b.checkEqual()
	must(t, wantPage(b.ctx(), lost, "/metrics", http.StatusOK, "\nballast_volume_replaced_age_seconds "))
	wantBallast(b, ballastProgram(t), 0, []string{"audit", "-o", "json"}, `"Join"`, old.GetId())
	if _, err := lost.Operator().Bootstrap(b.ctx(), &ballastv1.BootstrapRequest{}); status.Code(err) != codes.FailedPrecondition ||
		!strings.Contains(err.Error(), "only be formed with a permit") {
		t.Errorf("bootstrap of a member with peers: %v", err)
	}

	// The old volume turns up again, and must not take the place back.
	must(t, errors.Join(lost.Kill(), lost.LoseVolume(), os.Rename(filepath.Join(lost.Dir, "old"), lost.DataDir()), lost.Start()))
	if code, err := lost.Wait(b.ctx()); code != 78 {
		t.Fatalf("the old volume ended with %d, %v", code, err)
	}
}

func TestFormingAndHealingWithTLS(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{Peers: true, TLS: true})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	m := cluster.Member(1)
	must(t, errors.Join(m.Kill(), m.LoseVolume(), m.Start()))
	must(t, cluster.WaitVoters(ctx))
	must(t, cluster.WaitEqual(ctx))
}

// All members are killed as soon as each step of forming shows on disk.
func TestFormingGoesOnAfterKills(t *testing.T) {
	t.Parallel()
	cluster, err := testcluster.New(t.Context(), testcluster.Options{Peers: true, Dir: t.TempDir()})
	must(t, err)
	t.Cleanup(func() { must(t, cluster.Close()) })
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	in := func(number int, name string) string { return filepath.Join(cluster.Member(number).DataDir(), name) }
	for _, path := range []string{in(1, "boot"), in(2, "boot"), in(3, "identity"), cluster.PermitPath(), in(1, "lastrun"), in(2, "lastrun")} {
		must(t, cluster.StartAll())
		for info, err := os.Stat(path); err != nil || info.Size() == 0; info, err = os.Stat(path) {
			must(t, wait.For(ctx, time.Millisecond))
		}
		for _, m := range cluster.Members {
			must(t, m.Kill())
		}
	}
	must(t, cluster.StartAll())
	must(t, cluster.WaitVoters(ctx))
	must(t, cluster.WaitEqual(ctx))
}

func TestOfFiveMembersTwoHealOneAfterTheOther(t *testing.T) {
	slow.Test(t)
	b := openBank(t, testcluster.Options{Peers: true, Members: 5})
	b.credit(8)
	for _, m := range b.followers()[:2] {
		b.loseVolume(m)
	}
	must(t, testcluster.Until(b.ctx(), "both are replaced", func(ctx context.Context) error {
		s, err := b.leader().Status(ctx)
		voters, replaced := 0, 0
		for _, m := range s.GetMembers() {
			if m.GetRole() != ballastv1.Role_ROLE_VOTER {
				continue
			}
			if voters++; m.GetReplaces() != "" {
				replaced++
			}
		}
		switch {
		case err == nil && voters < 4:
			return testcluster.Final(fmt.Errorf("only %d voters are listed", voters))
		case replaced < 2:
			return errors.Join(err, fmt.Errorf("%d are", replaced))
		}
		return nil
	}))
	b.check()
	b.checkEqual()
}

// A blank member and a survivor are no majority. After a recovery the blank ones join by
// themselves, in the new epoch.
func TestBlankMembersJoinARecoveredMember(t *testing.T) {
	b := openBank(t, testcluster.Options{Peers: true})
	program := filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast") // it runs the ballastd beside it
	b.credit(8)
	b.checkEqual()
	survivor := b.cluster.Member(3)
	must(t, survivor.Stop(b.ctx()))
	must(t, b.cluster.Member(2).Kill())
	b.loseVolume(b.cluster.Member(1))
	b.loseVolume(b.cluster.Member(2))
	b.wantBlank(b.cluster.Member(1), "every peer must answer")

	recovery := []string{"cluster", "recover", "--config", filepath.Join(survivor.Dir, "ballastd.toml")}
	out, _ := ballast(b, program, recovery...)
	_, phrase, _ := strings.Cut(out, `--phrase "`)
	phrase, _, _ = strings.Cut(phrase, `"`)
	wantBallast(b, program, 0, append(recovery, "--phrase", phrase))
	must(t, survivor.Start())
	must(t, b.cluster.WaitVoters(b.ctx()))
	b.check()
	b.checkEqual()
}

// A backup is restored into a member while it runs blank. The others join by themselves.
func TestBlankMembersJoinARestoredMember(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	program := ballastProgram(t)
	b.credit(8)
	file := filepath.Join(t.TempDir(), "backup")
	wantBallast(b, program, 0, []string{"backup", file})

	to, err := testcluster.New(t.Context(), testcluster.Options{Peers: true, Dir: t.TempDir()})
	must(t, err)
	t.Cleanup(func() { must(t, to.Close()) })
	must(t, errors.Join(os.Remove(to.PermitPath()), to.StartAll()))
	c, err := client.New(to.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	b = &bank{t: t, cluster: to, client: c, expected: b.expected}
	b.wantBlank(to.Member(2), "does not exist")
	wantBallast(b, program, 3, []string{"status"}, "node-1: it is blank", "node-3: it is blank", "blank-member.md")
	wantBallast(b, program, 1, []string{"cluster", "bootstrap", "--node", to.Member(1).OperatorAddress}, "only be formed with a permit")

	must(t, to.Member(2).Restore(b.ctx(), file))
	must(t, to.WaitVoters(b.ctx()))
	b.check()
	b.checkEqual()
}

// The leader lets no stranger in, and pushes no healthy member out.
func TestTheLeaderRefusesWrongRequestsToJoin(t *testing.T) {
	b := openBank(t, testcluster.Options{Peers: true})
	follower := b.followers()[0]
	for says, change := range map[string]func(*raftv1.JoinRequest){
		"another process":          func(*raftv1.JoinRequest) {},
		"check peers and cluster":  func(r *raftv1.JoinRequest) { r.ClusterId = uuid.New().String() },
		"has data, but is not":     func(r *raftv1.JoinRequest) { r.Blank = false },
		"not among the leader's p": func(r *raftv1.JoinRequest) { r.Id, r.MemberAddress = "new/"+uuid.New().String(), "127.0.0.1:1" },
	} {
		request := &raftv1.JoinRequest{
			ClusterId: b.cluster.ID.String(), Id: follower.Name + "/" + uuid.New().String(), Blank: true, NewestClusterVersion: 99,
			MemberAddress: follower.MemberAddress, ClientAddress: follower.ClientAddress, OperatorAddress: follower.OperatorAddress,
		}
		change(request)
		must(t, testcluster.Until(b.ctx(), "the leader says: "+says, func(ctx context.Context) error {
			dialer := forming.Dialer{Options: []grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())}}
			switch _, err := dialer.Join(ctx, b.leader().MemberAddress, request); {
			case err == nil:
				return testcluster.Final(fmt.Errorf("%v was admitted", request))
			case !strings.Contains(err.Error(), says):
				return err
			}
			return nil
		}))
	}
	must(t, b.cluster.WaitVoters(b.ctx()))
}

// A cluster that was made by hand does not know the new member's address, so an operator adds it.
func TestAnOperatorAddsABlankMember(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 2, Idle: 1})
	b.credit(4)
	first, second := b.cluster.Member(1), b.cluster.Member(2)
	must(t, errors.Join(second.Kill(), second.LoseVolume()))
	file, err := os.ReadFile(filepath.Join(second.Dir, "ballastd.toml"))
	must(t, err)
	peers := first.MemberAddress + "," + second.MemberAddress
	file = fmt.Appendf(file, "peers = %q\nname = %q\ncluster_id = %q\n", peers, second.Name, b.cluster.ID)
	must(t, errors.Join(os.WriteFile(filepath.Join(second.Dir, "ballastd.toml"), file, 0o600), second.Start()))
	b.wantBlank(second, "run: ballast members add "+second.OperatorAddress)
	program := ballastProgram(t)
	wantBallast(b, program, 0, []string{"audit"}, "node-2 has not started", "Bootstrap")
	must(t, errors.Join(second.Stop(b.ctx()), second.Start())) // a blank member stops in order, too

	wantBallast(b, program, 0, []string{"members", "add", second.OperatorAddress})
	must(t, b.cluster.WaitVoters(b.ctx()))
	b.checkEqual()
}

// A permit that was emptied again, as by a careless deployment, does not stay valid.
func TestARunningMemberSpendsAPermitThatWasMadeAgain(t *testing.T) {
	b := openBank(t, testcluster.Options{Peers: true, Members: 1})
	only := b.cluster.Member(1)
	must(t, errors.Join(only.Kill(), os.Truncate(b.cluster.PermitPath(), 0), only.Start()))
	must(t, testcluster.Until(b.ctx(), "the permit is spent", func(context.Context) error {
		if content, err := os.ReadFile(b.cluster.PermitPath()); len(content) == 0 {
			return errors.Join(err, errors.New("it is empty"))
		}
		return nil
	}))
	b.loseVolume(only)
	b.wantBlank(only, "this cluster existed: restore it")
}

func TestMembersWithoutPeersAreFormedByCommands(t *testing.T) {
	t.Parallel()
	cluster, err := testcluster.New(t.Context(), testcluster.Options{Members: 2, Dir: t.TempDir()}) // runs ballastd init
	must(t, err)
	t.Cleanup(func() { must(t, cluster.Close()) })
	must(t, cluster.StartAll())
	b, program := &bank{t: t, cluster: cluster}, ballastProgram(t)
	first, second := cluster.Member(1), cluster.Member(2)
	must(t, errors.Join(first.WaitAnswers(b.ctx()), second.WaitAnswers(b.ctx())))

	wantBallast(b, program, 0, []string{"cluster", "bootstrap", "--node", first.OperatorAddress})
	wantBallast(b, program, 1, []string{"cluster", "bootstrap", "--node", second.OperatorAddress}, "ballast members add")
	wantBallast(b, program, 0, []string{"members", "add", second.OperatorAddress}, "votes")
	must(t, cluster.WaitVoters(b.ctx()))
}
