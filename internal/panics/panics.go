// Package panics keeps a bug outside the state machine from ending the member.
//
// All members run the same code on the same data, so a panic that ends one member soon ends the
// others. Code that only reads, or works on derived data, therefore runs under a Recorder, and
// releases its locks, slots and pins with defer. Code that changes what others rely on calls
// KeepFatal.
package panics

import (
	"errors"
	"fmt"
	"path"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
)

// Runbook is the page for operators about panics.
const Runbook = "docs/runbooks/every-member-crashes.md"

// CallerMessage is what a caller learns about a panic, at any door.
const CallerMessage = "this call met a bug in Ballast, which still serves other calls: tell an operator (" + Runbook + ")"

// Error is a panic that was recovered. It has no values of the program, so it cannot show a label.
type Error struct {
	// Place is the function that panicked, with its file and line.
	Place string
	// Stack has the callers too.
	Stack string

	cause string // empty unless the runtime raised the panic
	fatal bool
}

// Error implements error.
func (e *Error) Error() string { return "panic in " + e.Place + e.cause }

// Is reports whether an error is a panic that was recovered.
func Is(err error) bool {
	_, is := errors.AsType[*Error](err)
	return is
}

// maxFrames is how many callers a stack has at most.
const maxFrames = 64

// Of describes what recover has returned. Call it in the deferred function, while the stack is
// still there.
func Of(recovered any) *Error {
	if e, ok := recovered.(*Error); ok {
		return e
	}
	e := &Error{}
	err, _ := recovered.(error)
	if cause, ok := errors.AsType[runtime.Error](err); ok {
		e.cause = ": " + cause.Error()
	}
	var stack strings.Builder
	var callers [maxFrames]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers[:])])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		fmt.Fprintf(&stack, "%s\n\t%s:%d\n", frame.Function, frame.File, frame.Line)
		switch {
		case frame.Function == "runtime.gopanic": // the frames so far only handle the panic
			stack.Reset()
			e.Place = ""
		case e.Place == "" && !strings.Contains(frame.Function, "runtime.") && !strings.HasPrefix(frame.Function, "internal/"):
			e.Place = fmt.Sprintf("%s (%s:%d)", path.Base(frame.Function), path.Base(frame.File), frame.Line)
		}
	}
	e.Stack = stack.String()
	return e
}

// Catch calls do, and returns its panic as an *Error. A goroutine that works for others uses it,
// and they then panic with that error.
func Catch(do func() error) (err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			err = Of(recovered)
		}
	}()
	return do()
}

// KeepFatal makes a panic end the member, even under a Recorder. Call it with defer.
func KeepFatal() {
	if recovered := recover(); recovered != nil {
		e := Of(recovered)
		e.fatal = true
		panic(e)
	}
}

// Group is a sync.WaitGroup for the goroutines of one call. It passes their panics on to the
// goroutine that waits, where the call's Recorder sees them.
type Group struct {
	running sync.WaitGroup
	first   atomic.Pointer[Error]
}

// Go runs do in a goroutine.
func (g *Group) Go(do func()) { g.running.Go(func() { g.Run(do) }) }

// Run runs do in the caller's goroutine, and keeps its panic for Wait too.
func (g *Group) Run(do func()) {
	defer func() {
		if recovered := recover(); recovered != nil {
			if e := Of(recovered); !g.first.CompareAndSwap(nil, e) && e.fatal {
				g.first.Store(e)
			}
		}
	}()
	do()
}

// Wait waits for all goroutines. It panics if one of them has.
func (g *Group) Wait() {
	g.running.Wait()
	if e := g.first.Load(); e != nil {
		panic(e)
	}
}
