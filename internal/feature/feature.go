// Package feature says from which cluster version on a feature is in force, for all code that calls
// a cluster. Package opinfo assigns these versions to the fields of requests, and a test in
// server/money compares those fields with what the state machine accepts.
package feature

// Every served version has these features. Readers of older data need to know when they began.
const (
	HistoryLookup = 2  // an operation id is looked up in history
	Charges       = 10 // the operation charge
	Suspensions   = 11
)
