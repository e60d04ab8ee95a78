package e2e

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// A leader whose log disk hangs must end, say why in its last line, and leave the cluster to
// another one.
func TestHungLogEndsTheProcess(t *testing.T) {
	b := openBank(t, testcluster.Options{Config: map[string]string{"log_level": "error", "log_write_limit": "1s"}})
	b.credit(4)
	leader := b.leader()
	must(t, leader.SetFaults(faults.Faults{LogStall: time.Hour}))
	b.credit(8)
	code, err := leader.Wait(b.ctx())
	must(t, err)
	if code != 1 {
		t.Fatalf("%s ended with %d, want 1", leader.Name, code)
	}
	out, err := os.ReadFile(leader.LogPath())
	must(t, err)
	lines := bytes.Split(bytes.TrimSpace(out), []byte("\n"))
	if last := lines[len(lines)-1]; !bytes.Contains(last, []byte("fatal")) || !bytes.Contains(last, []byte("not done within 1s")) {
		t.Fatalf("the last line of its log is %s", last)
	}
	must(t, b.cluster.Heal())
	must(t, leader.Start())
	b.checkEqual()
	b.check()
}

// A wiped disk under an old name is another member: it ends as soon as the leader has told it that
// its name is taken, nothing that it lacks is lost, and the commands that it names lead out.
func TestWipedMemberIsNotTakenForTheOldOne(t *testing.T) {
	b := openBank(t, testcluster.Options{ByHand: true})
	program := ballastProgram(t)
	b.credit(4)
	wiped := b.followers()[0]
	must(t, wiped.Kill())
	must(t, wiped.Wipe(b.ctx()))
	must(t, wiped.Start())
	remove, add := []string{"members", "remove", wiped.Name}, []string{"members", "add", wiped.OperatorAddress}
	b.endsRefused(wiped, "another incarnation", "ballast "+strings.Join(remove, " "), "ballast "+strings.Join(add, " "))
	b.credit(8)
	b.check()
	wantBallast(b, program, 0, remove)
	must(t, wiped.Start())
	must(t, wiped.WaitAnswers(b.ctx()))
	wantBallast(b, program, 0, add, "votes")
	b.credit(4)
	b.checkEqual()
	b.check()
}
