package client

import (
	"context"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ReportWorker tells the leader that a worker's process runs, so that ballast status and the alerts
// know it. Call it every 2 s.
func (c *Client) ReportWorker(ctx context.Context, r *ballastv1.ReportWorkerRequest) (answer *ballastv1.ReportWorkerResponse, err error) {
	err = c.repeatInHook(ctx, "ReportWorker", func(ctx context.Context, l *link) (err error) {
		answer, err = ballastv1.NewWorkerServiceClient(l.conn).ReportWorker(ctx, r)
		return err
	})
	return answer, err
}

// Workers lists the sinks, archivers, trial restores and top-up workers, with their processes.
func (o *Operator) Workers(ctx context.Context) (answer *ballastv1.ListWorkersResponse, err error) {
	err = o.c.repeat(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = ballastv1.NewWorkerServiceClient(l.conn).ListWorkers(ctx, &ballastv1.ListWorkersRequest{})
		return err
	})
	return answer, err
}
