package scriptcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// Marker is what a script leaves in Redis to recognise a repeated call.
type Marker struct {
	scripts.Place
	// Type is the type of the key, as Redis names it: string, hash or set.
	Type string
	// Value is what the script stores; empty if that depends on the call or on the clock.
	Value string
	// Compares means that the script takes a call for new if the marker has another value.
	Compares bool
	// Lifetime is after how long the key expires; 0 if it does not, or if that depends on the call.
	Lifetime time.Duration
	// Permanent means that the key does not expire, whatever the call.
	Permanent bool
}

// FindMarker runs a declared script, and returns the marker that stands for its id.
func FindMarker(ctx context.Context, source string, declared scripts.Script) (Marker, error) {
	if source == "" {
		return Marker{}, errors.New("the script's text is missing. Put it into the field \"source\", or into a .lua file beside the declarations")
	}
	s, err := newSurvey(ctx, source, append(declared.Required(), declared.ID)...)
	if err != nil {
		return Marker{}, fmt.Errorf("the script checker cannot run the script: %w", err)
	}
	defer s.close()
	first := s.observe(ctx, s.baselineOf(s.probe), s.probe)
	found := s.placesWhere(func(p *place) bool {
		return p.isMarker() && first.after[p.cell(s.probe)] != "" && sameInputs(p.Inputs(), declared.ID.Inputs())
	})
	// Of several, the one that the declaration spells out is meant.
	if i := slices.IndexFunc(found, func(p *place) bool { return idOf(p).Of(s.probe) == declared.ID.Of(s.probe) }); i >= 0 {
		found = found[i : i+1]
	}
	if len(found) != 1 {
		return Marker{}, fmt.Errorf("the script has no single key, field or set member that records its id (%s): "+
			"the name must be built from exactly the same inputs as the id. "+
			"Use the id from the draft that ballast redis scripts writes", declared.ID)
	}
	p := found[0]
	m := Marker{Place: p.Place, Type: map[cellKind]string{stringCell: "string", hashCell: "hash", setCell: "set"}[p.kind]}
	value, lifetime := first.after[p.cell(s.probe)], s.lifetime(p.cell(s.probe))

	other := s.renewed(s.probe, s.inputs()...)
	s.seconds += 1001
	if s.observe(ctx, s.baselineOf(other), other).after[p.cell(other)] == value {
		m.Value = value
	}
	if s.lifetime(p.cell(other)) == lifetime {
		m.Lifetime, m.Permanent = lifetime, lifetime == 0
	}
	m.Compares = m.Value != "" && s.overlooks(ctx, p, declared.Account)
	return m, s.err
}

// overlooks reports whether the script changes a balance although its marker exists, with a number
// or a text that another script may have stored.
func (s *survey) overlooks(ctx context.Context, marker *place, balance scripts.Place) bool {
	return slices.ContainsFunc([]string{"0", "other"}, func(value string) bool {
		state := s.baselineOf(s.probe)
		state[marker.cell(s.probe)] = value
		o := s.observe(ctx, state, s.probe)
		return slices.ContainsFunc(o.cells, func(c cell) bool {
			return c.key == balance.Key.Of(s.probe) && c.field == balance.Field.Of(s.probe) && o.changed(c)
		})
	})
}

func sameInputs(a, b []scripts.Term) bool {
	lacks := func(in, of []scripts.Term) bool {
		return slices.ContainsFunc(of, func(t scripts.Term) bool { return !slices.Contains(in, t) })
	}
	return !lacks(a, b) && !lacks(b, a)
}
