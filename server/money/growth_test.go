package money

import (
	"math"
	"slices"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// While memory is low, exactly those operations are refused that leave something in the state,
// before anything is proposed.
func TestOnlyGrowthIsRefused(t *testing.T) {
	low := outcome.NotDone(codes.ResourceExhausted, "memory is low")
	var refused []string
	eachOperation(t, func(kind string, o *ballastv1.Operation) {
		if l := o.GetSetLowBalance(); l != nil {
			l.Threshold = 5 // 0 takes it away
		}
		now := admission{
			latest: math.MaxInt64, version: format.Version14, since: 1, payment: noPayment, charge: noPayment,
			noGrowth:   func(gate.Growth) *outcome.Failure { return low },
			tookEffect: func([]byte) bool { return false },
			original: func(uint64, string) (format.Original, *format.Extension, error) {
				return format.Original{Kind: format.EntryCredit, Amount: 5}, nil, nil
			},
		}
		_, failure := encodeRequest([]*ballastv1.Operation{o}, &now)
		if failure == low {
			refused = append(refused, kind)
		} else if failure != nil {
			t.Errorf("%s: %v", kind, failure)
		}
		now.noGrowth = nil
		if _, failure = encodeRequest([]*ballastv1.Operation{o}, &now); failure != nil {
			t.Errorf("%s with room: %v", kind, failure)
		}
	})
	slices.Sort(refused)
	want := []string{
		"create_account", "create_grant", "create_ledger", "hold", "set_allowance", "set_labels",
		"set_limits", // with a debt limit
		"set_low_balance", "set_top_up_policy", "set_velocity",
	}
	if !slices.Equal(refused, want) {
		t.Errorf("refused are %q, want %q", refused, want)
	}
	erase := fakes.Op("erase", &ballastv1.SetLabels{Account: "alice", Remove: []string{"name"}})
	now := admission{latest: math.MaxInt64, version: format.Version14, noGrowth: func(gate.Growth) *outcome.Failure { return low }}
	if _, failure := encodeRequest([]*ballastv1.Operation{erase}, &now); failure != nil {
		t.Errorf("the removal of a label: %v", failure)
	}
}

// When memory gets short, only accounts and labels are refused, also behind a hold in one request.
func TestAccountsAndLabelsAreRefusedFirst(t *testing.T) {
	short := outcome.NotDone(codes.ResourceExhausted, "memory is short")
	var refused []string
	eachOperation(t, func(kind string, o *ballastv1.Operation) {
		now := admission{
			latest: math.MaxInt64, version: format.Version14, since: 1, payment: noPayment, charge: noPayment,
			noGrowth: func(growth gate.Growth) *outcome.Failure {
				return map[gate.Growth]*outcome.Failure{gate.NewAccounts: short}[growth]
			},
			tookEffect: func([]byte) bool { return false },
			original: func(uint64, string) (format.Original, *format.Extension, error) {
				return format.Original{Kind: format.EntryCredit, Amount: 5}, nil, nil
			},
		}
		hold := client.NewHold("alice", 5, client.HoldTerms{}, client.ID("first"))
		hold.IssuedAt = o.GetIssuedAt()
		if _, failure := encodeRequest([]*ballastv1.Operation{hold, o}, &now); failure == short {
			refused = append(refused, kind)
		} else if failure != nil {
			t.Errorf("%s: %v", kind, failure)
		}
	})
	slices.Sort(refused)
	if want := []string{"create_account", "set_labels"}; !slices.Equal(refused, want) {
		t.Errorf("refused are %q, want %q", refused, want)
	}
}
