package node

import (
	"io"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/server/logstore"
)

// countingFSM is the state machine as raft uses it. It counts the batches that were begun and
// finished.
type countingFSM struct {
	machine
	begun, done atomic.Uint64
	applied     func(entries int, took time.Duration) // called after every batch; may be nil
	room        func()                                // waits until the disk has room for applying; may be nil
	// configured is the latest configuration committed since the start, or nil.
	configured atomic.Pointer[logstore.Configuration]
	// self is this member. listed reports whether a configuration that was committed since the
	// start has included it.
	self   raft.ServerID
	listed atomic.Bool
}

// machine is the part of the state machine that raft needs.
type machine interface {
	raft.FSM
	raft.BatchingFSM
}

// batches returns how many batches were begun, and how many of them are done.
func (m *countingFSM) batches() (begun, done uint64) { return m.begun.Load(), m.done.Load() }

// ApplyBatch implements raft.BatchingFSM.
func (m *countingFSM) ApplyBatch(logs []*raft.Log) []any {
	if m.room != nil {
		m.room() // before the batch counts as begun, because waiting for room is not hanging
	}
	m.begun.Add(1)
	defer m.done.Add(1)
	pace.NoteWrite()
	runtime.Gosched() // lets the answer to the leader go first, because callers wait for it
	// Configurations come first, so that a reader that has waited for their index finds them.
	for _, log := range logs {
		if log.Type == raft.LogConfiguration {
			committed := &logstore.Configuration{Configuration: raft.DecodeConfiguration(log.Data), Index: log.Index}
			m.configured.Store(committed)
			if committed.Lists(m.self) {
				m.listed.Store(true)
			}
		}
	}
	begun := time.Now()
	answers := m.machine.ApplyBatch(logs)
	if m.applied != nil {
		m.applied(len(logs), time.Since(begun))
	}
	return answers
}

// Apply implements raft.FSM.
func (m *countingFSM) Apply(log *raft.Log) any {
	m.begun.Add(1)
	defer m.done.Add(1)
	return m.machine.Apply(log)
}

// Restore implements raft.FSM.
func (m *countingFSM) Restore(r io.ReadCloser) error {
	m.begun.Add(1)
	defer m.done.Add(1)
	return m.machine.Restore(r)
}
