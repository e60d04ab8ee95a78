package ledger

import (
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
	"github.com/ballastdb/ballast/fsm/page"
)

// table describes one table of a State.
type table struct {
	id          uint8
	recordBytes int
	field       **page.Table // where its owner keeps it
	// fixed is how many records it has from the first call on, if that never changes.
	fixed uint64
	// forget empties what is derived from the records, and rebuild derives it again. Tables that
	// belong together have these functions in one row. Both may be nil.
	forget  func()
	rebuild func(*yielder) error
	// stage is above that of every table whose indexes or checks rebuild relies on. Tables of one
	// stage are rebuilt at the same time. Accounts and zones come before all stages.
	stage int
}

func (t *table) pages() *page.Table { return *t.field }

// declareTables declares all tables, and returns those that belong to the memory of ids. Their
// order is that of the pages in snapshots, so never change it.
func (s *State) declareTables() *ids.Tables {
	t := new(ids.Tables)
	s.tables = []table{
		{id: tableMeta, recordBytes: metaBytes, field: &s.metas, fixed: 1},
		{id: tableSettings, recordBytes: settingsBytes, field: &s.sets, fixed: 1},
		{id: tableLedgers, recordBytes: ledgerBytes, field: &s.ledgers, forget: s.forgetLedgers, rebuild: s.rebuildLedgers},
		{id: tableAccounts, recordBytes: accountBytes, field: &s.accounts, forget: s.forgetAccounts},
		{id: tableQueues, recordBytes: ids.QueueBytes, field: &t.Queues, fixed: ids.Queues},
		{id: tableCells, recordBytes: ids.CellBytes, field: &t.Cells, fixed: ids.Cells},
		{id: tableHolds, recordBytes: holdBytes, field: &s.holds.table, forget: s.forgetHolds, rebuild: s.rebuildHolds, stage: 1},
		{id: tableRests, recordBytes: restBytes, field: &s.holds.rests.table},
		{id: tableVelocity, recordBytes: velocityBytes, field: &s.velocity.table, forget: s.velocity.forgetDerived, rebuild: s.rebuildVelocity},
		{
			id: tableReversal, recordBytes: reversalBytes, field: &s.reversals.table, forget: s.reversals.forgetDerived, rebuild: s.rebuildReversals,
		},
		{id: tableLow, recordBytes: lowBytes, field: &s.low.table, forget: s.low.forgetDerived, rebuild: s.rebuildLows},
		{id: tableTopUps, recordBytes: topUpBytes, field: &s.topUps.table, forget: s.forgetTopUps, rebuild: s.rebuildTopUps, stage: 1},
		{id: tablePolicies, recordBytes: policyBytes, field: &s.policies.table, forget: s.policies.forgetDerived, rebuild: s.rebuildPolicies},
		{id: tableHistoryLookup, recordBytes: ids.LookupBytes, field: &t.Lookup},
		{id: tableEarly, recordBytes: ids.CellBytes, field: &t.Early},
		{id: tableHorizons, recordBytes: ids.HorizonBytes, field: &t.Horizons},
		{id: tableWallets, recordBytes: walletBytes, field: &s.wallets.table, forget: s.wallets.forgetDerived, rebuild: s.rebuildWallets},
		{id: tableGrants, recordBytes: grantBytes, field: &s.grants.table, forget: s.grants.forgetDerived, rebuild: s.rebuildGrants, stage: 1},
		{id: tableGrantRests, recordBytes: restBytes, field: &s.grants.rests.table},
		{id: tablePins, recordBytes: pinBytes, field: &s.pins.table, forget: s.pins.forgetDerived, rebuild: s.rebuildPins},
		{id: tableDebts, recordBytes: debtBytes, field: &s.debts.table, forget: s.debts.forgetDerived, rebuild: s.rebuildDebts},
		{id: tableSpans, recordBytes: spanBytes, field: &s.debts.spans},
		{id: tablePrices, recordBytes: priceBytes, field: &s.prices.table, forget: s.prices.forgetDerived, rebuild: s.rebuildPrices, stage: 1},
		{
			id: tableDisputes, recordBytes: disputeBytes, field: &s.disputes.table, forget: s.disputes.forgetDerived,
			rebuild: s.rebuildDisputes, stage: 2,
		},
		{id: tableExtras, recordBytes: extrasBytes, field: &s.extras.table, forget: s.extras.forgetDerived, rebuild: s.linker(&s.extras)},
		{
			id: tableAllowances, recordBytes: allowanceBytes, field: &s.allowances.table, forget: s.allowances.forgetDerived,
			rebuild: s.rebuildAllowances, stage: 2,
		},
		{id: tableZones, recordBytes: zoneBytes, field: &s.zones.table, forget: s.zones.forgetDerived},
		{id: tableFamilies, recordBytes: familyBytes, field: &s.families.table, forget: s.families.forgetDerived, rebuild: s.rebuildFamilies},
		{
			id: tableBudgets, recordBytes: budgetBytes, field: &s.budgets.table, forget: s.budgets.forgetDerived,
			rebuild: s.rebuildBudgets, stage: 2,
		},
		{id: tableCapLists, recordBytes: capListBytes, field: &s.budgets.lists},
		{id: tableClock, recordBytes: clockBytes, field: &s.clock.table, forget: s.clock.forgetDerived, rebuild: s.rebuildClock},
		{id: tableBills, recordBytes: billBytes, field: &s.bills.table, forget: s.bills.forgetDerived, rebuild: s.linker(&s.bills)},
		{id: tableReturns, recordBytes: returnsBytes, field: &s.returns.table, forget: s.returns.forgetDerived, rebuild: s.linker(&s.returns)},
		{id: tableDailySums, recordBytes: dailySumBytes, field: &s.dailySums},
		{id: tablePayoffs, recordBytes: payoffsBytes, field: &s.payoffs.table, forget: s.payoffs.forgetDerived, rebuild: s.linker(&s.payoffs)},
		{id: tableLabels, recordBytes: labelBytes, field: &s.labels.table, forget: s.labels.forgetDerived, rebuild: s.rebuildLabels},
		{id: tableErasures, recordBytes: erasureBytes, field: &s.labels.erasures},
		{
			id: tableUnpaidDays, recordBytes: unpaidBytes, field: &s.unpaidDays.table, forget: s.unpaidDays.forgetDerived,
			rebuild: s.linker(&s.unpaidDays),
		},
		{
			id: tableTopUpMemories, recordBytes: memoryBytes, field: &s.memories.table, forget: s.memories.forgetDerived,
			rebuild: s.rebuildMemories,
		},
		{id: tableUnpaidDebts, recordBytes: unpaidDebtBytes, field: &s.debts.unpaid},
		{
			id: tableUndisputed, recordBytes: billBytes, field: &s.undisputed.table, forget: s.undisputed.forgetDerived,
			rebuild: s.linker(&s.undisputed),
		},
	}
	for _, row := range s.tables {
		*row.field = s.space.Table(row.id, row.recordBytes)
	}
	s.accounts.ChangesBefore(offAccountID)
	t.Done = s.space.Queue(tableDone, ids.RecordBytes)
	for b := range t.Refused {
		t.Refused[b] = s.space.Queue(uint8(tableRefused+b), ids.RecordBytes)
	}
	return t
}

func (s *State) forgetDerived() {
	for _, t := range s.tables {
		if t.forget != nil {
			t.forget()
		}
	}
}

func (s *State) forgetLedgers() { s.ledgerSlots, s.anyStandby = map[string]uint32{}, false }

func (s *State) forgetAccounts() {
	s.byID = page.NewIndex()
	s.listing = &listing{}
	s.ledgerListing = &listing{byLedger: true}
}

func (s *State) forgetTopUps() { s.topUps.forgetDerived(&s.prices) }

func (s *State) forgetHolds() { s.holds.forgetDerived(&s.families) }

// checkLengths checks that the state either has no records, or all that the first call makes.
func (s *State) checkLengths() error {
	records := s.ids.Size().Done
	for _, t := range s.tables {
		n := t.pages().Len()
		if s.metas.Len() != 0 && t.fixed != 0 && n != t.fixed {
			return stateError("table %d has %d records, want %d", t.id, n, t.fixed)
		}
		records += n
	}
	if s.metas.Len() == 0 && records != 0 {
		return stateError("there are records but no meta record")
	}
	return nil
}

func (s *State) rebuildTables(crew page.Crew) error {
	if err := s.byID.Build(crew, s.accounts.Len(), s.accountKey); err != nil {
		return err
	}
	if err := s.rebuildZones(); err != nil {
		return err
	}
	var stages [3][]table
	for _, t := range s.tables {
		if t.rebuild != nil {
			stages[t.stage] = append(stages[t.stage], t)
		}
	}
	for _, tables := range stages {
		err := crew.Do(len(tables), func(i int, yield page.YieldFunc) error { return tables[i].rebuild(&yielder{yield: yield}) })
		if err != nil {
			return err
		}
	}
	return nil
}
