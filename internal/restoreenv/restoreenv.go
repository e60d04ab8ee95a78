// Package restoreenv names the variable with which ballast cluster restore adapts the report of
// ballastd restore. The operator runs the report's command on another machine, with other paths.
package restoreenv

// Source has the shell words that name the plan, and any other source. If it is set, the report has
// no progress, and does not ask for the member's start.
const Source = "_BALLASTD_DROPPED_SOURCE"
