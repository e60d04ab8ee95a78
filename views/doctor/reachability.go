package doctor

import (
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/grpctext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// slowWay is how long a connection and one request may take before it is reported.
const slowWay = 500 * time.Millisecond

// checkWays checks whether every member reaches every other. A halted member is refused because of
// its history, not by the network.
func checkWays(c *diagnosis) {
	for _, m := range c.examined() {
		if conditions.Halted(m.Status) {
			continue
		}
		for _, name := range c.tried(m) {
			c.way(m, name)
		}
	}
}

// tried returns the members that one member tried to reach, each once.
func (c *diagnosis) tried(m *Member) (names []string) {
	seen := map[string]bool{}
	for _, r := range m.Examination.GetReaches() {
		if !seen[r.GetName()] {
			seen[r.GetName()] = true
			names = append(names, r.GetName())
		}
	}
	return names
}

// way reports problems with the connections from one member to another. If no member reaches it,
// that is reported once, by silent.
func (c *diagnosis) way(from *Member, to string) {
	var lost []string
	loaded := c.overloaded(from.Name) || c.overloaded(to)
	member, slowest := false, time.Duration(0)
	for _, r := range from.Examination.GetReaches() {
		switch {
		case r.GetName() != to:
		case loaded && (r.GetTook() != nil || strings.HasPrefix(r.GetError(), "no answer within")): // the load explains delays
		case r.GetTook() == nil:
			why := r.GetError()
			if misled := grpctext.Misled(r.GetAddress(), why); misled != "" {
				why = misled
			}
			lost = append(lost, fmt.Sprintf("%s address %s (%s)", wayText(r.GetWay()), r.GetAddress(), why))
			member = member || r.GetWay() == ballastv1.Way_WAY_MEMBER
		default:
			slowest = max(slowest, r.GetTook().AsDuration())
		}
	}
	other := c.named(to)
	if other != nil && OldAddress(other.Status) != "" {
		return // checkAddresses reports it
	}
	downOrStarting := other != nil && (other.Status == nil || Starts(other.Status))
	if len(lost) > 0 && downOrStarting && len(c.reachedBy(to)) == 0 {
		return
	}
	switch {
	case len(lost) > 0:
		c.add(conditions.Unreachable.New("it cannot reach %s: %s", to, strings.Join(lost, "; ")).About(from.Name).
			CriticalIf(member && (from.Name == c.Leader || to == c.Leader)))
	case slowest >= slowWay:
		c.add(conditions.SlowWay.New("it takes %s to reach %s", slowest.Round(time.Millisecond), to).About(from.Name))
	}
}

func wayText(w ballastv1.Way) string {
	return strings.ToLower(strings.TrimPrefix(w.String(), "WAY_"))
}
