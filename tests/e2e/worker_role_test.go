package e2e

import (
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkWorker tries every operation with a worker's certificate, alone and in a group behind a
// settlement. The other doors take only tokens, and no token has the role.
func (s *scopes) checkWorker() {
	terms := client.TokenTerms{Name: "worker", Role: "worker", Expires: time.Now().Add(time.Hour)}
	_, _, err := s.operator.Operator().CreateToken(s.ctx, terms)
	wantRefused(s.t, err, codes.InvalidArgument, "role")

	worker := dial(s.t, s.cluster, tlsauth.Worker)
	leased, err := worker.LeaseTopUps(s.ctx, "worker", 1, time.Hour)
	if err != nil || len(leased) != 1 {
		s.t.Fatalf("a worker leases %v: %v", leased, err)
	}
	settle := scopeCase{kind: "settle_top_up", fields: `"top_up":"TOP-UP","outcome":"succeeded","lease":1`}
	for name, send := range map[string]door{
		"Go": s.library(worker), "gRPC": s.unary(s.stock(tlsauth.Worker)), "stream": s.stream(s.stock(tlsauth.Worker)),
	} {
		for _, c := range scopeCases { // their settlement names no lease
			for _, group := range [][]scopeCase{{c}, {settle, c}} {
				if answer := send(client.NewID(), s.filledIn(group)); isDenial.MatchString(answer) == (c.kind == "lease_top_up") {
					s.t.Errorf("a worker by %s, %d operations, %v: got %s", name, len(group), c, answer)
				}
			}
		}
	}
	paid := client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED, Lease: leased[0].GetLease()}
	_, err = worker.SettleTopUp(s.ctx, leased[0].GetId(), paid)
	must(s.t, err)
}
