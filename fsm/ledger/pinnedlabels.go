package ledger

import (
	"slices"
	"sync"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

const accountsPerPage = page.Size / accountBytes

// pinnedLabels has the labels of pinned accounts. Labels may be most of the state, so it copies
// only those of one page of accounts at a time. A nil pinnedLabels has no labels.
type pinnedLabels struct {
	table *page.Table
	view  *page.View
	// first has each account's first record. count is the number of these accounts.
	first accountMap[uint32]
	count uint64
	// onPage has the labels of the accounts on the current page. Its memory is reused.
	onPage [accountsPerPage]format.Labels
}

// PinLabels makes the pinned accounts come with their labels. Call it right after PinAccounts.
func (s *State) PinLabels(p *Pinned, lock sync.Locker) {
	l := &pinnedLabels{table: s.labels.table, view: s.space.ViewOf(lock, tableLabels)}
	slot := uint32(0)
	p.labels = l
	p.sides = append(p.sides, sideView{s.space.ViewOf(lock, tableLabels), labelBytes, func(rec []byte) {
		if rec[offLabelFirst] != 0 {
			l.first.add(le.Uint32(rec[offLabelAccount:]), slot)
			l.count++
		}
		slot++
	}})
}

// readPage copies the labels of the page that begins with an account. The caller has shared access.
func (l *pinnedLabels) readPage(account uint32) {
	if l == nil {
		return
	}
	buf := make([]byte, labelBytes)
	record := func(slot uint64) []byte { return l.view.Record(l.table, slot, buf) }
	for i := range uint32(accountsPerPage) {
		l.onPage[i] = l.onPage[i][:0]
		if first, ok := l.first.get(account + i); ok {
			l.onPage[i] = appendChain(l.onPage[i], first, record)
		}
	}
}

// of returns the labels of an account on the current page.
func (l *pinnedLabels) of(account uint32) format.Labels {
	if l == nil || len(l.onPage[account%accountsPerPage]) == 0 {
		return nil
	}
	return slices.Clone(l.onPage[account%accountsPerPage])
}
