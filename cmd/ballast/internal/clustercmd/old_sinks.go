package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/admin/upgrade"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkSinks names the sinks that a raise would stop. One that is running is an error, unless the
// operator has asked for a certain version.
func checkSinks(ctx context.Context, a *cli.App, c *client.Client, wanted uint32) error {
	status := viewStatus(c.Operator().StatusOfAll(ctx))
	target := cmp.Or(wanted, status.raisable())
	from, to := status.ClusterVersion, min(target, status.raisable())
	if !upgrade.StopsOldSinks(from, to) {
		return nil
	}
	list, err := reportedWorkers(ctx, c)
	if err != nil {
		return cli.OperatorError(err)
	}
	switch old, running := upgrade.OldSinks(list, from, to); {
	case old == "":
	case wanted == 0 && running:
		err := fmt.Errorf("nothing was raised: %s. To raise the version anyway: ballast cluster raise-version %d", old, target)
		return cli.CodeError{Code: cli.ExitFailed, Err: err}
	default:
		a.Note("%s", old)
	}
	return nil
}

// reportedWorkers lists the workers. An upgrade ends with a new leader, so this gives silent
// workers the time for two reports.
func reportedWorkers(ctx context.Context, c *client.Client) (*ballastv1.ListWorkersResponse, error) {
	isSilent := func(w *ballastv1.Worker) bool { return len(w.GetProcesses()) == 0 }
	patience := 2 * workerkind.Interval
	if deadline, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(deadline)/2) // leave time for the raise
	}
	for end := time.Now().Add(patience); ; {
		list, err := c.Operator().Workers(ctx)
		if !list.GetIncomplete() || !slices.ContainsFunc(list.GetWorkers(), isSilent) || time.Now().After(end) {
			return list, err
		}
		if err := wait.For(ctx, patience/8); err != nil {
			return nil, err
		}
	}
}
