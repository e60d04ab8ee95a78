package money_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// Requests share proposals, and reuse the memory of each other's frames, results and answers.
func TestConcurrentStreamsGetTheirOwnResults(t *testing.T) {
	m := servertest.New(t, nil)
	var callers sync.WaitGroup
	defer callers.Wait()
	for caller := range int64(8) {
		account := fmt.Sprint("account-", caller)
		m.Open(t, account)
		callers.Go(func() {
			if err := creditInTurns(t.Context(), m.Money, account, 1000+caller); err != nil {
				t.Errorf("%s: %v", account, err)
			}
		})
	}
}

// creditInTurns checks the balance after each credit. Each request ends with a refusal, whose
// account is read from the frame.
func creditInTurns(ctx context.Context, money ballastv1.MoneyServiceClient, account string, amount int64) error {
	stream, err := money.SubmitStream(ctx)
	if err != nil {
		return err
	}
	var balance int64
	for turn := range 60 {
		var ops []*ballastv1.Operation
		for i := range turn % 9 * 8 { // only large answers are reused
			ops = append(ops, fakes.Credit(fmt.Sprintf("%s-%d-%d", account, turn, i), account, amount))
		}
		unknown := fmt.Sprintf("no-%s-%d", account, turn)
		if err := stream.Send(&ballastv1.SubmitStreamRequest{Operations: append(ops, fakes.Credit(unknown, unknown, 1))}); err != nil {
			return err
		}
		answer, err := stream.Recv()
		if err != nil {
			return err
		}
		results := answer.GetResponse().GetResults()
		if len(results) != len(ops)+1 || results[len(ops)].GetAccount() != unknown {
			return fmt.Errorf("turn %d: %v", turn, answer)
		}
		for _, r := range results[:len(ops)] {
			balance += amount
			if r.GetCreditPosted() != balance {
				return fmt.Errorf("turn %d: %v, want a balance of %d", turn, r, balance)
			}
		}
	}
	return stream.CloseSend()
}
