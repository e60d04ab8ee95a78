package ledger

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// An account's labels are one text, a format.Labels, which is cut into a chain of records:
//
//	index 8 | account 4 | next record + 1, or 0 4 | first 1 | length, 0: free 1 | text 46
//
// A change frees the whole chain and writes a new one. Freeing clears a record, so the pages have
// no value that was removed.
const (
	labelBytes      = 64
	offLabelAccount = 8
	offLabelNext    = 12
	offLabelFirst   = 16
	offLabelLen     = 17
	offLabelText    = 18
)

// labelTable is the table of labels with its derived index.
type labelTable struct {
	slotTable
	// erasures has at most one record, whose index is that of the newest erasure: see labels.go.
	erasures *page.Table
	chains   accountMap[labelChain]
}

// labelChain is an account's first record, and the signature of its labels.
type labelChain struct {
	signature uint64
	first     uint32
}

// signatureOf returns a Bloom filter of labels. A search reads only the records of accounts whose
// signature has all the bits of the wanted one.
func signatureOf(labels format.Labels) (signature uint64) {
	for key, value := range labels.All() {
		seed, _ := page.Hash(0, key)
		hash, _ := page.Hash(seed, value)
		signature |= 1<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63)
	}
	return signature
}

func (t *labelTable) forgetDerived() {
	t.slotTable.forgetDerived()
	t.chains = accountMap[labelChain]{}
}

// appendOf appends the labels of an account to dst.
func (t *labelTable) appendOf(dst format.Labels, account uint32) format.Labels {
	if chain, ok := t.chains.get(account); ok {
		return appendChain(dst, chain.first, t.table.Get)
	}
	return dst
}

func appendChain(dst format.Labels, first uint32, record func(slot uint64) []byte) format.Labels {
	for next := first + 1; next != 0; {
		rec := record(uint64(next - 1))
		dst = append(dst, rec[offLabelText:][:rec[offLabelLen]]...)
		next = le.Uint32(rec[offLabelNext:])
	}
	return dst
}

// replace gives an account other labels.
func (t *labelTable) replace(account uint32, labels format.Labels, index uint64) {
	if chain, ok := t.chains.get(account); ok {
		t.chains.remove(account)
		for next := chain.first + 1; next != 0; {
			slot := next - 1
			next = le.Uint32(t.table.Get(uint64(slot))[offLabelNext:])
			t.release(slot, index)
		}
	}
	next := uint32(0)
	for i, piece := range slices.Backward(slices.Collect(slices.Chunk(labels, labelBytes-offLabelText))) {
		slot, rec := t.next(index)
		le.PutUint32(rec[offLabelAccount:], account)
		le.PutUint32(rec[offLabelNext:], next)
		rec[offLabelFirst] = bit(i == 0)
		rec[offLabelLen] = byte(copy(rec[offLabelText:], piece))
		t.table.End(uint64(slot), index)
		next = slot + 1
	}
	if next != 0 {
		t.chains.add(account, labelChain{signatureOf(labels), next - 1})
	}
}

func (s *State) rebuildLabels(pause *yielder) error {
	t := &s.labels
	var labels format.Labels
	unreached := t.table.Len()
	for slot := range uint32(t.table.Len()) {
		if err := pause.next(); err != nil {
			return err
		}
		rec := t.table.Get(uint64(slot))
		if rec[offLabelLen] == 0 {
			t.free.push(heapItem{key: int64(slot), slot: slot})
			unreached--
		}
		if rec[offLabelFirst] == 0 {
			continue
		}
		account := le.Uint32(rec[offLabelAccount:])
		length, whole := t.lengthOf(slot, account)
		if whole {
			labels = appendChain(labels[:0], slot, t.table.Get)
		}
		if _, twice := t.chains.get(account); twice || !whole || !labels.Valid() || uint64(account) >= s.accounts.Len() {
			return stateError("the labels of account %d, from record %d on, are invalid or occur twice", account, slot)
		}
		t.chains.add(account, labelChain{signatureOf(labels), slot})
		unreached -= length
	}
	if unreached != 0 || t.erasures.Len() > 1 {
		return stateError("%d records of labels belong to no account, and there are %d records of erasures", unreached, t.erasures.Len())
	}
	return nil
}

// lengthOf returns the number of records in a chain. It returns false if one of them is not the
// account's, or if the chain does not end.
func (t *labelTable) lengthOf(first, account uint32) (length uint64, whole bool) {
	for next := first + 1; next != 0; length++ {
		if uint64(next) > t.table.Len() || length == t.table.Len() {
			return 0, false
		}
		rec := t.table.Get(uint64(next - 1))
		if n := rec[offLabelLen]; n == 0 || n > labelBytes-offLabelText || le.Uint32(rec[offLabelAccount:]) != account {
			return 0, false
		}
		next = le.Uint32(rec[offLabelNext:])
	}
	return length, true
}
