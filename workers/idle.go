package workers

import (
	"context"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/internal/workerkind"
)

// ReportIdle reports a worker that does not run, until ctx ends. It does not call w.Work.
func ReportIdle(ctx context.Context, cluster Cluster, w Worker) {
	r := newReporter(cluster, w)
	defer r.sayStopped(ctx)
	for ctx.Err() == nil {
		r.report(ctx, w.State())
		_ = wait.For(ctx, workerkind.Interval) // the loop notices the end of ctx
	}
}

type reportedKey struct{}

// OnReport returns a context with which Run calls do before each report of a worker that has got
// past its start. From then on, its supervisor need not report in its place.
func OnReport(ctx context.Context, do func()) context.Context {
	return context.WithValue(ctx, reportedKey{}, do)
}

func announceReport(ctx context.Context) {
	if do, is := ctx.Value(reportedKey{}).(func()); is {
		do()
	}
}
