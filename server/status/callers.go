package status

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// CallerFacts name callers, so a tenant must not see them.
type CallerFacts struct {
	// AccessDigest is equal on members that admit the same callers; 0 without TLS.
	AccessDigest uint32
	// Failures has the calls that failed on their way in, the worst series first.
	Failures []callfailures.Series
	// Overload is nil unless the member keeps shedding work.
	Overload *callfailures.Overload
	// Sheds means that the member has lately shed work, however briefly.
	Sheds bool
	// Ending has the callers whose certificates end soon, each with that time.
	Ending map[tlsauth.Identity]time.Time
}

// maxCallersShown bounds the conditions of each kind about callers. The metrics have all callers.
const maxCallersShown = 5

// ofCallers names the callers that overload the member, keep failing, or soon will fail.
func ofCallers(f CallerFacts, now time.Time) (found []conditions.Condition) {
	if o := f.Overload; o != nil {
		found = append(found, conditions.Overloaded.New("it is overloaded, and has been shedding calls or connections for %s; busiest hosts: %s",
			o.Length.Round(time.Second), strings.Join(o.Busiest, ", ")))
	}
	for _, s := range f.Failures {
		ofOverload := s.Cause == callfailures.Overloaded || s.Cause == callfailures.Deadline && f.Overload != nil
		if s.Persistent && !ofOverload && len(found) < maxCallersShown {
			found = append(found, conditions.CallerFails.New("%d calls of %s to its %s port have failed in %s, the last from %s: %s",
				s.Streak, callerText(s.Caller), s.Port, time.Since(s.Since).Round(time.Second), s.Host, s.Cause.Text()).
				Advise("%s", s.Cause.Remedy()))
		}
	}
	soonest := slices.SortedFunc(maps.Keys(f.Ending), func(a, b tlsauth.Identity) int {
		return cmp.Or(f.Ending[a].Compare(f.Ending[b]), cmp.Compare(a.Path(), b.Path()))
	})
	for _, id := range soonest[:min(len(soonest), maxCallersShown)] {
		found = append(found, conditions.CallerCertificateEnding.New("the certificate of the caller %s %s",
			id.Path(), conditions.Expiry(f.Ending[id].Sub(now))))
	}
	return found
}

func callerText(caller string) string {
	switch caller {
	case callfailures.Unknown:
		return "unknown callers"
	case callfailures.Other:
		return "other callers"
	}
	return caller
}

// isBusy reports whether the member has no time for some of its work, however briefly.
func (f *Facts) isBusy() bool {
	return f.Callers.Sheds || slices.ContainsFunc(f.Connections, func(port connlimit.Stats) bool { return port.Congested })
}
