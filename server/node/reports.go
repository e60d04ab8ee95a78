package node

import (
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/fsm/sums"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/money"
)

// startReports makes the report service, and starts writing the summaries that speed it up.
func (n *node) startReports() error {
	store := sums.New(sums.Config{Machine: n.machine, Dir: n.dir.Root(), Logger: n.Logger.Named("sums")})
	n.reports = money.NewReports(n.money, n.books, store)
	n.undo.pushClose("stop writing summaries", run(store.Run))
	return nil
}

func (n *node) registerReports(client *grpc.Server) {
	n.starting.Register(client, ballastv1.ReportService_ServiceDesc, func() any { return n.reports })
}
