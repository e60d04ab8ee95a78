package node

import (
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/server/money"
)

// startReports makes the report service, and starts writing the summaries that speed it up.
func (n *node) startReports() error {
	store := sums.New(sums.Config{Machine: n.machine, Dir: n.dir.Root(), Disk: n.space.State, Logger: n.Logger.Named("sums")})
	n.reports = money.NewReports(n.money, n.books, store)
	n.undo.pushClose("stop writing summaries", run(store.Run))
	return nil
}
