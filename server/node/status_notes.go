package node

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

// notes returns additions to the status sentence: what an operator should take care of before it
// causes harm.
func (mo *monitoring) notes() []string {
	notes := slices.Concat(
		[]string{cmp.Or(mo.parts.member.Note(), mo.drift.note()), mo.room.Note()},
		mo.parts.history.GrowthNotes(),
		[]string{mo.memory.monitor.Note(), mo.parts.census.Note()},
		mo.restoreNotes(), mo.parts.checker.Notes(), mo.leadership.notes(),
		[]string{certificateNote(mo.TLS)},
	)
	return slices.DeleteFunc(notes, func(note string) bool { return note == "" })
}

// note names the keys that have changed, or returns "".
func (dr *drift) note() string {
	if len(dr.drifted) == 0 {
		return ""
	}
	return "its configuration has changed since its last good run (" + strings.Join(keysOf(dr.drifted), ", ") +
		"): if that was intended, there is nothing to do, and this note ends with its next start; " +
		"otherwise restore the old values, which ballast cluster doctor shows, and restart it"
}

// certificateNote warns of a certificate that ends soon, or returns "". store may be nil.
func certificateNote(store *tlsauth.Store) string {
	if store == nil {
		return ""
	}
	const day, renew = 24 * time.Hour, ": renew it (ballast certs renew)"
	certificate := store.Certificate()
	switch left := time.Until(certificate.NotAfter); {
	case !endsSoon(certificate):
		return ""
	case left < 0:
		return "its certificate has expired, and new connections to it are refused" + renew
	case left < 2*day:
		return fmt.Sprintf("its certificate ends in %v%s", left.Round(time.Minute), renew)
	default:
		return fmt.Sprintf("its certificate ends in %d days%s", int(left/day), renew)
	}
}
