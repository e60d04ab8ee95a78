package e2e

import (
	"context"
	"net/http"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// The doors of the other members leave a leader that hangs, and use that member
// again when it continues.
func TestDoorsLeaveALeaderThatHangs(t *testing.T) {
	t.Parallel()
	w := openWeb(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	token := w.token(ctx, "writer", "writer")
	credit := func(m *testcluster.Member) {
		w.want(ctx, m, token, http.StatusOK, "POST", "/v1/credits", `{"account": "in-usd", "amount": "1"}`, "applied")
	}
	for _, m := range w.cluster.Members {
		credit(m)
	}
	leader, err := w.cluster.WaitLeader(ctx)
	must(t, err)
	others := []*testcluster.Member{w.cluster.Members[leader.Number%3], w.cluster.Members[(leader.Number+1)%3]}

	must(t, leader.Pause())
	var crediting sync.WaitGroup
	for _, m := range others {
		crediting.Go(func() { credit(m) })
	}
	crediting.Wait()
	must(t, leader.Resume())

	must(t, w.cluster.MakeLeader(ctx, leader))
	for _, m := range others {
		credit(m)
	}
	w.want(ctx, leader, token, http.StatusOK, "GET", "/v1/accounts/in-usd", "", `"posted":"7.00"`)
}
