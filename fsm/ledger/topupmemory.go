package ledger

import (
	"crypto/sha256"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// topUpMemory is what a policy remembers from cluster version 13 on, whatever its terms are. Each
// list has its newest item first, and ends in zeros. fsm/ledger/README.md has the table.
type topUpMemory struct {
	// pausedAt is the log time at which the present pause began; 0: not known, or no pause.
	pausedAt int64
	// reason is that of the last decline, and reasonCard the card that was declined.
	reason     string
	reasonCard cardHash
	// deadCards have had a final decline.
	deadCards [4]cardHash
	// declinedAt has the log times of declines, on any card.
	declinedAt [cardTestDeclines]int64
	// tries has the log times at which the present card's declined top-ups were opened.
	tries [16]int64
	// paid has the top-ups that have succeeded.
	paid [16]countedTopUp

	laterMemory
}

// laterMemory is what cluster version 14 has added to a memory. It has a record of its own.
type laterMemory struct {
	// statesCount is set if a caller has stated a count that looks like the default.
	statesCount bool
	// approvedDebt is what is left of the debt that staff have let top-ups pay.
	approvedDebt int64
	archive      topUpArchive
}

// countedTopUp is an amount with the log time from which it counts against a limit.
type countedTopUp struct{ at, amount int64 }

// cardHash stands for a payment reference. It is never 0.
type cardHash uint64

func hashOfCard(payment []byte) cardHash {
	sum := sha256.Sum256(payment)
	return cardHash(le.Uint64(sum[:]) | 1)
}

// pushFront adds a list's newest item, and drops its oldest.
func pushFront[T any](list []T, item T) {
	copy(list[1:], list)
	list[0] = item
}

// Places in the record of a memory.
const (
	offMemoryReasonLen = 12
	offMemoryIsLater   = 13
	offMemoryDeadCards = 32
	offMemoryReason    = 64
	offMemoryDeclines  = 128
	offMemoryTries     = 168
	offMemoryPaid      = 296
)

// Places in the record of a laterMemory.
const (
	offLaterStatesCount  = 14
	offLaterApprovedDebt = 16
	offLaterArchive      = 24
)

func (m *topUpMemory) decode(rec []byte) {
	m.pausedAt, m.reasonCard = i64(rec[16:]), cardHash(le.Uint64(rec[24:]))
	m.reason = string(rec[offMemoryReason:][:rec[offMemoryReasonLen]])
	for i := range m.deadCards {
		m.deadCards[i] = cardHash(le.Uint64(rec[offMemoryDeadCards+8*i:]))
	}
	for i := range m.declinedAt {
		m.declinedAt[i] = i64(rec[offMemoryDeclines+8*i:])
	}
	for i := range m.tries {
		m.tries[i] = i64(rec[offMemoryTries+8*i:])
	}
	for i := range m.paid {
		m.paid[i] = countedTopUp{i64(rec[offMemoryPaid+16*i:]), i64(rec[offMemoryPaid+16*i+8:])}
	}
}

func (m *topUpMemory) encode(rec []byte, account uint32) {
	le.PutUint32(rec[8:], account)
	putI64(rec[16:], m.pausedAt)
	le.PutUint64(rec[24:], uint64(m.reasonCard))
	clear(rec[offMemoryReason:offMemoryDeclines])
	rec[offMemoryReasonLen] = byte(copy(rec[offMemoryReason:offMemoryDeclines], m.reason))
	for i, card := range m.deadCards {
		le.PutUint64(rec[offMemoryDeadCards+8*i:], uint64(card))
	}
	for i, at := range m.declinedAt {
		putI64(rec[offMemoryDeclines+8*i:], at)
	}
	for i, at := range m.tries {
		putI64(rec[offMemoryTries+8*i:], at)
	}
	for i, t := range m.paid {
		putI64(rec[offMemoryPaid+16*i:], t.at)
		putI64(rec[offMemoryPaid+16*i+8:], t.amount)
	}
}

func (m *laterMemory) decode(rec []byte) {
	m.statesCount, m.approvedDebt = rec[offLaterStatesCount] != 0, i64(rec[offLaterApprovedDebt:])
	m.archive.decode(rec[offLaterArchive:])
}

func (m *laterMemory) encode(rec []byte, account uint32) {
	le.PutUint32(rec[8:], account)
	rec[offMemoryIsLater], rec[offLaterStatesCount] = 1, bit(m.statesCount)
	putI64(rec[offLaterApprovedDebt:], m.approvedDebt)
	m.archive.encode(rec[offLaterArchive:])
}

// memoryTable is the table of memories. An account gets each of its two records when its policy
// first has something to remember there, and keeps it forever.
type memoryTable struct {
	table               *page.Table
	byUser, laterByUser map[uint32]uint32 // account's slot -> record's slot
}

func (b *memoryTable) forgetDerived() {
	b.byUser, b.laterByUser = map[uint32]uint32{}, map[uint32]uint32{}
}

// get returns an account's memory, which is empty if it has no record.
func (b *memoryTable) get(account uint32) (m topUpMemory) {
	if slot, ok := b.byUser[account]; ok {
		m.decode(b.table.Get(uint64(slot)))
	}
	if slot, ok := b.laterByUser[account]; ok {
		m.laterMemory.decode(b.table.Get(uint64(slot)))
	}
	return m
}

// put stores an account's memory if it has changed.
func (b *memoryTable) put(account uint32, m *topUpMemory, index uint64) {
	stored := b.get(account)
	if m.laterMemory != stored.laterMemory {
		b.write(b.laterByUser, account, m.laterMemory.encode, index)
		stored.laterMemory = m.laterMemory
	}
	if *m != stored {
		b.write(b.byUser, account, m.encode, index)
	}
}

// write changes or adds an account's record. slots is the index of that kind of record.
func (b *memoryTable) write(slots map[uint32]uint32, account uint32, encode func(rec []byte, account uint32), index uint64) {
	if slot, ok := slots[account]; ok {
		encode(b.table.Begin(uint64(slot)), account)
		b.table.End(uint64(slot), index)
		return
	}
	slot, rec := b.table.Append(index)
	encode(rec, account)
	b.table.End(slot, index)
	slots[account] = uint32(slot)
}

// memoryOf returns the unit's working copy of a policy's memory. Before cluster version 13 it is
// empty, and must stay so.
func (u *unit) memoryOf(p *policyDraft) *topUpMemory {
	if p.memory == nil {
		p.memory = new(u.state.memories.get(p.account))
	}
	return p.memory
}

func (s *State) rebuildMemories(pause *yielder) error {
	b := &s.memories
	for slot := range b.table.Len() {
		if err := pause.next(); err != nil {
			return err
		}
		rec := b.table.Get(slot)
		account, slots := le.Uint32(rec[8:]), b.byUser
		if rec[offMemoryIsLater] != 0 {
			slots = b.laterByUser
		}
		if _, twice := slots[account]; twice || uint64(account) >= s.accounts.Len() || rec[offMemoryReasonLen] > format.MaxReasonLen {
			return stateError("the memory %d of a policy is a duplicate, has an overlong reason, or names account %d, "+
				"which is not among the %d accounts", slot, account, s.accounts.Len())
		}
		slots[account] = uint32(slot)
	}
	return nil
}
