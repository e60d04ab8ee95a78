package console

import (
	"slices"

	"github.com/ballastdb/ballast/views/report"
)

// readStandby finds out which of the ledgers of a page or a file are on standby. The frame of the
// page then warns of them.
func (v *pageRequest) readStandby(ledgers ...string) error {
	ledgers = slices.Compact(slices.Sorted(slices.Values(ledgers)))
	onStandby, err := report.LedgersOnStandby(v.ctx, v.client, ledgers, v.read()...)
	v.standby = slices.DeleteFunc(ledgers, func(name string) bool { return !onStandby[name] })
	return err
}

// warnOfStandby is readStandby for a page that is of use without the answer.
func (v *pageRequest) warnOfStandby(ledgers ...string) {
	v.omit("Whether the ledger is on standby", v.readStandby(ledgers...))
}

// ledgersOf returns the ledger of each item.
func ledgersOf[T interface{ GetLedger() string }](items []T) (ledgers []string) {
	for _, item := range items {
		ledgers = append(ledgers, item.GetLedger())
	}
	return ledgers
}

// fileName marks the name of a download that has figures of a ledger on standby.
func (v *pageRequest) fileName(name string) string {
	if len(v.standby) > 0 {
		return "standby-" + name
	}
	return name
}
