package fsm

import (
	"bytes"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/guard"
)

// Response is the answer to a proposal. raft.ApplyFuture.Response returns it as a *Response.
type Response struct {
	// Results has one result for each operation of the proposal, in order. It is empty if no caller
	// awaited them: see Config.Awaited.
	Results []format.Result
	// LogTime after the proposal, in Unix nanoseconds.
	LogTime int64
	// Err is set if a command other than operations was refused, or if this process did not apply
	// the proposal (ErrShuttingDown).
	Err error

	released atomic.Int64
}

// releasedResults has the *[]format.Result of responses that were released. Results would otherwise
// be the largest part of a leader's garbage.
var releasedResults sync.Pool

// Release says that n more of the results, at least one, will not be used again. After the last of
// them, a later proposal may overwrite all. Calling it is optional.
func (r *Response) Release(n int) {
	if r.released.Add(int64(n)) == int64(len(r.Results)) {
		releasedResults.Put(&r.Results)
	}
}

// Apply implements raft.FSM. Raft itself calls ApplyBatch.
func (f *FSM) Apply(log *raft.Log) any { return f.ApplyBatch([]*raft.Log{log})[0] }

// ApplyBatch implements raft.BatchingFSM: it applies committed entries in order. It answers a
// command with a *Response and anything else with nil. It neither changes nor keeps the entries'
// data, because raft's log cache and its requests share that memory.
func (f *FSM) ApplyBatch(logs []*raft.Log) []any {
	responses := make([]any, len(logs))
	if len(logs) == 0 {
		return responses
	}
	last := logs[len(logs)-1]
	if !guard.On(guardAppliedIndex) {
		// raft's own AppliedIndex means no more than this: queued.
		f.applied.publish(last.Index, last.Term)
	}
	patience := batchPatience
	for i, log := range logs {
		patience -= f.awaitAllowance(min(patience, entryPatience))
		r, err := f.apply(log)
		switch {
		case err == nil:
			f.applied.publish(log.Index, log.Term)
		case f.Halted() == nil: // this entry is the cause, not an earlier stop
			f.die(fmt.Errorf("log entry %d of term %d: %w", log.Index, log.Term, err))
		}
		if log.Type != raft.LogCommand {
			continue
		}
		if err != nil {
			r = &Response{Err: err}
		}
		responses[i] = r
	}
	f.replayed(logs[0].Index, last.Index)
	return responses
}

// apply applies one entry. If it fails, it has changed nothing that a reader can see.
func (f *FSM) apply(log *raft.Log) (_ *Response, err error) {
	p, undecodable := decode(&f.decoder, log)
	if p.Kind == proposal.KindSettings {
		defer f.notifyUpkeepWatchers() // runs after mu is released
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	defer func() {
		if recovered := recover(); recovered != nil {
			err = f.state.fatalEntry(log.Index, p.Kind, recovered)
			f.stopped = err
			f.endProcess(err) // with the lock held, so that no reader sees the half-changed state
		}
	}()
	if err := f.halted(); err != nil {
		return nil, err
	}
	if log.Index <= f.index {
		return nil, fmt.Errorf("%w: index %d is applied already", ErrOrder, f.index)
	}
	if undecodable != nil {
		return nil, undecodable
	}
	f.overtake(log.Index)
	var r *Response
	if log.Type == raft.LogCommand {
		if r, err = f.command(log, &p); err != nil {
			return nil, err
		}
	}
	f.endLargeReads()
	f.index, f.term = log.Index, log.Term
	f.since.Entries++
	f.since.LogBytes += uint64(len(log.Data)) + entryOverhead
	if log.Type == raft.LogConfiguration {
		// Data may be part of a much larger buffer.
		f.since.Configuration, f.configuration = log.Index, bytes.Clone(log.Data)
	}
	if p.Kind == proposal.KindMark {
		f.reachMark()
	}
	return r, nil
}

// keptEntryBytes is how much memory for entries stays between proposals. A full batch needs less.
const keptEntryBytes = 8 << 20

// command applies a proposal to the state and the journal. The caller holds mu.
func (f *FSM) command(log *raft.Log, p *proposal.Proposal) (*Response, error) {
	if err := f.state.check(p); err != nil {
		return nil, err
	}
	if err := f.start(); err != nil {
		return nil, err
	}
	awaited := f.awaited()
	// The proposer keeps the results.
	f.out.Results, f.out.Entries, f.out.Hashes = nil, f.out.Entries[:0], f.out.Hashes[:0]
	if !awaited {
		f.out.Results = f.unheard
	} else if p.Kind == proposal.KindOperations {
		if spare, ok := releasedResults.Get().(*[]format.Result); ok {
			f.out.Results = *spare
		}
	}
	refused := f.state.apply(log.Index, log.Term, p, &f.out)
	if len(f.out.Hashes) > 0 {
		if err := f.journal.Append(f.out.Entries, f.out.Hashes); err != nil {
			return nil, err
		}
	}
	if (p.Kind == proposal.KindExpire || p.Kind == proposal.KindAcceptLoss) && refused == nil {
		f.expireJournal(f.state.beginning())
	}
	if cap(f.out.Entries) > keptEntryBytes {
		f.out.Entries, f.out.Hashes = nil, nil
	}
	f.publish(f.state)
	r := &Response{LogTime: f.state.books.LogTime(), Err: refused}
	if awaited {
		r.Results = f.out.Results
	} else {
		f.unheard = f.out.Results
	}
	return r, nil
}

// start empties the journal before the first entry of a log that begins without a snapshot. The
// replay writes the whole journal again.
func (f *FSM) start() error {
	if f.started {
		return nil
	}
	f.started = true
	return f.journal.Truncate(0, 0)
}
