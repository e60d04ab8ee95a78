// Package restoreenv names the variables with which ballast cluster restore adapts the report of
// ballastd restore. The operator runs the report's commands on another machine, with other paths.
package restoreenv

const (
	// Source has the shell words that name the archive or the backup. If it is set, the report has
	// no progress, and does not ask for the member's start.
	Source = "_BALLASTD_DROPPED_SOURCE"
	// Processor has the flags for the top-up processor, each after a space. It may be empty.
	Processor = "_BALLASTD_DROPPED_PROCESSOR"
)
