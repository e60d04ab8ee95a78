package node

import (
	"fmt"
	"strings"
	"time"
)

// notes returns additions to the status sentence: what an operator should take care of before it
// causes harm.
func (mo *monitoring) notes() (notes []string) {
	if note := mo.addresses.note(); note != "" {
		notes = append(notes, note)
	} else if len(mo.drift.drifted) > 0 {
		notes = append(notes, "its configuration has changed since its last good run ("+strings.Join(keysOf(mo.drift.drifted), ", ")+
			"): if that was intended, there is nothing to do, and this note ends with its next start; "+
			"otherwise restore the old values, which ballast cluster doctor shows, and restart it")
	}
	if mo.room.space != nil {
		if note := mo.room.spaceNote(); note != "" {
			notes = append(notes, note)
		}
	}
	notes = append(notes, mo.backfilling.growthNotes()...)
	if note := mo.memory.memoryNote(); note != "" {
		notes = append(notes, note)
	}
	if note := mo.census.advice.Load(); note != nil && *note != "" {
		notes = append(notes, *note)
	}
	if mo.raft != nil {
		notes = append(notes, mo.restoreNotes()...)
	}
	if mo.integrity.comparer != nil {
		notes = append(notes, mo.integrity.comparer.Notes()...)
	}
	if mo.integrity.snapshotChecker != nil {
		notes = append(notes, mo.integrity.snapshotChecker.Notes()...)
	}
	if mo.leadership.preference != nil {
		notes = append(notes, mo.leadership.notes()...)
	}
	if mo.TLS == nil {
		return notes
	}
	const day, renew = 24 * time.Hour, ": renew it (ballast certs renew)"
	certificate := mo.TLS.Certificate()
	switch left := time.Until(certificate.NotAfter); {
	case !endsSoon(certificate):
	case left < 0:
		notes = append(notes, "its certificate has expired, and new connections to it are refused"+renew)
	case left < 2*day:
		notes = append(notes, fmt.Sprintf("its certificate ends in %v%s", left.Round(time.Minute), renew))
	default:
		notes = append(notes, fmt.Sprintf("its certificate ends in %d days%s", int(left/day), renew))
	}
	return notes
}
