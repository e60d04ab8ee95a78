package client

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkClusterVersion keeps operations from a cluster below the version that they need. An older
// leader ignores fields that it does not know, and would report success for an account without its
// parent, or for caps without those by the calendar.
//
// The version never goes back, so the leader is asked only until it has named one that is enough.
func (c *Client) checkClusterVersion(ctx context.Context, ops []*ballastv1.Operation) error {
	for i, op := range ops {
		if err := c.requireVersion(ctx, opinfo.NeedOfOperation(op)); err != nil {
			return atPosition(err, i, len(ops))
		}
	}
	return nil
}

// checkVersionOfRead does the same for a read. An older member would ignore a filter.
func (c *Client) checkVersionOfRead(ctx context.Context, request proto.Message) error {
	return c.requireVersion(ctx, opinfo.NeedOf(request.ProtoReflect()))
}

func (c *Client) requireVersion(ctx context.Context, need opinfo.Need) error {
	if need.Version <= c.clusterVersion.Load() {
		return nil
	}
	answer, err := c.Operation(ctx, c.NewID()) // every role may ask this, and any id will do
	if err != nil {
		return &NotDoneError{Cause: err}
	}
	if answer.GetClusterVersion() < need.Version {
		return invalidf(need.Field, "this needs cluster version %d: upgrade all members, then run ballast cluster raise-version",
			need.Version)
	}
	c.clusterVersion.Store(answer.GetClusterVersion())
	return nil
}
