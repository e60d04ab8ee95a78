package format

// Cluster versions. Members with different programs apply the same log, so a new kind, a new record
// or a changed decision takes effect only once the version that brings it is in force.
// docs/compatibility.md names the release of each version, whose changelog says what it brings.
const (
	Version1  = 1
	Version2  = 2
	Version3  = 3
	Version4  = 4
	Version5  = 5
	Version6  = 6
	Version7  = 7
	Version8  = 8
	Version9  = 9
	Version10 = 10
	Version11 = 11
	Version12 = 12
	Version13 = 13
	Version14 = 14
)
