package money_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// interceptedStore runs an action just before an operation with a certain id is proposed.
type interceptedStore struct {
	money.Store
	before sync.Map // func() error, by id
}

func (s *interceptedStore) Recall(ctx context.Context, ops []format.Operation) error {
	for i := range ops {
		if action, found := s.before.LoadAndDelete(string(ops[i].ID)); found {
			if err := action.(func() error)(); err != nil {
				return err
			}
		}
	}
	return s.Store.Recall(ctx, ops)
}

// run is a member on which ann has paid for the steps of run-97 with 1 unit each.
type run struct {
	*servertest.Member
	t     *testing.T
	store *interceptedStore
	steps []uint64 // their entries, oldest first
}

const annsMoney = 1_000_000

func startRun(t *testing.T, steps int) *run {
	r := &run{t: t}
	r.Member = servertest.New(t, func(c *money.Config) {
		r.store = &interceptedStore{Store: c.Store}
		c.Store = r.store
	})
	r.RaiseVersion(t, fsm.SupportedVersion)
	r.Open(t, "ann")
	r.do(client.NewCredit("ann", annsMoney))
	r.charge(steps)
	return r
}

// do submits operations with ids that need no search of history.
func (r *run) do(ops ...*ballastv1.Operation) []*ballastv1.Result {
	for _, op := range ops {
		op.Id = fmt.Sprintf("%012x-7000-8000-%012x", r.Now.UnixMilli(), rand.Int64N(1<<48))
		op.Id = op.GetId()[:8] + "-" + op.GetId()[8:]
		r.Stamped(op)
	}
	return r.Submit(r.t, strings.TrimSpace(strings.Repeat("APPLIED ", len(ops))), ops...)
}

func (r *run) charge(steps int) {
	var ops []*ballastv1.Operation
	for range steps {
		ops = append(ops, client.NewDebit("ann", 1, client.WithReference("run-97")))
	}
	for _, result := range r.do(ops...) {
		r.steps = append(r.steps, result.GetSequence())
	}
}

// before runs an action just before the refund with an id reverses a step. The newest step is
// reversed under the id itself.
func (r *run) before(id string, step int, action func() error) {
	if step != len(r.steps)-1 {
		id = opid.OfRefund(id, r.steps[step])
	}
	r.store.before.Store(id, action)
}

func (r *run) refund(id string) (*ballastv1.ReferenceRefund, error) {
	request := &ballastv1.RefundReferenceRequest{Account: "ann", Reference: "run-97", Id: id}
	answer, err := ballastv1.NewCustomerServiceClient(r.Conn).RefundReference(fakes.Context(r.t), request)
	return answer.GetRefund(), err
}

func (r *run) wantRefund(id, want string) {
	r.t.Helper()
	refund, err := r.refund(id)
	got := fmt.Sprintf("gave %d, left %d, newer %d", refund.GetAmount(), refund.GetLeft(), refund.GetNewerCharges())
	if refusal := refund.GetRefusal(); refusal != nil {
		got += ", " + strings.TrimPrefix(refusal.GetCode().String(), "RESULT_CODE_")
	}
	if err != nil || got != want {
		r.t.Errorf("%s: %s (%v), want %s", id, got, err, want)
	}
}

func (r *run) wantPaid(want int64) {
	r.t.Helper()
	answer, err := r.Money.GetAccounts(fakes.Context(r.t), &ballastv1.GetAccountsRequest{Ids: []string{"ann"}})
	if err != nil {
		r.t.Fatal(err)
	}
	if paid := annsMoney - answer.GetAccounts()[0].GetPosted(); paid != want {
		r.t.Errorf("ann has paid %d, want %d", paid, want)
	}
}

func TestARepeatFinishesAnInterruptedRefund(t *testing.T) {
	r := startRun(t, 250)
	r.before("ticket", 100, func() error { return errors.New("the disk is gone") })
	_, err := r.refund("ticket")
	if err == nil || !strings.Contains(err.Error(), "interrupted") || !strings.Contains(err.Error(), "charges left: at most 149") {
		t.Errorf("the interrupted refund returns %v", err)
	}
	r.wantPaid(149)
	r.charge(3)
	r.wantRefund("ticket", "gave 250, left 0, newer 3")
	r.wantRefund("ticket", "gave 250, left 0, newer 3")
	r.wantPaid(3)
}

func TestARefusalInTheMiddleSaysWhatIsLeft(t *testing.T) {
	r := startRun(t, 250)
	freeze := func(frozen bool) error {
		set := &ballastv1.SetFrozen{Account: "ann", Frozen: frozen, CreditsToo: frozen}
		r.do(&ballastv1.Operation{Kind: &ballastv1.Operation_SetFrozen{SetFrozen: set}})
		return nil
	}
	r.before("ticket", 100, func() error { return freeze(true) })
	r.wantRefund("ticket", "gave 101, left 149, newer 0, ACCOUNT_FROZEN")
	r.wantRefund("ticket", "gave 101, left 149, newer 0, ACCOUNT_FROZEN")
	_ = freeze(false)
	r.charge(1)
	r.wantRefund("ticket", "gave 250, left 0, newer 1")
	r.wantPaid(1)
}

// If older steps went back beside a refused newest one, a repeat would take that step for a newer
// charge.
func TestARefusedFirstReversalStopsTheRefund(t *testing.T) {
	r := startRun(t, 5)
	r.steps = append(r.steps, r.do(client.NewDebit("ann", 100, client.WithReference("run-97")))[0].GetSequence())
	setCeiling := func(ceiling int64) error {
		limits := &ballastv1.SetLimits{Account: "ann", Ceiling: &ceiling}
		r.do(&ballastv1.Operation{Kind: &ballastv1.Operation_SetLimits{SetLimits: limits}})
		return nil
	}
	r.before("ticket", 5, func() error { return setCeiling(annsMoney - 50) })
	r.wantRefund("ticket", "gave 0, left 105, newer 0, CEILING_EXCEEDED")
	_ = setCeiling(annsMoney)
	r.wantRefund("ticket", "gave 105, left 0, newer 0")
}

// A refund refills the grants that paid, and an account can have only so many with money in them.
func TestARunMayRefillAsManyGrantsAsSingleRefunds(t *testing.T) {
	useUpGrants := func(grants int) *run {
		r := startRun(t, 1)
		for range grants {
			r.do(client.NewCreateGrant("ann", 1, client.GrantTerms{}))
			r.charge(1)
		}
		return r
	}
	useUpGrants(format.MaxActiveGrants).wantRefund("ticket", "gave 65, left 0, newer 0")

	r := useUpGrants(format.MaxActiveGrants + 1)
	r.wantRefund("ticket", "gave 0, left 66, newer 0, TOO_MANY_GRANTS")
	for _, step := range r.steps[2:] {
		r.do(client.NewReverseAll(step))
	}
	r.Submit(t, "TOO_MANY_GRANTS", r.Stamped(client.NewReverseAll(r.steps[1], client.ID("single"))))
}

func TestSingleRefundsDuringTheRefundOfAReference(t *testing.T) {
	r := startRun(t, 250)
	for _, step := range []int{249, 200, 7} {
		r.before("ticket", step, func() error {
			r.do(client.NewReverseAll(r.steps[step]))
			return nil
		})
	}
	r.wantRefund("ticket", "gave 247, left 0, newer 0")
	r.charge(1)
	r.wantRefund("ticket", "gave 247, left 0, newer 1")
	r.wantPaid(1)
}

func TestARefundThatAnotherOneOvertakes(t *testing.T) {
	for step, want := range map[int][2]int{249: {0, 250}, 100: {101, 149}} {
		r := startRun(t, 250)
		r.before("slow", step, func() error {
			r.wantRefund("quick", fmt.Sprintf("gave %d, left 0, newer 0", want[1]))
			return nil
		})
		r.wantRefund("slow", fmt.Sprintf("gave %d, left 0, newer 0", want[0]))
		r.charge(1)
		r.wantRefund("slow", fmt.Sprintf("gave %d, left 0, newer 1", want[0]))
		r.wantPaid(1)
	}
}

func TestConcurrentRefundsShareTheCharges(t *testing.T) {
	r := startRun(t, 450)
	ids := []string{"a", "a", "b", "b", client.NewID(), strings.Repeat("x", format.MaxIDLen)}
	var all sync.WaitGroup
	for _, id := range ids {
		all.Go(func() { _, _ = r.refund(id) }) // a call that loses its id to its twin asks for a repeat
	}
	all.Wait()
	r.wantPaid(0)
	var sum int64
	for _, id := range []string{"a", "b", ids[4], ids[5]} {
		refund, err := r.refund(id)
		if err != nil || refund.GetRefusal() != nil {
			t.Fatalf("%s: %v, %v", id, refund, err)
		}
		sum += refund.GetAmount()
	}
	if sum != 450 {
		t.Errorf("the refunds claim %d in all", sum)
	}
}

// ballast dropped apply keeps the ids of reversals, although their charges may get other numbers.
func TestARepeatFindsItsReversalsAfterARestore(t *testing.T) {
	r := startRun(t, 3)
	r.before("ticket", 1, func() error {
		r.Submit(t, "APPLIED", r.Stamped(client.NewReverseAll(r.steps[0], client.ID(opid.OfRefund("ticket", 9999)))))
		return nil
	})
	r.wantRefund("ticket", "gave 3, left 0, newer 0")
	r.wantPaid(0)
}

func (r *run) preview() *ballastv1.ReferenceRefund {
	r.t.Helper()
	request := &ballastv1.PreviewReferenceRefundRequest{Account: "ann", Reference: "run-97"}
	answer, err := ballastv1.NewCustomerServiceClient(r.Conn).PreviewReferenceRefund(fakes.Context(r.t), request)
	if err != nil {
		r.t.Fatal(err)
	}
	return answer.GetRefund()
}

// startRunWithoutMoney is startRun for a customer who has nothing yet, and may owe.
func startRunWithoutMoney(t *testing.T) *run {
	r := startRun(t, 1)
	r.do(client.NewDebit("ann", annsMoney-1), fakes.Op("", &ballastv1.SetLimits{Account: "ann", Floor: new(int64(-5000))}))
	return r
}

func planOfAnn(amount int64) *ballastv1.Operation {
	return fakes.Op("", &ballastv1.SetAllowance{
		Account: "ann", Amount: amount, Every: "30d", Price: &amount, Currency: new("EUR"), Prorate: new(true),
	})
}

func TestThePreviewOfALongRunNamesWhatItsRefundDoesInBulk(t *testing.T) {
	long.Sweep(t)
	for name, c := range map[string]struct {
		prepare         func(*run)
		expired, refund int64
	}{
		"a smaller plan": {refund: 500, prepare: func(r *run) {
			r.do(planOfAnn(3000))
			r.charge(2000)
			r.do(planOfAnn(1500))
		}},
		"an ended grant that pays other debt first": {expired: 300, prepare: func(r *run) {
			r.do(fakes.Op("", &ballastv1.CreateGrant{Account: "ann", Amount: 1501, ExpiresIn: int64(time.Hour)}))
			r.charge(1501)
			r.do(client.NewDebit("ann", 1201))
			r.Pass(r.t, 2*time.Hour)
		}},
		"debt that a smaller plan has paid": {refund: 700, prepare: func(r *run) {
			r.charge(1200)
			r.do(planOfAnn(3000), planOfAnn(500))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := startRunWithoutMoney(t)
			c.prepare(r)
			foreseen := r.preview()
			done, err := r.refund("ticket")
			if err != nil {
				t.Fatal(err)
			}
			figures := func(of *ballastv1.ReferenceRefund) *ballastv1.ReferenceRefund {
				return &ballastv1.ReferenceRefund{
					Charges: of.GetCharges(), Amount: of.GetAmount(), Expired: of.GetExpired(), Changes: of.GetChanges(), Estimated: of.GetEstimated(),
				}
			}
			var refund int64
			for _, change := range done.GetChanges() {
				refund += change.GetRefund()
			}
			if !proto.Equal(figures(foreseen), figures(done)) || done.GetExpired() != c.expired || refund != c.refund {
				t.Errorf("the preview has %v, and the refund %v; want %d expired and %d returned", foreseen, done, c.expired, c.refund)
			}
		})
	}
}

// Each 1,000 reversals fit below the ceiling, but all of them do not.
func TestALongRunIsRefusedAsAWhole(t *testing.T) {
	r := startRun(t, 1500)
	r.do(fakes.Op("", &ballastv1.SetLimits{Account: "ann", Ceiling: new(int64(annsMoney - 200))}))
	r.wantRefund("ticket", "gave 0, left 1500, newer 0, CEILING_EXCEEDED")
}

// Another job's debt lies between those of any two steps.
func TestThePreviewOfScatteredDebtsIsAnEstimate(t *testing.T) {
	r := startRunWithoutMoney(t)
	var ops []*ballastv1.Operation
	for range 1001 {
		ops = append(ops, client.NewDebit("ann", 1, client.WithReference("run-97")), client.NewDebit("ann", 1))
	}
	r.do(ops...)
	if foreseen := r.preview(); !foreseen.GetEstimated() || foreseen.GetAmount() != 1002 {
		t.Errorf("the preview has %v", foreseen)
	}
}

func TestARunThatStayedUnchargedIsRefundedWithNothing(t *testing.T) {
	r := startRun(t, 1)
	r.Open(t, "bob")
	r.do(fakes.Op("", &ballastv1.SetLimits{Account: "bob", DebtLimit: new(int64(0))}),
		withReference("run-97", fakes.Op("", &ballastv1.Charge{Account: "bob", Amount: 5})))
	request := &ballastv1.RefundReferenceRequest{Account: "bob", Reference: "run-97", Id: "ticket"}
	for _, replayed := range []bool{false, true} {
		answer, err := ballastv1.NewCustomerServiceClient(r.Conn).RefundReference(fakes.Context(t), request)
		if got := answer.GetRefund(); err != nil || got.GetRefusal() != nil || got.GetAmount() != 0 || got.GetReplayed() != replayed {
			t.Fatalf("the refund has %v, %v", got, err)
		}
		r.do(client.NewCredit("bob", 5), client.NewDebit("bob", 5, client.WithReference("run-97")))
	}
}
