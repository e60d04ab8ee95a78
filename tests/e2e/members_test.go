package e2e

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ballast runs a command line of the built program against the cluster, and returns what it printed
// and its exit code.
func ballast(b *bank, program string, args ...string) (string, int) {
	b.t.Helper()
	cmd := exec.CommandContext(b.ctx(), program, args...)
	cmd.Env = append(cmd.Environ(), "BALLAST_ENDPOINTS="+strings.Join(b.cluster.Endpoints(), ","))
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		b.t.Fatal(err)
	}
	b.t.Logf("ballast %s: exit %d\n%s", strings.Join(args, " "), cmd.ProcessState.ExitCode(), out)
	return string(out), cmd.ProcessState.ExitCode()
}

// wantBallast runs one that must end with code and say all of says.
func wantBallast(b *bank, program string, code int, args []string, says ...string) {
	b.t.Helper()
	out, got := ballast(b, program, args...)
	for _, text := range says {
		if !strings.Contains(out, text) {
			b.t.Errorf("ballast %s does not say %q", strings.Join(args, " "), text)
		}
	}
	if got != code {
		b.t.Fatalf("ballast %s ended with %d, want %d", strings.Join(args, " "), got, code)
	}
}

// rolesAre waits until the members have the roles, by number from 1: "v" voter, "n" non-voter, "-"
// none.
func (b *bank) rolesAre(want string) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), "the roles are "+want, func(ctx context.Context) error {
		leader, err := b.cluster.WaitLeader(ctx)
		if err != nil {
			return err
		}
		s, err := leader.Status(ctx)
		if err != nil {
			return err
		}
		got := ""
		for _, m := range b.cluster.Members {
			role := "-"
			for _, listed := range s.GetMembers() {
				if listed.GetName() == m.Name && listed.GetRole() == ballastv1.Role_ROLE_VOTER {
					role = "v"
				} else if listed.GetName() == m.Name {
					role = "n"
				}
			}
			got += role
		}
		if got != want {
			return fmt.Errorf("they are %s", got)
		}
		return nil
	}))
}

// A member that was added is promoted by the leader itself, one that is to stay a non-voter by
// command only; a voter is not removed where too few would remain; one member takes another's
// place, also where the command is repeated.
func TestMembersByCommand(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 5, Idle: 2})
	program := ballastProgram(t)
	b.credit(8)
	fourth, fifth := b.cluster.Member(4), b.cluster.Member(5)
	must(t, fourth.WaitAnswers(b.ctx()))
	must(t, fifth.WaitAnswers(b.ctx()))
	wantBallast(b, program, 0, []string{"members", "add", fourth.OperatorAddress, "--non-voter"}, fourth.Name+" is caught up", "non-voter")
	wantBallast(b, program, 0, []string{"members", "list"}, "non-voter (stays)", fourth.OperatorAddress, "serving")
	wantBallast(b, program, 0, []string{"members", "add", fifth.OperatorAddress}, "promotes it once it has kept up", "voter")
	b.rolesAre("vvvnv")
	wantBallast(b, program, 0, []string{"members", "promote", fourth.Name}, "voter")
	b.rolesAre("vvvvv")

	// Of five, two are silent: without a third that answers, two of four would remain.
	silent := b.followers()[:2]
	for _, m := range silent {
		must(t, m.Kill())
	}
	third := b.answering()
	wantBallast(b, program, 1, []string{"members", "remove", third.Name}, "writes would stop after the removal", "--force", "repair that first")
	wantBallast(b, program, 0, []string{"members", "remove", silent[0].Name}, "removed")
	must(t, silent[1].Start())
	b.credit(4)
	b.check()

	// The leader's place is taken by the one that was removed, with a new data directory under its
	// old name.
	must(t, silent[0].Wipe(b.ctx()))
	must(t, silent[0].Start())
	must(t, silent[0].WaitAnswers(b.ctx()))
	wantBallast(b, program, 1, []string{"members", "replace", "nobody", silent[0].OperatorAddress}, `no member "nobody"`)
	leader := b.leader()
	leader.ExpectRemoval()
	for range 2 {
		wantBallast(b, program, 0, []string{"members", "replace", leader.Name, silent[0].OperatorAddress}, "in the place of "+leader.Name)
	}
	stayed := slices.DeleteFunc(slices.Clone(b.cluster.Members), func(m *testcluster.Member) bool { return m == leader || m == silent[0] })
	wantBallast(b, program, 1, []string{"members", "replace", stayed[0].Name, stayed[1].OperatorAddress}, "is a member already")
	b.credit(4)
	b.check()
	wantBallast(b, program, 0, []string{"settings", "set", "id_window=2h"})
	wantBallast(b, program, 0, []string{"settings", "history"}, "id_window", " 7d ", " 2h ", "development")
}

// Operators' changes reach the leader although the first endpoint is down.
func TestChangesPassADeadEndpoint(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 3})
	program := ballastProgram(t)
	must(t, b.cluster.Member(1).Kill())
	b.credit(1)
	for _, args := range [][]string{
		{"settings", "set", "id_window=2h"}, {"token", "create", "shop", "--role", "reader"}, {"token", "revoke", "shop"},
	} {
		wantBallast(b, program, 0, append(args, "--timeout", "1m"))
	}
}

// The leader's place is taken by another member; interrupted at each step, the same call repeated
// goes on.
func TestReplacementGoesOn(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 4, Idle: 1})
	b.credit(4)
	old, node := b.leader(), b.cluster.Member(4)
	must(t, node.WaitAnswers(b.ctx()))
	old.ExpectRemoval()
	for _, step := range []string{"adding ", " is caught up; ", " votes", "removing ", " leads: handing", "the end"} {
		if step == " leads: handing" { // on a busy machine another may lead by now
			must(t, b.cluster.MakeLeader(b.ctx(), old))
		}
		ctx, interrupt := context.WithCancel(b.ctx())
		reached := false
		_, err := membership.Replace(ctx, b.client.Operator(), old.Name, node.OperatorAddress, false, func(text string) {
			if strings.Contains(text, step) {
				reached = true
				interrupt()
			}
		})
		interrupt()
		if end := step == "the end"; reached == end || (err == nil) != end {
			t.Fatalf("to %q: reached %v, %v", step, reached, err)
		}
	}
	want := []byte("vvvv")
	want[slices.Index(b.cluster.Members, old)] = '-'
	b.rolesAre(string(want))
	b.credit(4)
	b.check()
}

// answering is a voter that answers and does not lead.
func (b *bank) answering() *testcluster.Member {
	b.t.Helper()
	for _, m := range b.followers() {
		if m.Running() {
			return m
		}
	}
	b.t.Fatal("no follower answers")
	return nil
}

// ballastProgram is cmd/ballast.
func ballastProgram(t *testing.T) string {
	t.Helper()
	return filepath.Join(testbuild.Programs(t, "ballast"), "ballast")
}
