package client

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// withAmounts has a valid operation of each kind that has an amount.
func withAmounts() []*ballastv1.Operation {
	const units = 900_000
	policy := func(terms *ballastv1.SetTopUpPolicy) *ballastv1.Operation {
		terms.Account, terms.Threshold, terms.BackOff, terms.KeyLifetime = "ann", units, int64(time.Hour), int64(24*time.Hour)
		terms.SumCap = &ballastv1.VelocityCap{Window: int64(time.Hour), Limit: units}
		return &ballastv1.Operation{Kind: &ballastv1.Operation_SetTopUpPolicy{SetTopUpPolicy: terms}}
	}
	return []*ballastv1.Operation{
		NewCredit("ann", units), NewDebit("ann", units), NewTransfer("ann", "bob", units), NewCharge("ann", units),
		{Kind: &ballastv1.Operation_TransferUpTo{TransferUpTo: &ballastv1.TransferUpTo{DebitAccount: "ann", Amount: units}}},
		{Kind: &ballastv1.Operation_BoundedChange{BoundedChange: &ballastv1.BoundedChange{Account: "ann", Amount: units}}},
		{Kind: &ballastv1.Operation_SetLimits{SetLimits: &ballastv1.SetLimits{Account: "ann", Floor: new(int64(0))}}},
		{Kind: &ballastv1.Operation_SetLowBalance{SetLowBalance: &ballastv1.SetLowBalance{Account: "ann"}}},
		{Kind: &ballastv1.Operation_Payout{Payout: &ballastv1.Payout{Account: "ann", Amount: units}}},
		{Kind: &ballastv1.Operation_Chargeback{Chargeback: &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: "paid"}}}},
		{Kind: &ballastv1.Operation_RevokeGrant{RevokeGrant: &ballastv1.RevokeGrant{Grant: "pack"}}},
		{Kind: &ballastv1.Operation_SetVelocity{SetVelocity: &ballastv1.SetVelocity{
			Account: "ann", Caps: []*ballastv1.VelocityCap{{Window: int64(time.Hour)}}, CalendarCaps: []*ballastv1.CalendarCap{{Period: "day"}},
		}}},
		NewCreateAccount("ann", "usd", Limits{}), NewReverseAll(1), NewRefund("job"), NewAddExtra("ann", Extra{Period: Day, Amount: units}),
		NewHold("ann", units, HoldTerms{Timeout: time.Hour}), NewCaptureAll("job"), NewCreateGrant("ann", units, GrantTerms{}),
		NewSetAllowance("ann", Allowance{Amount: units, Every: Month}), NewWriteOff("ann", units),
		NewCreateLedger("usd", "USD", 3), NewSetLedgerLimits("usd", WithDebtLimit(units)),
		policy(&ballastv1.SetTopUpPolicy{Amount: units}), policy(&ballastv1.SetTopUpPolicy{Target: 2 * units}),
	}
}

// forEachAmount calls visit for each field of money in an operation, whether it is set or not.
func forEachAmount(op *ballastv1.Operation, visit func(protoreflect.Message, protoreflect.FieldDescriptor)) {
	_ = protorange.Range(op.ProtoReflect(), func(path protopath.Values) error {
		m, isMessage := path.Index(-1).Value.Interface().(protoreflect.Message)
		for i := 0; isMessage && i < m.Descriptor().Fields().Len(); i++ {
			if fd := m.Descriptor().Fields().Get(i); opinfo.OfField(fd).Class() == opinfo.Money {
				visit(m, fd)
			}
		}
		return nil
	})
}

func TestNoProblemInDecimalsHasMinorUnits(t *testing.T) {
	unscaled := regexp.MustCompile(`00000|minor|%!`)
	tried := map[protoreflect.Name]bool{}
	for _, op := range withAmounts() {
		op.Id, op.IssuedAt = "id", 1
		if err := validate(op); err != nil {
			t.Fatalf("%v: %v", op, err)
		}
		tried[kindOf(op).Name()] = true
		forEachAmount(op, func(m protoreflect.Message, fd protoreflect.FieldDescriptor) {
			before := proto.Clone(m.Interface())
			for _, units := range []int64{-700_000, 0, 700_000, 1_100_000, 7_000_000} {
				m.Set(fd, protoreflect.ValueOfInt64(units))
				err := InDecimals(validate(op), 3)
				if err != nil && unscaled.MatchString(err.Error()) {
					t.Errorf("%s of %d: %v", fd.FullName(), units, err)
				}
			}
			if m.Clear(fd); before.ProtoReflect().Has(fd) {
				m.Set(fd, before.ProtoReflect().Get(fd))
			}
		})
	}
	for i := range opinfo.Kinds().Len() {
		kind := opinfo.Kinds().Get(i)
		op := &ballastv1.Operation{}
		op.ProtoReflect().Mutable(kind)
		forEachAmount(op, func(_ protoreflect.Message, fd protoreflect.FieldDescriptor) {
			if !tried[kind.Name()] {
				t.Errorf("%s is not tried: add its kind to withAmounts", fd.FullName())
			}
		})
	}
}

func TestAProblemInDecimalsHasTheScaleOfItsOperation(t *testing.T) {
	grant := NewCreateGrant("ann", 1, GrantTerms{})
	grant.GetCreateGrant().Price, grant.GetCreateGrant().Currency = new(int64(-900)), "USD"
	disputed := &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: "paid"}, Amount: new(int64(-900)), Currency: "JPY"}
	chargeback := &ballastv1.Operation{Kind: &ballastv1.Operation_Chargeback{Chargeback: disputed}}
	for _, c := range []struct {
		op            *ballastv1.Operation
		units, scaled string
	}{
		{NewDebit("ann", -900), "-900, expected 1 or more minor units", "-0.900, expected 0.001 or more"},
		{chargeback, "-900, expected 1 or more minor units", "-900, expected 1 or more"},
		{grant, "-900, expected 1 or more minor units", "-9.00, expected 0.01 or more"},
	} {
		c.op.Id, c.op.IssuedAt = "id", 1
		err := atPosition(validate(c.op), 1, 2)
		scaled := InDecimals(err, 0, 3)
		if !strings.Contains(err.Error(), c.units) || !strings.Contains(scaled.Error(), c.scaled) || !errors.Is(scaled, ErrInvalid) {
			t.Errorf("%v, and in decimals %v", err, scaled)
		}
	}
}
