package ids

import "github.com/ballastdb/ballast/fsm/format"

// LookAhead prepares a state for each of the next operations. It loads the lines of the indexes
// that they need, so that the waits for memory overlap. The caller must store the result, or the
// compiler removes those loads.
func (s *Store) LookAhead(ops []format.Operation, states []OpState) (loaded uint64) {
	refused := s.byRefusedKey.Len() > 0
	for i := range states {
		m, op := &states[i], &ops[i]
		m.key = keyOfOperation(op)
		if s.lookups.on && m.key.how == keyDigest {
			m.key.ignoreCase(op.ID)
		}
		m.hash = m.key.hash(s.byKey)
		m.home = s.byKey.Home(m.hash)
	}
	// These loops do nothing but load, because a processor looks only a few hundred instructions
	// past a load that it waits for.
	for i := range states {
		loaded ^= states[i].home.Load()
	}
	for i := 0; refused && i < len(states); i++ {
		loaded ^= s.byRefusedKey.Home(states[i].hash).Load()
	}
	for i := range states {
		if m := &states[i]; m.home.Full() {
			loaded ^= s.byKey.Beyond(m.hash).Load()
		}
	}
	return loaded
}

// RememberNew records that a single operation took effect, for which IsNew has returned true.
func (s *Store) RememberNew(op *format.Operation, m *OpState, res *format.Result) {
	issuedAt := op.IssuedAt
	if s.lookups.on {
		issuedAt = 0
	}
	s.unit.buf = format.AppendPayload(s.unit.buf[:0], op, issuedAt)
	m.payload = payloadHash(s.unit.buf)
	m.hasPrior = false
	s.rememberDone(m, op, res, max(s.log.Time, op.IssuedAt))
	s.trim(&s.done, s.done.max, dropsPerDone)
}

// IsNew reports whether nothing is known about the id and the operation was issued well after
// every horizon. If it returns false, Begin must decide.
func (s *Store) IsNew(op *format.Operation, m *OpState) bool {
	if _, likely := s.byKey.First(m.hash); likely && s.tookEffect(m) {
		return false
	}
	if s.byRefusedKey.Len() > 0 {
		if _, known := s.byRefusedKey.First(m.hash); known {
			return false
		}
	}
	if len(s.byCall) > 0 && s.byCall[m.key] != nil {
		return false
	}
	if s.lookups.on && (!op.UUID && m.key.how == keyUUID || op.Found != nil || !s.surelyNew(op, &m.key)) {
		return false
	}
	return op.IssuedAt >= s.SureHorizon() && op.IssuedAt-s.log.Time <= maxAhead
}

// tookEffect reports whether the operation with this id took effect, and not just another one with
// a similar hash.
func (s *Store) tookEffect(m *OpState) bool {
	p := probe{s: s, key: &m.key}
	_, known := s.byKey.Find(m.hash, p.sameDone)
	return known
}
