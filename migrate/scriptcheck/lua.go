package scriptcheck

import (
	"context"
	"errors"
	"runtime/metrics"
	"strconv"
	"strings"
	"time"

	json "github.com/alicebob/miniredis/v2/gopher-json"
	"github.com/alicebob/miniredis/v2/server"
	lua "github.com/yuin/gopher-lua"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// Any Redis client can send a script, and it then runs on an operator's machine. The EVAL of
// miniredis lets a script read files and run for ever, so this file has its own, with limits.
const (
	maxInstructions = 100_000
	// maxAllocated limits the bytes that the process allocates during a call.
	maxAllocated = 256 << 20
	maxRepeated  = 1 << 20 // bytes from string.rep
	// maxCallTime ends the wait for a call that is stuck in one instruction, such as a pattern
	// match.
	maxCallTime = 20 * time.Second
	// maxAnswerItems also ends a table that contains itself.
	maxAnswerItems = 1000
)

// errLimit means that a call was stopped. No further call is made.
var errLimit = errors.New("the script runs too long or takes too much memory")

// unsafeGlobals reach files or the terminal, or load code.
var unsafeGlobals = []string{"dofile", "loadfile", "load", "loadstring", "require", "module", "print", "_printregs", "collectgarbage"}

// commander runs a Redis command for a script. It returns what server.ParseReply does.
type commander func(args []string) (any, error)

// run calls the script. If the script fails with a Lua error, the answer is that error and crashed
// is true.
func (p *program) run(ctx context.Context, call scripts.Call, redis commander) (answer scripts.Value, crashed bool, err error) {
	state := newState(call, redis)
	watcher := &watcher{Context: ctx, state: state, reached: p.reached, allocatedBefore: allocated()}
	state.SetContext(watcher)
	state.Push(state.NewFunctionFromProto(p.code))
	ended := make(chan error, 1)
	go func() { ended <- state.PCall(0, 1, nil) }()
	timeout := time.NewTimer(maxCallTime)
	defer timeout.Stop()
	select {
	case err = <-ended:
	case <-timeout.C:
		return answer, false, errLimit // the goroutine ends with the command
	case <-ctx.Done():
		return answer, false, ctx.Err()
	}
	defer state.Close()
	switch {
	case watcher.Err() != nil:
		return answer, false, watcher.Err()
	case err != nil:
		line, _, _ := strings.Cut(err.Error(), "\n") // a stack trace follows
		return scripts.Value{Type: scripts.Error, Text: "ERR " + line}, true, nil
	}
	budget := maxAnswerItems
	if answer = fromLua(state.Get(-1), &budget); budget < 0 {
		return answer, false, errLimit
	}
	return answer, false, nil
}

// watcher is the context of one call. The interpreter calls Done before every instruction, and
// has no other hook. So Done notes the line and enforces the limits.
type watcher struct {
	context.Context
	state           *lua.LState
	reached         map[int]bool
	instructions    int
	allocatedBefore uint64
	exceeded        bool
}

var closed = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

func (w *watcher) Done() <-chan struct{} {
	if frame, ok := w.state.GetStack(0); ok {
		if _, err := w.state.GetInfo("l", frame, nil); err == nil {
			w.reached[frame.CurrentLine] = true
		}
	}
	w.instructions++
	w.exceeded = w.exceeded || w.instructions > maxInstructions || allocated()-w.allocatedBefore > maxAllocated
	if w.exceeded {
		return closed
	}
	return w.Context.Done()
}

func (w *watcher) Err() error {
	if w.exceeded {
		return errLimit
	}
	return w.Context.Err()
}

// allocated returns the bytes that this process has allocated since it started.
func allocated() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// newState returns an interpreter with the globals that Redis gives a script.
func newState(call scripts.Call, redis commander) *lua.LState {
	state := lua.NewState(lua.Options{SkipOpenLibs: true, CallStackSize: 64, RegistrySize: 256, RegistryMaxSize: 16 << 10})
	for _, open := range []lua.LGFunction{lua.OpenBase, lua.OpenTable, lua.OpenString, lua.OpenMath, json.Loader} {
		state.Push(state.NewFunction(open))
		state.Call(0, 1)
	}
	state.SetGlobal("cjson", state.Get(-1))
	state.SetTop(0)
	for _, name := range unsafeGlobals {
		state.SetGlobal(name, lua.LNil)
	}
	state.SetField(state.GetGlobal("string"), "rep", state.NewFunction(repeat))
	for name, texts := range map[string][]string{"KEYS": call.Keys, "ARGV": call.Args} {
		table := state.NewTable()
		for _, text := range texts {
			table.Append(lua.LString(text))
		}
		state.SetGlobal(name, table)
	}
	api := redisAPI(state, redis)
	state.SetGlobal("redis", api)
	state.SetGlobal("server", api) // Valkey's name for it
	return state
}

// repeat is string.rep with a limit.
func repeat(state *lua.LState) int {
	text, times := state.CheckString(1), max(state.CheckInt(2), 0)
	if times > maxRepeated || len(text)*times > maxRepeated {
		state.RaiseError("the result of string.rep is too long")
	}
	state.Push(lua.LString(strings.Repeat(text, times)))
	return 1
}

func redisAPI(state *lua.LState, redis commander) *lua.LTable {
	returning := func(result func() lua.LValue) lua.LGFunction {
		return func(*lua.LState) int {
			state.Push(result())
			return 1
		}
	}
	command := func() (lua.LValue, error) {
		args := []string{state.CheckString(1)}
		for i := 2; i <= state.GetTop(); i++ {
			args = append(args, state.CheckString(i))
		}
		reply, err := redis(args)
		return toLua(state, reply), err
	}
	accept := returning(func() lua.LValue { return lua.LTrue })
	return state.SetFuncs(state.NewTable(), map[string]lua.LGFunction{
		"call": returning(func() lua.LValue {
			reply, err := command()
			if err != nil {
				state.RaiseError("%s", err)
			}
			return reply
		}),
		"pcall": returning(func() lua.LValue {
			reply, err := command()
			if err != nil {
				return tableWith(state, "err", err.Error())
			}
			return reply
		}),
		"error_reply": returning(func() lua.LValue {
			text := strings.TrimPrefix(state.CheckString(1), "-")
			if !strings.Contains(text, " ") { // Redis 7 takes the first word as the code, if a second follows
				text = "ERR " + text
			}
			return tableWith(state, "err", text)
		}),
		"status_reply": returning(func() lua.LValue { return tableWith(state, "ok", state.CheckString(1)) }),
		"sha1hex":      returning(func() lua.LValue { return lua.LString(scripts.Hash(state.CheckString(1))) }),
		"log":          accept, "replicate_commands": accept, "set_repl": accept,
	})
}

func tableWith(state *lua.LState, field, text string) *lua.LTable {
	table := state.NewTable()
	table.RawSetString(field, lua.LString(text))
	return table
}

// toLua converts the reply to a command as Redis does.
func toLua(state *lua.LState, reply any) lua.LValue {
	switch reply := reply.(type) {
	case int:
		return lua.LNumber(reply)
	case string:
		return lua.LString(reply)
	case server.Simple:
		return tableWith(state, "ok", string(reply))
	case []any:
		table := state.NewTable()
		for _, item := range reply {
			table.Append(toLua(state, item))
		}
		return table
	}
	return lua.LFalse
}

// fromLua converts what a script returns as Redis does. Each item takes 1 from the budget.
func fromLua(value lua.LValue, budget *int) scripts.Value {
	*budget--
	switch value := value.(type) {
	case lua.LNumber:
		return scripts.Value{Type: scripts.Integer, Text: strconv.FormatInt(int64(value), 10)}
	case lua.LString:
		return scripts.Value{Type: scripts.Text, Text: string(value)}
	case lua.LBool:
		if value {
			return scripts.Value{Type: scripts.Integer, Text: "1"}
		}
	case *lua.LTable:
		if text, is := value.RawGetString("err").(lua.LString); is {
			return scripts.Value{Type: scripts.Error, Text: string(text)}
		}
		if text, is := value.RawGetString("ok").(lua.LString); is {
			return scripts.Value{Type: scripts.Status, Text: string(text)}
		}
		list := scripts.Value{Type: scripts.List}
		for i := 1; *budget >= 0 && value.RawGetInt(i) != lua.LNil; i++ {
			list.Items = append(list.Items, fromLua(value.RawGetInt(i), budget))
		}
		return list
	}
	return scripts.Value{Type: scripts.Nil}
}
