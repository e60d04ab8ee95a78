package features

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/peers"
)

// serve starts a receiver that counts the requests that it has answered.
func (s *shop) serve(handle http.HandlerFunc) (url string, answered *atomic.Int64) {
	answered = new(atomic.Int64)
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		handle(w, r)
		answered.Add(1)
	}))
	s.row.Cleanup(func() error {
		receiver.Close()
		return nil
	})
	return receiver.URL, answered
}

// sendWebhooks sends the newest entries, which are usage.
func sendWebhooks(ctx context.Context, s *shop) (work, error) {
	newest, err := entries(ctx, s)
	n := s.usage / 25
	url, answered := s.serve(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	line := fmt.Sprintf("sink webhook --name all --kind all --url %s --after %d", url, newest-n)
	return func(ctx context.Context) (int, error) {
		return n, s.runWorkerUntil(ctx, line, func() bool { return answered.Load() >= int64(n) })
	}, err
}

// fillPostgres does not count the CPU time of PostgreSQL, which only shows in the rate.
func fillPostgres(ctx context.Context, s *shop) (work, error) {
	database, err := peers.StartPostgres(ctx, s.row, 0)
	if err != nil {
		return nil, err
	}
	n, err := entries(ctx, s)
	return func(ctx context.Context) (int, error) {
		return n, s.ballast(ctx, "sink postgres --create --once --connect", database.ConnectionString(0))
	}, err
}

// chargeTopUps lets new customers run low, and measures until the worker has had all cards charged.
func chargeTopUps(ctx context.Context, s *shop) (work, error) {
	n := s.customers / 10
	policy := client.TopUpPolicy{Threshold: 1000, Amount: 5000, Payment: "card"}
	err := s.cluster.Bulk(ctx, n, func(i int) []*ballastv1.Operation {
		id := account(s.accounts + i)
		return []*ballastv1.Operation{
			client.NewCreateAccount(id, ledger, client.Limits{}), client.NewCredit(id, 1000),
			client.NewSetTopUpPolicy(id, policy), client.NewDebit(id, 7),
		}
	})
	url, answered := s.serve(acceptPayment)
	return func(ctx context.Context) (int, error) {
		return n, s.runWorkerUntil(ctx, "topup worker --processor "+url, func() bool {
			return answered.Load() >= int64(n) && !s.hasOpenTopUp(ctx)
		})
	}, err
}

func (s *shop) hasOpenTopUp(ctx context.Context) bool {
	for range s.cluster.Client.ListTopUps(ctx, false) { //nolint:errcheck // after an error, the caller asks again
		return true
	}
	return false
}

func acceptPayment(w http.ResponseWriter, r *http.Request) {
	var request struct{ Data struct{ ID string } }
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	fmt.Fprintf(w, `{"id": %q, "status": "succeeded", "reference": "pi_1"}`, request.Data.ID)
}
