package ids

import (
	"iter"

	"github.com/ballastdb/ballast/fsm/format"
)

// Refusal is an operation that was refused.
type Refusal struct {
	ID, Reference string // of the operation
	// Time is the log time of the refusal, or the operation's issued_at if that is later.
	Time int64
	Kind format.Kind
	format.Result
	// Place counts the records of the bucket in which it was found, from 1. It is the same on all
	// members.
	Place uint64
}

// RefusalsAt yields the remembered refusals that name the account at slot, newest first. It
// begins below a Place, or with 0 at the newest.
func (s *Store) RefusalsAt(slot uint32, below uint64) iter.Seq[Refusal] {
	return func(yield func(Refusal) bool) {
		q := &s.refused[BucketOf(CellOf(s.books.AccountID(slot)))]
		for pos, r := range q.refusals(below) {
			if r.account() == slot+1 && !r.repeats() && !yield(q.refusalAt(pos)) {
				return
			}
		}
	}
}

// RefusalsWith yields the refusals in a bucket that have this operation id or reference, newest
// first. For an operation that was refused with its group, it yields the refusal that caused that,
// or the zero value if that is not known. below is as for RefusalsAt.
func (s *Store) RefusalsWith(text []byte, bucket int, below uint64) iter.Seq[Refusal] {
	return func(yield func(Refusal) bool) {
		key, q := s.keyFor(text), &s.refused[bucket]
		var texts []byte
		for pos, r := range q.refusals(below) {
			texts = q.textsAt(texts[:0], pos)
			_, reference, _ := cutTexts(texts)
			if r.repeats() || !r.matches(&key) && (len(reference) == 0 || string(reference) != string(text)) {
				continue
			}
			refusal := q.refusalAt(pos)
			if r.code() == format.CodeGroupRefused {
				refusal = s.causeOf(r)
				refusal.Place = pos + 1
			}
			if !yield(refusal) {
				return
			}
		}
	}
}

// CauseOf returns the refusal for which the operation with this id was refused with its group, or
// the zero value if that is not known.
func (s *Store) CauseOf(id []byte) format.Result {
	r, _ := s.recordOfID(id)
	if r == nil {
		return format.Result{}
	}
	return s.causeOf(r).Result
}

// causeOf returns the refusal that caused a GROUP_REFUSED, or the zero value if that is not
// remembered or the group has had another attempt since.
func (s *Store) causeOf(r record) Refusal {
	k, known := r.cause()
	if !known || r.overruled() {
		return Refusal{}
	}
	if p, _ := s.probeKey(k, func() uint64 { return 0 }); p.normal != nil {
		q := &s.refused[p.normalAt>>bucketPosBits]
		return q.refusalAt(q.position(p.normalAt))
	}
	return Refusal{}
}

// refusals yields the positions and records of a bucket's refusals, newest first. below is as for
// RefusalsAt.
func (q *idQueue) refusals(below uint64) iter.Seq2[uint64, record] {
	return func(yield func(uint64, record) bool) {
		end := q.Tail()
		if below != 0 {
			end = min(end, below-1)
		}
		for pos := end; pos > q.Head(); {
			pos--
			if r := record(q.Get(pos)); !r.isText() && !yield(pos, r) {
				return
			}
		}
	}
}

// textsAt appends the texts of the refusal at pos to dst.
func (q *idQueue) textsAt(dst []byte, pos uint64) []byte {
	for pos++; pos < q.Tail() && record(q.Get(pos)).isText(); pos++ {
		piece := q.Get(pos)
		dst = append(append(dst, piece[offKey:offKeep]...), piece[offFailed:offHow]...)
	}
	return dst
}

// repeats reports whether a record only says that a later call got an earlier refusal again.
func (r record) repeats() bool {
	return r.exact() && !r.byContent() && r.code() != format.CodeConflict && r.code() != format.CodeTooEarly
}

func (q *idQueue) refusalAt(pos uint64) Refusal {
	r := record(q.Get(pos))
	k := r.key()
	id, reference, terms := cutTexts(q.textsAt(nil, pos))
	refusal := Refusal{ID: k.id() + string(id), Reference: string(reference), Time: r.keep(), Kind: r.kind(), Result: r.result()}
	refusal.CapTerms, refusal.Place = terms, pos+1
	return refusal
}

// id returns the operation id behind a key. It is empty if the key is a digest.
func (k *key) id() string {
	switch k.how {
	case keyUUID:
		return string(format.AppendUUID(nil, k.b[:]))
	case keyDigest:
		return ""
	}
	return string(k.b[:k.how])
}

// A refusal's record has no room for texts. The records that follow it in its queue hold them, in
// pieces:
//
//	length 1 | id, if the key is a digest | length 1 | reference | capTerms, if it has any | zeros
//
// Such a record has the refusal's keep time, cell and code. The text is in the places of the key
// and payload, and in those from offFailed to offHow.
//
// One such record follows an operation that took effect if its answer has restricted credit. That
// is in the place of the key.
func (r record) isText() bool { return r[offHow] == keyText }

func cutTexts(text []byte) (id, reference []byte, terms format.CapTerms) {
	if len(text) == 0 {
		return nil, nil, terms
	}
	end := 1 + int(text[0])
	id, text = text[1:end], text[end:]
	end = 1 + int(text[0])
	return id, text[1:end], format.DecodeCapTerms(text[end:])
}

// rememberTexts stores the texts of a refusal that was just recorded. It returns the number of
// records.
func (s *Store) rememberTexts(m *OpState, op *format.Operation, res *format.Result, keep int64, cell uint16) (n int) {
	id := op.ID
	if m.key.how != keyDigest {
		id = nil
	}
	hasTerms := res.CapTerms != format.CapTerms{}
	if !s.lookups.on || res.Code == format.CodeGroupRefused || len(id)+len(op.Reference) == 0 && !hasTerms {
		return 0
	}
	text := append(append([]byte{byte(len(id))}, id...), byte(len(op.Reference)))
	text = append(text, op.Reference...)
	if hasTerms {
		text = res.CapTerms.Append(text)
	}
	q := &s.refused[BucketOf(cell)]
	for ; len(text) > 0; n++ {
		pos, r := q.Append(s.log.Index)
		text = text[copy(r[offKey:offKeep], text):]
		text = text[copy(r[offFailed:offHow], text):]
		putI64(r[offKeep:], keep)
		le.PutUint16(r[offCell:], cell)
		r[offHow] = keyText
		le.PutUint16(r[offCode:], uint16(res.Code))
		q.End(pos, s.log.Index)
	}
	return n
}
