package main

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/server/node/testmember"
)

func TestAStatedCountOfTenADayIsNotDroppedInSilence(t *testing.T) {
	c := testmember.StartAt(t, fsm.SupportedVersion, testmember.Host(), nil)
	plain := client.TopUpPolicy{Threshold: 100, Amount: 500}
	counted, summed := plain, plain
	counted.MaxCount, counted.CountWindow = 10, 24*time.Hour
	summed.SumCap = client.Cap{Limit: 5000, Window: time.Hour}
	_, err := c.Submit(t.Context(), client.NewCreateLedger("usd", "USD", 2),
		client.NewCreateAccount("default", "usd", client.Limits{}), client.NewSetTopUpPolicy("default", plain),
		client.NewCreateAccount("stated", "usd", client.Limits{}), client.NewSetTopUpPolicy("stated", counted),
		client.NewSetTopUpPolicy("stated", client.TopUpPolicy{Threshold: 200}, client.WithMerge()))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.SetTopUpPolicy(t.Context(), "default", summed); err != nil {
		t.Errorf("a sum in place of the default: %v", err)
	}
	if _, err := c.SetTopUpPolicy(t.Context(), "stated", summed); !errors.Is(err, client.ErrDropsTerms) {
		t.Errorf("a sum in place of a stated count: %v", err)
	}
	result, err := c.SetTopUpPolicy(t.Context(), "stated", summed, client.WithReplace())
	if !slices.Equal(result.GetEffect().GetRemoved(), []string{"count_cap"}) {
		t.Errorf("with replace: %v, %v", result, err)
	}
}

func TestARefundTakesTheDebtOutOfATopUpToATarget(t *testing.T) {
	for version, amounts := range map[uint32][2]string{
		feature.OldestServed: {"200.00", "200.00"},
		fsm.SupportedVersion: {"150.00", "not open "},
	} {
		s := startAtVersion(t, version)
		s.do("credit ann 20.00", "topup policy ann --below 10.00 --up-to 50.00", "charge ann 170.00 --id wrong")
		s.says("topup list", "200.00")
		s.do("refund wrong 50.00")
		s.says("topup list", amounts[0])
		s.do("refund wrong")
		s.says("topup list", amounts[1])
	}
}
