package httpapi_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/httpapi"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func testCharges(s *site) {
	s.funded("worker")
	s.want(200, "POST", "/v1/accounts/worker/limits", `{"debt_limit": "0"}`)
	s.want(200, "POST", "/v1/holds", `{"account": "worker", "amount": "8"}`, "Idempotency-Key", "job")
	const charge = `{"account": "worker", "amount": "111", "hold": "job"}`
	s.has(inside(s.want(200, "POST", "/v1/preview", groupOf(`{"charge": `+charge+`}`)), "operations", 0), "uncharged=11.00", "sequence=0")
	s.has(s.want(422, "POST", "/v1/charges", `{"account": "alice", "amount": "1", "hold": "job"}`), "code=hold_mismatch")
	s.has(s.want(200, "POST", "/v1/charges", charge), "operation=job/charge", "amount=100.00", "uncharged=11.00", "replayed=false")
	s.has(s.want(200, "POST", "/v1/charges", charge, "Idempotency-Key", "any"), "operation=job/charge", "uncharged=11.00", "replayed=true")
	s.says(s.want(409, "POST", "/v1/charges", `{"account": "worker", "amount": "5", "hold": "job"}`), "charge of 111.00 (11.00 uncharged)")
	for _, answer := range s.batch(request{"/v1/charges", "a", "", []byte(charge)}, request{"/v1/charges", "b", "", []byte(charge)}) {
		if !strings.HasPrefix(answer, "200 true") {
			s.t.Errorf("in a batch: %s", answer)
		}
	}
	s.has(s.want(200, "POST", "/v1/charges", `{"account": "worker", "amount": "1"}`), "amount=0.00", "uncharged=1.00")
	s.has(s.want(200, "POST", "/v1/charges", `{"account": "worker", "amount": "0", "hold": "free"}`), "amount=0.00", "uncharged=0.00")
	s.has(s.want(400, "POST", "/v1/charges", `{"account": "worker", "amount": "1", "leave_uncharged": "1"}`), "field=leave_uncharged")
	s.has(s.want(400, "POST", "/v1/charges", `{"account": "worker", "hold": "job"}`), "field=amount")
	s.has(s.want(400, "POST", "/v1/charges", `{"account": "worker", "amount": "1", "hold": ""}`), "field=hold")

	group := groupOf(`{"refund": {"charge": "job"}}, {"charge": {"account": "worker", "amount": "2", "hold": "next"}}`)
	s.has(inside(s.want(200, "POST", "/v1/groups", group), "operations", 1), "operation=next/charge", "posted=98.00")
	s.has(s.want(200, "POST", "/v1/refunds", `{"charge": "next"}`), "amount=2.00")
	s.has(inside(s.want(200, "GET", "/v1/find?text=next", ""), "entries", 0), "operation_id=next/charge", "uncharged=0.00")
}

func testDebtLimits(s *site) {
	const charge = `{"account": "debtor", "amount": "3"}`
	s.want(200, "POST", "/v1/ledgers", `{"name": "owed", "asset": "USD", "scale": 3, "debt_limit": "1"}`)
	s.want(200, "POST", "/v1/accounts", `{"account": "debtor", "ledger": "owed", "debt_limit": "0"}`)
	s.has(s.want(200, "GET", "/v1/accounts/debtor", ""), "debt_limit=0.000", "own_debt_limit=true")
	s.has(s.want(200, "POST", "/v1/charges", charge), "uncharged=3.000")

	s.want(200, "POST", "/v1/accounts/debtor/limits", `{"no_debt_limit": true}`)
	s.has(s.want(200, "POST", "/v1/charges", charge), "uncharged=2.000")
	s.want(200, "POST", "/v1/ledgers/owed/limits", `{"debt_limit": "2.5"}`)
	s.has(s.want(200, "POST", "/v1/charges", charge), "uncharged=1.500")

	s.want(400, "POST", "/v1/ledgers/owed/limits", `{}`)
	s.want(400, "POST", "/v1/ledgers/owed/limits", `{"debt_limit": "1", "no_debt_limit": true}`)
	s.want(404, "POST", "/v1/ledgers/nowhere/limits", `{"no_debt_limit": true}`)
	s.want(200, "POST", "/v1/ledgers/owed/limits", `{"no_debt_limit": true}`)
	s.has(s.want(200, "GET", "/v1/accounts/debtor", ""), "no_debt_limit=true")
	s.has(s.want(200, "POST", "/v1/charges", charge), "uncharged=0.000", "posted=-5.500")
}

func testRepeatedHolds(s *site) {
	s.funded("again")
	hold := func() map[string]any {
		return s.want(200, "POST", "/v1/holds", `{"account": "again", "amount": "8"}`, "Idempotency-Key", "again-1")
	}
	s.has(hold(), "state=<nil>")
	s.has(hold(), "state=open")
	s.want(200, "POST", "/v1/charges", `{"account": "again", "amount": "1", "hold": "again-1"}`)
	s.has(hold(), "state=captured")
}

// The leader confirms a linearizable read with the other members, which takes a round trip.
func testEndingAJobNeedsNoConfirmedRead(s *site) {
	var confirmed atomic.Int64
	count := func(
		ctx context.Context, method string, request, answer any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
	) error {
		if r, isRead := request.(interface{ GetConsistency() ballastv1.Consistency }); isRead &&
			r.GetConsistency() != ballastv1.Consistency_CONSISTENCY_STALE {
			confirmed.Add(1)
		}
		return invoke(ctx, method, request, answer, conn, options...)
	}
	door := httpapi.New(httpapi.Config{
		Connect: func(string) (*client.Client, error) {
			return client.New([]string{testaddr.Of(s.host, 7401)}, client.WithDialOptions(grpc.WithChainUnaryInterceptor(count)))
		},
		Scales: func(string, opinfo.Name) (uint32, bool) { return 2, true },
		Logger: hclog.NewNullLogger(),
	})
	listener, err := new(net.ListenConfig).Listen(s.t.Context(), "tcp", "127.0.0.1:0")
	must(s.t, err)
	served := make(chan error, 1)
	go func() { served <- door.Serve(listener) }()
	defer func() { must(s.t, errors.Join(door.Close(s.t.Context()), <-served)) }()

	s.funded("far")
	for _, hold := range []string{"far-1", "far-2", "far-3"} {
		s.want(200, "POST", "/v1/holds", `{"account": "far", "amount": "8"}`, "Idempotency-Key", hold)
	}
	s.url = "http://" + listener.Addr().String()
	s.want(200, "POST", "/v1/charges", `{"account": "far", "amount": "1", "hold": "far-0"}`) // the door learns the cluster version
	confirmed.Store(0)
	s.want(200, "POST", "/v1/holds/far-1/capture", `{"amount": "1"}`)
	s.want(200, "POST", "/v1/holds/far-2/void", `{}`)
	s.want(200, "POST", "/v1/charges", `{"account": "far", "amount": "500", "hold": "far-3"}`)
	s.want(200, "POST", "/v1/refunds", `{"charge": "far-3", "amount": "1"}`)
	s.want(200, "POST", "/v1/refunds", `{"charge": "far-0"}`)
	if n := confirmed.Load(); n > 0 {
		s.t.Errorf("the door made %d linearizable reads", n)
	}
}
