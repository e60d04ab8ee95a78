package dropped

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestPaymentsAreRebuiltFromTheirEntries(t *testing.T) {
	const now = 1000
	pack := &ballastv1.GrantChange{Id: "pack", Priority: 50, Value: &ballastv1.GrantValue{Currency: "JPY", Price: new(int64(800))}}
	revoked := ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED
	for want, e := range map[*ballastv1.Operation]*ballastv1.Entry{
		client.NewCreateGrant("ann", 7, client.GrantTerms{Priority: new(uint32(50))}, client.WithPrice(800, "JPY")): {
			Kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, CreditAccount: "ann", Grant: pack,
		},
		client.NewRevokePart("pack", 7): {Kind: revoked, Grant: pack},
		client.NewRevokeGrant("pack"):   {Kind: revoked, Grant: &ballastv1.GrantChange{Id: "pack", ExpiresAt: now}},
		client.NewPayout("ann", 7):      {Kind: ballastv1.EntryKind_ENTRY_KIND_PAYOUT, DebitAccount: "ann"},
		client.NewRevokeGrant("pack", client.WithRefund(0, "JPY")): {Kind: revoked, Grant: &ballastv1.GrantChange{
			Id: "pack", ExpiresAt: now, Value: &ballastv1.GrantValue{Currency: "JPY", Returned: new(int64), Forfeited: new(int64(5))},
		}},
		client.NewCredit("ann", 7, client.AsOpeningBalance()): {
			Kind: ballastv1.EntryKind_ENTRY_KIND_CREDIT, DebitAccount: "@usd/credits", CreditAccount: "ann", OpeningBalance: new(true),
		},
		client.NewCreateGrant("ann", 7, client.GrantTerms{Priority: new(uint32)}, client.AsOpeningBalance()): {
			Kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, CreditAccount: "ann", OpeningBalance: new(true), Grant: &ballastv1.GrantChange{},
		},
		client.NewDebit("ann", 7, client.AsOpeningBalance()): {
			Kind: ballastv1.EntryKind_ENTRY_KIND_DEBIT, DebitAccount: "ann", CreditAccount: "@usd/credits", OpeningBalance: new(true),
		},
		client.NewChargeback(client.Dispute{Sequence: 3, Currency: "JPY"}, client.WithDisputed(400)): {
			Kind:       ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK,
			Chargeback: &ballastv1.ChargebackRecord{PaymentSequence: 3, Amount: 400, Currency: "JPY"},
		},
	} {
		e.Amount, e.LogTime = 7, now
		if got := rebuild(e); !proto.Equal(got, &ballastv1.Operation{Kind: want.GetKind()}) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

// The old number of a payment may be that of another customer's payment now.
func TestAChargebackNamesTheNewNumberOfItsPayment(t *testing.T) {
	credit := func(sequence uint64) *ballastv1.Entry {
		return &ballastv1.Entry{Sequence: sequence, Kind: ballastv1.EntryKind_ENTRY_KIND_CREDIT, OperationId: "paid"}
	}
	dispute := &Item{
		Status:    Missing,
		Entry:     &ballastv1.Entry{Sequence: 12, Chargeback: &ballastv1.ChargebackRecord{PaymentSequence: 11}},
		Operation: client.NewChargeback(client.Dispute{Sequence: 11}),
	}
	items := []*Item{{Entry: credit(11)}, dispute}
	a := &applier{Loss: &Loss{Shared: 10, Items: items, live: newLive(nil, 10, items)}}
	a.live.see(credit(25))
	op := sameEffect(dispute)
	if err := a.translate(t.Context(), dispute, op); err != nil || op.GetChargeback().GetSequence() != 25 {
		t.Errorf("got %v, %v", op, err)
	}
}

func TestAPayoutOfAllTakesWhatItTookBefore(t *testing.T) {
	op := sameEffect(&Item{Entry: &ballastv1.Entry{Amount: 85}, Operation: client.NewPayoutAll("ann")})
	if want := (&ballastv1.Payout{Account: "ann", Amount: 85}); !proto.Equal(op.GetPayout(), want) {
		t.Errorf("got %v", op)
	}
}

func TestARefundWithTwoEntriesIsSentOnce(t *testing.T) {
	reversal := func(of uint64) *ballastv1.Entry {
		return &ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_REVERSAL, OperationId: "back", ReversedSequence: of, Amount: 1}
	}
	for logged, want := range map[*ballastv1.Operation]Status{client.NewRefund("call"): Automatic, nil: NotRebuilt} {
		l := &Loss{Old: &oldhistory.Rest{Steps: []oldhistory.Step{{Entry: reversal(6), Operation: logged}, {Entry: reversal(5)}}}}
		l.classify()
		if l.Items[0].Status != Missing || l.Items[1].Status != want {
			t.Errorf("with %v in the log: %v and %v", logged, l.Items[0].Status, l.Items[1].Status)
		}
	}
}
