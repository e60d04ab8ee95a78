package e2e

import (
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// The only member moves to another machine by one command: as many copies are there after it as
// before.
func TestTheOnlyMemberIsReplaced(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 2, Idle: 1})
	program := ballastProgram(t)
	b.credit(4)
	old, node := b.cluster.Member(1), b.cluster.Member(2)
	must(t, node.WaitAnswers(b.ctx()))
	old.ExpectRemoval()
	wantBallast(b, program, 0, []string{"members", "replace", old.Name, node.OperatorAddress}, "in the place of "+old.Name)
}

// A removal that is refused leaves the leader where it is.
func TestRefusedRemovalMovesNoLeader(t *testing.T) {
	b := openBank(t, testcluster.Options{ByHand: true, Members: 2})
	program := ballastProgram(t)
	leader := b.leader()
	wantBallast(b, program, 1, []string{"members", "remove", leader.Name}, "alone would remain")
	if now := b.leader(); now != leader {
		t.Errorf("%s led, now %s does", leader.Name, now.Name)
	}
}
