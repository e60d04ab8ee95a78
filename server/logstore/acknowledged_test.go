package logstore

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"

	"github.com/hashicorp/raft"
)

// contents are what a store has for raft.
type contents struct {
	logs      map[uint64]*raft.Log
	term      uint64
	voteTerm  uint64
	candidate string
}

// acknowledged is what a store has acknowledged, and what the write under way makes of that: after
// a failure either may be found.
type acknowledged struct {
	is, next contents
	repeat   int    // of 3 bytes, the data of an entry; 0: 150 times
	sample   uint64 // one entry of so many is read; 0: all are
}

// write does a write that changes the contents so.
func (p *acknowledged) write(change func(*contents), do func() error) error {
	p.next = p.is
	p.next.logs = maps.Clone(p.is.logs)
	change(&p.next)
	if err := do(); err != nil {
		return err
	}
	p.is = p.next
	return nil
}

func (p *acknowledged) entries(term, low, high uint64) []*raft.Log {
	logs := entriesOf(term, low, high)
	for _, log := range logs {
		log.Data = bytes.Repeat([]byte{byte(log.Index), byte(term), 1}, cmp.Or(p.repeat, 150))
	}
	return logs
}

func (p *acknowledged) append(store func([]*raft.Log) error, term, low, high uint64) error {
	logs := p.entries(term, low, high)
	return p.write(func(c *contents) {
		if c.logs == nil {
			c.logs = map[uint64]*raft.Log{}
		}
		for _, log := range logs {
			c.logs[log.Index] = log
		}
	}, func() error { return store(logs) })
}

// remove is for a write after which the entries low to high are gone.
func (p *acknowledged) remove(low, high uint64, do func() error) error {
	return p.write(func(c *contents) {
		maps.DeleteFunc(c.logs, func(index uint64, _ *raft.Log) bool { return low <= index && index <= high })
	}, do)
}

func (p *acknowledged) vote(s *Store, term uint64, candidate string) error {
	if err := p.write(func(c *contents) { c.term = term }, func() error { return s.SetUint64([]byte(raftTerm), term) }); err != nil {
		return err
	}
	return p.write(func(c *contents) { c.voteTerm, c.candidate = term, candidate }, func() error {
		return errors.Join(s.SetUint64([]byte(raftVoteTerm), term), s.Set([]byte(raftVoteCandidate), []byte(candidate)))
	})
}

// check compares what a store that was opened again has with what was acknowledged. What was found
// is acknowledged from then on.
func (p *acknowledged) check(s *Store) error {
	first, last := s.bounds()
	if first > last || first == 0 && last != 0 {
		return fmt.Errorf("the log begins at %d and ends at %d", first, last)
	}
	for index := range p.is.logs {
		if p.next.logs[index] == p.is.logs[index] && (index < first || index > last) {
			return fmt.Errorf("entry %d is gone; the log has %d to %d", index, first, last)
		}
	}
	logs := map[uint64]*raft.Log{}
	for index := max(first, 1); index <= last; index++ {
		if p.sample > 0 && index%p.sample > 0 && index < last {
			logs[index] = cmp.Or(p.next.logs[index], p.is.logs[index])
			continue
		}
		log := new(raft.Log)
		if err := s.GetLog(index, log); err != nil {
			return fmt.Errorf("entry %d of %d to %d: %w", index, first, last, err)
		}
		if !same(log, p.is.logs[index]) && !same(log, p.next.logs[index]) {
			return fmt.Errorf("entry %d of %d to %d is entry %d of term %d with %d bytes, which was not written or is deleted",
				index, first, last, log.Index, log.Term, len(log.Data))
		}
		logs[index] = log
	}
	if len(p.next.logs) == 0 && last > 0 && len(logs) != len(p.is.logs) {
		return fmt.Errorf("of a log that was to go at once, %d to %d are left", first, last)
	}
	found, err := p.checkMetadata(s)
	found.logs = logs
	p.is = found
	return err
}

func same(found, want *raft.Log) bool {
	return want != nil && found.Index == want.Index && found.Term == want.Term && found.Type == want.Type &&
		bytes.Equal(found.Data, want.Data) && found.AppendedAt.Equal(want.AppendedAt)
}

func (p *acknowledged) checkMetadata(s *Store) (found contents, err error) {
	var errs [3]error
	var candidate []byte
	found.term, errs[0] = s.GetUint64([]byte(raftTerm))
	found.voteTerm, errs[1] = s.GetUint64([]byte(raftVoteTerm))
	candidate, errs[2] = s.Get([]byte(raftVoteCandidate))
	found.candidate = string(candidate)
	for _, err := range errs {
		if err != nil && err.Error() != errKeyNotFound.Error() {
			return found, err
		}
	}
	if found.term != p.is.term && found.term != p.next.term {
		return found, fmt.Errorf("the term is %d, acknowledged was %d", found.term, p.is.term)
	}
	for _, c := range []contents{p.is, p.next} {
		if found.voteTerm == c.voteTerm && found.candidate == c.candidate {
			return found, nil
		}
	}
	return found, fmt.Errorf("the vote is for %q in term %d, acknowledged was %q in %d",
		found.candidate, found.voteTerm, p.is.candidate, p.is.voteTerm)
}
