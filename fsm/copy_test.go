package fsm

import (
	"errors"
	"fmt"
	"math"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/vfs"
)

func TestOnlyACopyToleratesTheUnitThatAGrantsStartHasTaken(t *testing.T) {
	grant, customer, rich, other := []byte("grant"), []byte("account-0"), []byte("account-1"), []byte("account-2")
	fill := format.Operation{Kind: format.KindCredit, Credit: other, Amount: 1}
	for name, afterwards := range map[string][]format.Operation{
		"below the floor": nil,
		"extended":        {{Kind: format.KindExtendGrant, Terms: &format.Terms{Grant: grant, Expires: testStart + 60*minute}}},
		"charged back":    {{Kind: format.KindChargeback, Amount: 5, Terms: &format.Terms{Payment: grant}}},
		"refunded in a full ledger": {
			fill, {Kind: format.KindRevokeGrant, Terms: &format.Terms{Grant: grant, HasRefund: true, Refund: 10}},
		},
		"revoked in debt": {
			{Kind: format.KindTransfer, Debit: rich, Credit: customer, Amount: 1},
			{Kind: format.KindSetLimits, Credit: customer, Terms: &format.Terms{HasDebtLimit: true, DebtLimit: 50}},
			{Kind: format.KindDebit, Debit: customer, Amount: 5, Terms: &format.Terms{Overrun: true}},
			{Kind: format.KindRevokeGrant, Terms: &format.Terms{Grant: grant}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScript(1)
			s.command(proposal.EncodeRaiseVersion(s.now, 1, format.Version10))
			s.now++
			s.proposeEach(t,
				format.Operation{Kind: format.KindGrant, ID: grant, Credit: customer, Amount: 10, Terms: &format.Terms{Starts: s.now + minute}},
				format.Operation{Kind: format.KindCredit, Credit: rich, Amount: math.MaxInt64}, fill)
			s.now += minute
			s.command(proposal.EncodeTick(s.now, format.Version10))
			s.proposeEach(t, afterwards...)
			f := openOn(t, vfs.NewMem())
			f.ApplyBatch(s.logs)
			if err := f.state.books.CheckBooks(); !errors.Is(err, ledger.ErrBooks) {
				t.Errorf("the strict check returns %v", err)
			}

			backup := persist(t, f)
			restored, err := NewCopy(backup.meta)
			must(t, err)
			for _, p := range backup.pages {
				must(t, restored.Page(p))
			}
			must(t, restored.Entries(backup.journal))
			must(t, restored.Verify())
		})
	}
}

// proposeEach adds a proposal of cluster version 10 for each operation.
func (s *script) proposeEach(t *testing.T, ops ...format.Operation) {
	t.Helper()
	for _, op := range ops {
		if op.ID == nil {
			op.ID = fmt.Append(nil, "at-", s.index)
		}
		op.Attempt, op.IssuedAt, op.Searched = 1, s.now, s.now
		builder := proposal.NewBuilder(format.Version10)
		must(t, builder.Add(proposal.AppendOperation(nil, &op), 1))
		s.command(builder.Finish(s.now))
	}
}
