package workerkind

import "strings"

// OtherRoute is in the error of a sink whose name is held by a process that sends other events, or
// sends them elsewhere.
const OtherRoute = "has another target or filter"

// IsNameTaken reports whether that error has caused a problem. A rolling change must then go on,
// because the holder is the process that still has the old settings.
func IsNameTaken(problem string) bool { return strings.Contains(problem, OtherRoute) }
