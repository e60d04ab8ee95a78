package autocerts

import (
	"context"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// HandOver gives the role worker all sinks of the certificates with these names, and reports each
// sink. It returns false until the cluster version is raised, and if a sink has changed meanwhile.
// The certificates stay usable until a worker takes the sink's lease.
func HandOver(ctx context.Context, c *client.Client, names []string, report func(change string)) (done bool, err error) {
	hasRole := func(m client.MemberStatus) bool { return m.Status.GetClusterVersion() >= feature.WorkerRole }
	if !slices.ContainsFunc(c.Operator().StatusOfResponsive(ctx), hasRole) {
		return false, nil
	}
	list, err := c.Sinks(ctx, "")
	if err != nil {
		return false, err
	}
	done = true
	for _, sink := range list.GetSinks() {
		if !slices.Contains(names, sink.GetOwner()) {
			continue
		}
		sink.Owner = tlsauth.WorkersOwner
		answer, err := c.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: sink})
		if err != nil {
			return false, err
		}
		if done = done && answer.GetSaved(); answer.GetSaved() {
			report(fmt.Sprintf("handed the sink %s over to the role worker", sink.GetName()))
		}
	}
	return done, nil
}
