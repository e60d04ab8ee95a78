package fsm

import (
	"errors"
	"math"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/vfs"
)

func TestOnlyACopyToleratesTheUnitThatAGrantsStartHasTaken(t *testing.T) {
	s := newScript(1)
	s.command(proposal.EncodeRaiseVersion(s.now, 1, SupportedVersion))
	s.now++
	builder := proposal.NewBuilder(SupportedVersion)
	for _, op := range []format.Operation{
		{Kind: format.KindGrant, Credit: []byte("account-0"), Amount: 10, Terms: &format.Terms{Starts: s.now + minute}},
		{Kind: format.KindCredit, Credit: []byte("account-1"), Amount: math.MaxInt64},
		{Kind: format.KindCredit, Credit: []byte("account-2"), Amount: 1},
	} {
		op.ID, op.Attempt, op.IssuedAt, op.Searched = op.Credit, 1, s.now, s.now
		must(t, builder.Add(proposal.AppendOperation(nil, &op), 1))
	}
	s.command(builder.Finish(s.now))
	s.command(proposal.EncodeTick(s.now+minute, SupportedVersion))
	f := openOn(t, vfs.NewMem())
	f.ApplyBatch(s.logs)
	if err := f.state.books.CheckBooks(); !errors.Is(err, ledger.ErrBooks) {
		t.Errorf("the strict check returns %v for an account below its floor", err)
	}

	backup := persist(t, f)
	restored, err := NewCopy(backup.meta)
	must(t, err)
	for _, p := range backup.pages {
		must(t, restored.Page(p))
	}
	must(t, restored.Entries(backup.journal))
	must(t, restored.Verify())
}
