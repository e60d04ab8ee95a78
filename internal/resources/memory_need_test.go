package resources

import (
	"testing"

	"pgregory.net/rapid"
)

func TestLevels(t *testing.T) {
	const limit = 800 << 20
	most := LargestState(limit)
	level := Unwatched
	for _, c := range []struct {
		lasting uint64
		want    Level
	}{
		{0, Ample},
		{most*93/100 - most/idPart, Ample},
		{most*95/100 - most/idPart, Low}, // a snapshot still fits
		{most*93/100 - most/idPart, Low}, // it is not left where it was entered
		{most * 2 / 5, Ample},
		{2 * most, Full},
	} {
		level = Footprint{Lasting: c.lasting}.Next(level, limit)
		if level != c.want {
			t.Errorf("with %d of %d: %v, want %v", c.lasting, most, level, c.want)
		}
	}
	if l := (Footprint{Lasting: 1 << 40}).Next(Low, 0); l != Unwatched {
		t.Errorf("without a limit: %v", l)
	}
}

// While the memory is ample the state fits twice, however much of their budget the ids then take.
func TestAmpleLeavesRoomForAnInstall(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.Uint64Range(1<<20, 1<<40).Draw(t, "limit")
		s := Footprint{Lasting: rapid.Uint64Range(0, limit).Draw(t, "lasting"), IDs: rapid.Uint64Range(0, limit).Draw(t, "ids")}
		if s.Next(Ample, limit) > Ample {
			return
		}
		if s.Needs(limit).Install > limit {
			t.Fatalf("%+v is ample in %d, and an install needs %d", s, limit, s.Needs(limit).Install)
		}
		s.IDs = s.IDBudget(limit)
		if s.Needs(limit).Install > limit {
			t.Fatalf("%+v with all of its ids needs %d of %d", s, s.Needs(limit).Install, limit)
		}
	})
}
