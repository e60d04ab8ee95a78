package resources

// Level is how much free space there is. Higher is worse.
type Level int

// Levels.
const (
	// Unwatched: the disk is not watched.
	Unwatched Level = iota
	// Ample: there is enough space.
	Ample
	// Low: below Thresholds.Low.
	Low
	// Tight: below half of it.
	Tight
	// Full: below an eighth of it, and the reserve is used up.
	Full
)

// String returns the level in one word.
func (l Level) String() string {
	switch l {
	case Ample:
		return "ample"
	case Low:
		return "low"
	case Tight:
		return "tight"
	case Full:
		return "full"
	}
	return "unwatched"
}

// Levels returns the levels that a watched disk can have.
func Levels() []Level { return []Level{Ample, Low, Tight, Full} }

const (
	// The automatic thresholds are the disk's size divided by autoLowPart and autoReservePart, and
	// at most maxAutoLow and maxAutoReserve.
	autoLowPart     = 8
	autoReservePart = 32
	maxAutoLow      = 512 << 20
	maxAutoReserve  = 128 << 20
	// steps is in how many steps the reserve shrinks and grows.
	steps = 4
)

// Auto is a configured number of bytes that stands for a part of the disk.
const Auto = -1

// Thresholds are in bytes.
type Thresholds struct {
	// Low is the free space below which the level is low; 0 if the disk is not watched.
	Low uint64
	// Reserve is the full size of the reserve file; 0 for none.
	Reserve uint64
}

// Resolve converts the configured values to thresholds for a disk of size bytes.
func Resolve(low, reserve int64, size uint64) Thresholds {
	t := Thresholds{Low: uint64(max(low, 0)), Reserve: uint64(max(reserve, 0))}
	if low == Auto {
		t.Low = min(size/autoLowPart, maxAutoLow)
	}
	if reserve == Auto {
		t.Reserve = min(size/autoReservePart, maxAutoReserve)
	}
	if t.Low == 0 {
		t.Reserve = 0
	}
	return t
}

// Clear returns how much must be free until the level is ample again.
func (t Thresholds) Clear() uint64 { return t.Low + t.Low/2 }

// Minimum returns the free space that the reserve maintains by shrinking.
func (t Thresholds) Minimum() uint64 { return t.Low / 8 }

// Next returns the new level, given the current level and the number of free bytes. reserved
// reports whether the reserve is not empty yet.
func (t Thresholds) Next(now Level, free uint64, reserved bool) Level {
	if t.Low == 0 {
		return Unwatched
	}
	// The levels that free space alone would give on the way down and on the way up. up is the same
	// as down, or worse.
	down, up := Ample, Ample
	for _, at := range []struct {
		level       Level
		enter, left uint64
	}{
		{Low, t.Low, t.Clear()},
		{Tight, t.Low / 2, t.Low * 3 / 4},
		{Full, t.Minimum(), t.Low / 4},
	} {
		if free < at.enter && (at.level != Full || !reserved) {
			down = at.level
		}
		if free < at.left {
			up = at.level
		}
	}
	return max(down, min(now, up))
}
