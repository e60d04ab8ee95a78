package ledger

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
)

// A policy's memory has its last paid top-ups one by one. The archive has all earlier ones in
// batches, so that a new limit counts them too. A batch counts from the time of its newest top-up,
// so a limit may count too much for a while, but never too little.

// topUpBatch is paid top-ups that follow each other.
type topUpBatch struct {
	at, amount int64
	count      uint32
}

// topUpArchive has its newest batch first, and ends in zeros.
type topUpArchive [26]topUpBatch

const batchBytes = 20

func (a *topUpArchive) decode(rec []byte) {
	for i := range a {
		b := rec[batchBytes*i:]
		a[i] = topUpBatch{at: i64(b), amount: i64(b[8:]), count: le.Uint32(b[16:])}
	}
}

func (a *topUpArchive) encode(rec []byte) {
	for i, batch := range a {
		b := rec[batchBytes*i:]
		putI64(b, batch.at)
		putI64(b[8:], batch.amount)
		le.PutUint32(b[16:], batch.count)
	}
}

// add takes a top-up that is newer than all in the archive. If the oldest batch may still count,
// two batches are joined to make room.
func (a *topUpArchive) add(t countedTopUp, now int64) {
	batches := slices.Insert(slices.Clone(a[:]), 0, topUpBatch{at: t.at, amount: t.amount, count: 1})
	if oldest := a[len(a)-1].at; oldest != 0 && now-oldest <= limits.MaxCapWindow {
		i := closestBatches(batches, now)
		batches[i].amount = saturatingAdd(batches[i].amount, batches[i+1].amount)
		batches[i].count += batches[i+1].count
		batches = slices.Delete(batches, i+1, i+2)
	}
	copy(a[:], batches)
}

// closestBatches returns the first of the two neighbours that span the least time for their age.
// The time of the next batch is the earliest at which they can have begun.
func closestBatches(batches []topUpBatch, now int64) (first int) {
	ageOverSpan := func(i int) int64 {
		const precision = 1024
		return (now - batches[i].at) / ((batches[i].at-batches[i+2].at)/precision + 1)
	}
	for i := range len(batches) - 2 {
		if ageOverSpan(i) > ageOverSpan(first) {
			first = i
		}
	}
	return first
}

// countedBy returns what the batches add to one of a policy's limits.
func (a *topUpArchive) countedBy(limit int) (list []countedTopUp) {
	for _, b := range a {
		if b.at != 0 {
			list = append(list, countedTopUp{b.at, [format.MaxCaps]int64{format.CapCount: int64(b.count), format.CapSum: b.amount}[limit]})
		}
	}
	return list
}
