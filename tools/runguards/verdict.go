package main

// outcome is the result of one run of a test.
type outcome string

const (
	passed outcome = "passed"
	failed outcome = "failed"
	notRun outcome = "not run"
)

// verdict is the result for one guard.
type verdict struct {
	guarded, unguarded outcome
	output             string // of the decisive run
}

func (v verdict) good() bool { return v.guarded == passed && v.unguarded == failed }

func (v verdict) words() string {
	switch {
	case v.good():
		return "ok"
	case v.guarded == failed:
		return "fails with the guard on"
	case v.guarded == notRun || v.unguarded == notRun:
		return "did not run"
	}
	return "passes without the guard: it does not test it"
}
