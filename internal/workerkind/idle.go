package workerkind

import "strings"

// A section of ballast workers run that does not run reports itself as a standby with a problem.
// Members of any release pass the text on, so these prefixes must never change.
const (
	stoppedPrefix = "stopped by an operator: "
	endedPrefix   = "ended: "
)

// StoppedProblem returns the problem of a section that ballast workers stop has stopped.
func StoppedProblem(section string) string {
	return stoppedPrefix + "to start it, run ballast workers start " + section + " on that host"
}

// IsStopped reports whether StoppedProblem has made a problem.
func IsStopped(problem string) bool { return strings.HasPrefix(problem, stoppedPrefix) }

// EndedProblem returns the problem of a section that has failed, and waits for its restart.
func EndedProblem(reason string) string { return endedPrefix + reason }

// HasEnded reports whether EndedProblem has made a problem.
func HasEnded(problem string) bool { return strings.HasPrefix(problem, endedPrefix) }
