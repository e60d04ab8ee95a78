package main

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/render"
)

// operatorError distinguishes a change that the cluster refused from a cluster that cannot be
// reached. Only the second may be temporary.
func operatorError(err error) error {
	var status *client.StatusError
	if !errors.As(err, &status) {
		return err
	}
	switch status.Code {
	case codes.FailedPrecondition, codes.AlreadyExists, codes.InvalidArgument, codes.NotFound, codes.PermissionDenied:
		return codeError{code: exitFailed, err: err}
	default:
		return err
	}
}

// membershipView is a member's role in the cluster, in JSON.
type membershipView struct {
	Name string `json:"name"`
	Role string `json:"role"`
}

func (v membershipView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{{Name: "name"}, {Name: "role"}}}
	g.Add(v.Name, v.Role)
	return g
}

// findLeader lets the client find the leader before an operator's change. A change has no id, so
// the library does not take it past a member that is down; a read it does. Other errors of the read
// are left for the change to report.
func findLeader(ctx context.Context, c *client.Client) error {
	if _, err := c.Operator().Settings(ctx); errors.Is(err, client.ErrUnavailable) {
		return err
	}
	return nil
}
