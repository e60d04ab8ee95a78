package operator

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/sinks"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/outcome"
)

// andWorkers ends the owner of a sink that is being handed over to the role worker. Until a worker
// takes the lease, the former owner may save the sink too. Its process can so save its last
// position when it stops, and no event is sent twice.
const andWorkers = "," + tlsauth.WorkersOwner

// authorize returns an error unless the caller may replace stored by wanted. It sets the owner that
// the sink will have.
func (s *Sinks) authorize(ctx context.Context, stored, wanted *sinks.Sink) error {
	caller, anonymous := tlsauth.FromContext(ctx)
	name := caller.Name
	if caller.Role == tlsauth.Worker {
		name = tlsauth.WorkersOwner
	}
	owner := stored.Owner
	if stored.Revision == 0 {
		owner = name
	}
	wanted.Owner = cmp.Or(wanted.Owner, owner)
	isOperator := anonymous != nil || caller.Role.Includes(tlsauth.Operator) // only a cluster without TLS has anonymous callers
	// A request for an earlier revision saves nothing, and may name the owner of that revision.
	changesOwner := wanted.Owner != owner && wanted.Revision == stored.Revision
	switch {
	case !isOperator && (changesOwner || !slices.Contains(strings.Split(owner, ","), name)):
		return outcome.NotDone(codes.PermissionDenied, fmt.Sprintf("the sink %s belongs to %q: choose another name, "+
			"or ask an operator to run ballast sink set %[1]s --owner %[3]s", wanted.Name, owner, name))
	case changesOwner && wanted.Owner == tlsauth.WorkersOwner:
		if err := s.operator.requireVersion("the role worker", feature.WorkerRole); err != nil {
			return err
		}
		if former := strings.TrimSuffix(owner, andWorkers); former != "" && len(former+andWorkers) <= sinks.MaxOwner {
			wanted.Owner = former + andWorkers
		}
	case name == tlsauth.WorkersOwner && wanted.Holder != "":
		wanted.Owner = name
	}
	if stored.Revision != 0 {
		return nil
	}
	return s.checkRoom(owner, isOperator)
}

// checkRoom returns an error unless the owner may have one more sink.
func (s *Sinks) checkRoom(owner string, isOperator bool) error {
	all := s.store.Sinks()
	if len(all) >= sinks.MaxSinks {
		return outcome.Precondition("the cluster has %d sinks, which is its limit: delete one first (ballast sink list)", len(all))
	}
	if owned := slices.DeleteFunc(all, func(o sinks.Sink) bool { return o.Owner != owner }); !isOperator && len(owned) >= maxOwnedSinks {
		return outcome.Precondition("%s has %d sinks, which is the limit for one caller: delete one first (ballast sink list)", owner, len(owned))
	}
	return nil
}
