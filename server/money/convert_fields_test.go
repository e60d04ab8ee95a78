package money

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/protofields"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func filled[S any]() (s S) {
	fill(reflect.ValueOf(&s).Elem())
	return s
}

func TestEveryFieldOfAReportIsCarried(t *testing.T) {
	const unusedColumn = "Moved.12" // in summary files, that number means no column
	reports := &Reports{books: &Books{cfg: BooksConfig{ClusterID: "cluster", Member: "a"}}}
	protofields.CheckConverter(t, filled[sums.Head](), func(h sums.Head) *ballastv1.ReportHead {
		return reports.headProto(&h, &ballastv1.Period{Until: 1, By: ballastv1.TimeBasis_TIME_BASIS_BOOKING})
	}, "period.*", "Beginning.*", "Ledger.*")

	protofields.CheckConverter(t, filled[sums.Row](), func(row sums.Row) *ballastv1.AccountSums {
		return accountSumsProto(&row, map[string]string{"plan": "pro"})
	}, "free.opening_owed", "free.closing_owed", "free.opening_debt", "free.closing_debt", // free credit is never owed
		unusedColumn, "Ledger", "Scale", "Restricted") // the head has the first two

	type totals struct {
		sums.Totals
		sums.LeftOut
	}
	name := codeNamer(func(uint32) string { return "name" })
	protofields.CheckConverter(t, filled[totals](), func(s totals) *ballastv1.ReportTotals {
		all := &ballastv1.ReportTotals{}
		for _, piece := range name.totalsPieces(&s.Totals, 1, s.LeftOut) {
			proto.Merge(all, piece.GetTotals())
		}
		return all
	}, "free.opening_owed", "free.closing_owed", "free.opening_debt", "free.closing_debt",
		unusedColumn, "Totals.Children") // only one account's report has children
}

func TestEveryFieldOfRevenueIsCarried(t *testing.T) {
	revenue, points := filled[sums.Revenue](), &ledger.LedgerInfo{Asset: "points", Scale: 1}
	convert := func(r sums.Revenue) *ballastv1.Revenue { return revenueProto(&r, points) }
	revenue.Currency = "EUR"
	protofields.CheckConverter(t, revenue, convert, "units")
	revenue.Currency = ""
	protofields.CheckConverter(t, revenue, convert, "Currency")
}

func TestEveryFieldOfAnEffectIsCarried(t *testing.T) {
	effect := filled[format.Effect]()
	effect.Policy.HeldBack = uint8(ledger.ObstacleSource)
	effect.Policy.Obstacles = 1 << ledger.ObstacleSource
	check := func(opposite ...string) {
		protofields.CheckConverter(t, effect, func(e format.Effect) *ballastv1.Effect { return effectProto(&e) },
			append(opposite, "room", "forfeited", "reinstated", "warnings")...) // addEffect adds these four
	}
	effect.Credit, effect.Charges[0].Amount = 100, 100
	check("revoked", "refund")
	effect.Credit, effect.Charges[0].Amount = -100, -100
	check("granted", "charge")
}

func TestEveryFieldOfARefusalIsCarried(t *testing.T) {
	refusal := filled[ledger.Refusal]()
	refusal.Kind = format.KindCharge
	refusal.Account, refusal.Level = 0, 0 // the spender's name would need a state
	protofields.CheckConverter(t, refusal, func(r ledger.Refusal) *ballastv1.Refusal { return refusalProto(nil, &r) },
		"Result.*", "result.*", "spender", "Place") // the page token has the place
}

func TestEveryFieldOfAPreviewIsCarried(t *testing.T) {
	topUp := filled[ledger.PreviewedTopUp]()
	topUp.Operation = 1
	protofields.CheckConverter(t, topUp, func(p ledger.PreviewedTopUp) *ballastv1.PreviewResponse {
		return previewProto(&ledger.Preview{TopUps: []ledger.PreviewedTopUp{p}}, nil, 1)
	}, "results", "outcomes") // submitResponse and outcomeProto convert them

	account := func() *ledger.PreviewedAccount {
		return &ledger.PreviewedAccount{ID: "x", Allowances: []ledger.Allowance{{}}, Policy: &ledger.TopUpPolicy{}}
	}
	outcome := ledger.Outcome{Unchanged: true, Before: account(), After: account(), Grant: &ledger.Grant{}, HoldExpires: 1}
	entry := &format.Entry{Extension: &format.Extension{Chargeback: &format.Chargeback{}}}
	protofields.CheckConverter(t, outcome, func(o ledger.Outcome) *ballastv1.PreviewedOutcome {
		return new(Service).outcomeProto(t.Context(), &o, entry)
	}, "Account.*", "Allowances.*", "Policy.*", "Grant.*", "account.*", "allowances.*", "policy.*", "grant.*", "chargeback.*",
		"Credited")
}

func TestEveryFieldOfAReferenceTotalIsCarried(t *testing.T) {
	protofields.CheckConverter(t, filled[sums.ReferenceTotal](), func(total sums.ReferenceTotal) *ballastv1.ReferenceTotal {
		return referenceTotalProto(&total)
	})
}
