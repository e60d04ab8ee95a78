package ledger

import (
	"slices"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// Limits of zones.
const (
	maxZones = 4096
)

// zoneTable holds the zones that operations have named. fsm/ledger/README.md has the layout.
type zoneTable struct {
	table  *page.Table
	zones  []*Zone // by slot; a Zone is replaced, never changed
	byName map[string]uint32
}

func (t *zoneTable) forgetDerived() {
	t.zones = nil
	t.byName = map[string]uint32{}
}

// Places in a zone's record.
const (
	offZoneShiftCount = 8
	offZoneNameLen    = 9
	offZoneName       = 16
	offZoneShifts     = offZoneName + MaxZoneName
)

// at returns the zone of a calendar.
func (t *zoneTable) at(c *calendar) *Zone {
	if c.zone == 0 {
		return nil
	}
	return t.zones[c.zone-1]
}

// calendarOf returns the stored form of an operation's schedule, or false if the table of zones was
// full. If it names no zone, it keeps that of the calendar that it replaces: a caller that only
// changes an amount must not start new periods. The anchor is 0 if the schedule has none.
func (t *zoneTable) calendarOf(v *Schedule, replaced calendar) (calendar, bool) {
	c := calendar{period: v.Period, length: v.Length, anchor: v.From}
	switch slot, known := t.byName[v.Zone]; {
	case v.Zone == "":
		c.zone = replaced.zone
	case known:
		c.zone = slot + 1
	case v.Zone != UTC:
		return c, false
	}
	if v.Unconverted {
		convert, seconds := t.at(&c).LocalOf, v.From/int64(time.Second)
		if v.Period == PeriodFixed {
			convert = t.at(&c).InstantOf
		}
		c.anchor += (convert(seconds) - seconds) * int64(time.Second)
	}
	return c, true
}

func (t *zoneTable) scheduleOf(c *calendar) Schedule {
	v := Schedule{Period: c.period, Length: c.length, From: c.anchor}
	if z := t.at(c); z != nil {
		v.Zone = z.Name
	}
	return v
}

// holds reports whether a calendar from a record is valid.
func (t *zoneTable) holds(c *calendar) bool {
	v := Schedule{Period: c.period, Length: c.length}
	return v.Validate() == nil && c.anchor > 0 && int(c.zone) <= len(t.zones)
}

// HasZone reports whether the state has exactly these rules for a zone.
func (s *State) HasZone(z *Zone) bool {
	slot, ok := s.zones.byName[z.Name]
	return ok && slices.Equal(s.zones.zones[slot].Shifts, z.Shifts)
}

// learnZones stores the zones that come with an operation. It does so whatever becomes of the
// operation, because the leader adds a zone only to the first operation of a request that needs it.
func (s *State) learnZones(facts *Facts) {
	t := &s.zones
	for i := range facts.Zones {
		z := &facts.Zones[i]
		slot, known := t.byName[z.Name]
		if !z.Valid() || s.HasZone(z) || !known && len(t.zones) == maxZones {
			continue
		}
		if !known {
			slot, t.zones = uint32(len(t.zones)), append(t.zones, nil)
		}
		t.zones[slot], t.byName[z.Name] = &Zone{Name: z.Name, Shifts: slices.Clone(z.Shifts)}, slot
		if s.preview == nil {
			t.store(slot, s.index)
		}
	}
}

// store writes the record of the zone at slot.
func (t *zoneTable) store(slot uint32, index uint64) {
	var rec []byte
	if uint64(slot) < t.table.Len() {
		rec = t.table.Begin(uint64(slot))
	} else {
		_, rec = t.table.Append(index)
	}
	encodeZone(rec, t.zones[slot])
	t.table.End(uint64(slot), index)
}

func encodeZone(rec []byte, z *Zone) {
	clear(rec[8:])
	rec[offZoneShiftCount], rec[offZoneNameLen] = byte(len(z.Shifts)), byte(len(z.Name))
	copy(rec[offZoneName:], z.Name)
	for i, shift := range z.Shifts {
		le.PutUint32(rec[offZoneShifts+8*i:], shift.At)
		le.PutUint32(rec[offZoneShifts+8*i+4:], uint32(shift.Offset))
	}
}

func decodeZone(rec []byte) *Zone {
	z := &Zone{Name: string(rec[offZoneName:][:rec[offZoneNameLen]]), Shifts: make([]Shift, min(rec[offZoneShiftCount], MaxShifts))}
	for i := range z.Shifts {
		z.Shifts[i] = Shift{At: le.Uint32(rec[offZoneShifts+8*i:]), Offset: int32(le.Uint32(rec[offZoneShifts+8*i+4:]))}
	}
	return z
}

func (s *State) rebuildZones() error {
	t := &s.zones
	for slot := range t.table.Len() {
		z := decodeZone(t.table.Get(slot))
		if _, twice := t.byName[z.Name]; twice || !z.Valid() {
			return stateError("zone %d, %q, is invalid or occurs twice", slot, z.Name)
		}
		t.zones, t.byName[z.Name] = append(t.zones, z), uint32(slot)
	}
	return nil
}
