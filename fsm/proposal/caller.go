package proposal

import (
	"bytes"
	"encoding/binary"

	"github.com/ballastdb/ballast/fsm/format"
)

// From format version 4 on, the operations of a proposal come in runs. A run has the operations
// that follow each other and have the same caller, so that the name is written once:
//
//	length of the name 1 | name | count 2 | count operations
//
// From format version 11 on, a request with several operations has a run of its own, whose count
// has oneRequest. In any other run, each operation is a request.
const (
	runsFormat     = 4
	requestsFormat = 11
	oneRequest     = 1 << 15
	// RunOverhead is the length of a run without its name and its operations, in bytes.
	RunOverhead = 1 + 2
)

// SetCaller names the caller of the operations that are added from now on, in at most
// format.MaxCallerLen bytes. A proposal for a cluster version below 4 leaves the name out.
func (b *Builder) SetCaller(name string) { b.caller = name }

// needsOwnRun reports whether a request of n operations is marked with oneRequest.
func (b *Builder) needsOwnRun(n int) bool {
	return n > 1 && formatOf(b.clusterVersion) >= requestsFormat
}

// runBytes returns how many bytes it takes to begin a run before a request of n operations. 0: that
// request needs no new run.
func (b *Builder) runBytes(n int) int {
	joinsRun := b.count > 0 && b.caller == b.runCaller && !b.runIsRequest && !b.needsOwnRun(n)
	if formatOf(b.clusterVersion) < runsFormat || joinsRun {
		return 0
	}
	return RunOverhead + len(b.caller)
}

// extendRun counts n operations that are about to be appended, and begins a run if they need one.
func (b *Builder) extendRun(n int) {
	if formatOf(b.clusterVersion) < runsFormat {
		return
	}
	if b.runBytes(n) > 0 {
		b.buf = append(append(b.buf, byte(len(b.caller))), b.caller...)
		b.runCaller = b.caller
		b.runCountAt = len(b.buf)
		b.buf = append(b.buf, 0, 0)
	}
	if b.runIsRequest = b.needsOwnRun(n); b.runIsRequest {
		n |= oneRequest
	}
	count := b.buf[b.runCountAt:]
	binary.LittleEndian.PutUint16(count, binary.LittleEndian.Uint16(count)+uint16(n))
}

// runs reads all runs of a proposal into ops. The names alias the proposal's bytes.
func (r *reader) runs(ops []format.Operation) error {
	for from := 0; from < len(ops); {
		caller := r.take("caller", int(r.byte("length of a caller")))
		count := int(r.fixed16("count of a run"))
		isRequest := r.format >= requestsFormat && count > oneRequest+1
		if isRequest {
			count -= oneRequest
		}
		switch {
		case r.err != nil:
			return corrupt("caller record at operation %d: %v", from, r.err)
		case len(caller) > format.MaxCallerLen:
			return corrupt("a caller of %d bytes at operation %d, want at most %d", len(caller), from, format.MaxCallerLen)
		case count == 0 || count > len(ops)-from:
			return corrupt("a caller record covers %d operations, starting at operation %d of %d", count, from, len(ops))
		case from > 0 && !isRequest && !ops[from-1].ContinuesRequest() && bytes.Equal(caller, ops[from-1].Caller):
			return corrupt("the caller record at operation %d repeats the previous caller", from)
		}
		if err := r.run(ops[:from+count], from, caller, isRequest); err != nil {
			return err
		}
		from += count
	}
	return nil
}
