package ledger

import (
	"slices"
	"sort"
	"time"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/limits"
)

// Zone is the rules of a time zone. Members may have different zone files, or none, so the state
// machine reads no such file. The leader puts a zone into the log with the first operation that
// names it, and again if its own rules for that zone differ from the stored ones.
//
// A nil Zone is UTC.
type Zone struct {
	Name string
	// Shifts are in rising order. The first is at 0, and the last holds for ever.
	Shifts []Shift
}

// Shift is a change of a zone's offset.
type Shift struct {
	At     uint32 // Unix seconds
	Offset int32  // seconds east of UTC
}

// Limits of zones.
const (
	MaxZoneName = limits.ZoneName
	// MaxShifts is enough for two changes a year from 2000 to 2100, and some more. Of today's zones
	// only Gaza and Hebron need more, and only after 2090.
	MaxShifts = 246
	maxZones  = 4096
)

func isZoneName(name string) bool {
	return name != "" && len(name) <= MaxZoneName && isText([]byte(name))
}

func (z *Zone) valid() bool {
	if !isZoneName(z.Name) || len(z.Shifts) == 0 || len(z.Shifts) > MaxShifts || z.Shifts[0].At != 0 {
		return false
	}
	for i, shift := range z.Shifts {
		if shift.Offset <= -secondsPerDay || shift.Offset >= secondsPerDay || i > 0 && shift.At <= z.Shifts[i-1].At {
			return false
		}
	}
	return true
}

func (z *Zone) code(c *coder) {
	c.text(&z.Name)
	length(c, &z.Shifts, MaxShifts)
	for i := range z.Shifts {
		shift := &z.Shifts[i]
		offset := int64(shift.Offset)
		codeUint(c, &shift.At)
		c.ints(&offset)
		if c.require(offset == int64(int32(offset))); c.reading {
			shift.Offset = int32(offset)
		}
	}
}

// shiftAt returns the place of the shift that is in force at an instant in Unix seconds.
func (z *Zone) shiftAt(at int64) int {
	return max(0, sort.Search(len(z.Shifts), func(i int) bool { return int64(z.Shifts[i].At) > at })-1)
}

// localOf returns what the zone's clocks show at an instant. Both are in Unix seconds.
func (z *Zone) localOf(at int64) int64 {
	if z == nil {
		return at
	}
	return at + int64(z.Shifts[z.shiftAt(at)].Offset)
}

// instantOf returns the first instant at which the zone's clocks show a local time or a later one.
// So a time that a change of clocks skips means the moment of that change, and a time that occurs
// twice means the first.
func (z *Zone) instantOf(local int64) int64 {
	if z == nil {
		return local
	}
	for i := z.shiftAt(local - secondsPerDay); ; i++ {
		at := local - int64(z.Shifts[i].Offset)
		if i > 0 {
			at = max(at, int64(z.Shifts[i].At))
		}
		if i+1 == len(z.Shifts) || at < int64(z.Shifts[i+1].At) {
			return at
		}
	}
}

// zoneTable holds the zones that operations have named. docs/internals/state.md has the layout.
type zoneTable struct {
	table  *page.Table
	zones  []*Zone // by slot; a Zone is replaced, never changed
	byName map[string]uint32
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
		convert, seconds := t.at(&c).localOf, v.From/int64(time.Second)
		if v.Period == PeriodFixed {
			convert = t.at(&c).instantOf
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
	return v.validate() == nil && c.anchor > 0 && int(c.zone) <= len(t.zones)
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
		if !z.valid() || s.HasZone(z) || !known && len(t.zones) == maxZones {
			continue
		}
		var rec []byte
		if known {
			rec = t.table.Begin(uint64(slot))
		} else {
			_, rec = t.table.Append(s.index)
			slot, t.zones = uint32(len(t.zones)), append(t.zones, nil)
		}
		z.encode(rec)
		t.table.End(uint64(slot), s.index)
		t.zones[slot], t.byName[z.Name] = decodeZone(rec), slot
	}
}

func (z *Zone) encode(rec []byte) {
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
		z.Shifts[i] = Shift{le.Uint32(rec[offZoneShifts+8*i:]), int32(le.Uint32(rec[offZoneShifts+8*i+4:]))}
	}
	return z
}

func (s *State) rebuildZones(*yielder) error {
	t := &s.zones
	for slot := range t.table.Len() {
		z := decodeZone(t.table.Get(slot))
		if _, twice := t.byName[z.Name]; twice || !z.valid() {
			return stateError("zone %d, %q, is invalid or occurs twice", slot, z.Name)
		}
		t.zones, t.byName[z.Name] = append(t.zones, z), uint32(slot)
	}
	return nil
}
