package render

import (
	"fmt"
	"strconv"
	"time"
)

// Bytes formats a number of bytes for people: "512 B", "3.1 MiB".
func Bytes(n uint64) string {
	const unit = 1024
	if n < unit {
		return fmt.Sprintf("%d B", n)
	}
	value, names := float64(n)/unit, []string{"KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}
	for value >= unit && len(names) > 1 {
		value, names = value/unit, names[1:]
	}
	return fmt.Sprintf("%.1f %s", value, names[0])
}

// OnVolume returns " on the volume of /data/journal", or nothing for an empty name.
func OnVolume(name string) string {
	if name == "" {
		return ""
	}
	return " on the volume of " + name
}

// BytesCell makes a table show a number of bytes like Bytes. CSV keeps the number.
func BytesCell(cell string) string {
	n, err := strconv.ParseUint(cell, 10, 64)
	if err != nil {
		return cell
	}
	return Bytes(n)
}

// SecondsCell makes a table show a number of seconds as a duration, "2.5s" or "2m2s". CSV keeps the
// number.
func SecondsCell(cell string) string {
	seconds, err := strconv.ParseFloat(cell, 64)
	if err != nil {
		return cell
	}
	d, unit := time.Duration(seconds*float64(time.Second)), time.Second
	if d < time.Minute {
		unit = 100 * time.Millisecond
	}
	return d.Round(unit).String()
}

// Count returns a number of things in words: "1 account", "2 accounts".
func Count[N int | uint64](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
