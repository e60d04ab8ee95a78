package logstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/ballastdb/ballast/internal/guard"
)

// Raft writes a vote in two steps: the term, then the candidate. A crash between them leaves the
// new term beside the candidate of an older vote. If that candidate asks again, raft takes it for a
// repeated request and grants the vote without comparing logs.
//
// The store prevents this. It holds the term in memory until the candidate arrives, and writes both
// as one value. A crash in between leaves the older vote intact. No promise is broken, because raft
// answers the candidate only after the second step.
//
//	offset size
//	0      1    version, 1
//	1      8    term, big endian
//	9      n    candidate, 0 to 1024 bytes
//	9+n    4    CRC-32C of all before, big endian
const (
	voteVersion       = 1
	voteOverhead      = 1 + 8 + 4
	maxCandidateBytes = 1024
)

// The keys that raft v1.7.3 uses for a vote (unexported in its raft.go), and ours.
const (
	raftVoteTerm      = "LastVoteTerm"
	raftVoteCandidate = "LastVoteCand"
	voteKey           = "ballast.vote"
)

func guardsVote(key []byte, name string) bool {
	return guard.On("vote-one-write") && string(key) == name
}

// SetUint64 writes a number. It keeps the term of a vote in memory until the candidate is Set.
func (s *Store) SetUint64(key []byte, value uint64) error {
	if guardsVote(key, raftVoteTerm) {
		s.vote.Lock()
		defer s.vote.Unlock()
		s.heldTerm = value
		return nil
	}
	return s.write("set a number", func() error { return s.remember(key, encodeTerm(value), s.backend.SetUint64(key, value)) })
}

// Set writes a value. It writes the candidate of a vote together with the term kept for it.
func (s *Store) Set(key, value []byte) error {
	if guardsVote(key, raftVoteCandidate) {
		return s.setVote(value)
	}
	return s.write("set a value", func() error { return s.set(key, value) })
}

func (s *Store) setVote(candidate []byte) error {
	s.vote.Lock()
	defer s.vote.Unlock()
	if s.heldTerm == 0 {
		return errors.New("vote: raft stored the candidate without storing the term first; is this another version of the raft library?")
	}
	record, err := encodeVote(s.heldTerm, candidate)
	if err != nil {
		return err
	}
	if err := s.write("write a vote", func() error { return s.set([]byte(voteKey), record) }); err != nil {
		return err
	}
	s.heldTerm = 0
	return nil
}

// GetUint64 reads a number. If there is none, the error's text is "not found", which raft looks
// for.
func (s *Store) GetUint64(key []byte) (uint64, error) {
	if guardsVote(key, raftVoteTerm) {
		term, _, err := s.readVote()
		return term, err
	}
	s.files.RLock()
	defer s.files.RUnlock()
	return s.backend.GetUint64(key)
}

// Get reads a value. If there is none, the error's text is "not found", which raft looks for.
func (s *Store) Get(key []byte) ([]byte, error) {
	if guardsVote(key, raftVoteCandidate) {
		_, candidate, err := s.readVote()
		return candidate, err
	}
	return s.get(key)
}

// readVote reads the vote on the disk, without a held term.
func (s *Store) readVote() (uint64, []byte, error) {
	record, err := s.get([]byte(voteKey))
	if err != nil {
		if err.Error() == errKeyNotFound.Error() {
			return 0, nil, errKeyNotFound
		}
		return 0, nil, err
	}
	return decodeVote(record)
}

func encodeVote(term uint64, candidate []byte) ([]byte, error) {
	if len(candidate) > maxCandidateBytes {
		return nil, fmt.Errorf("vote: the candidate's address has %d bytes, at most %d are allowed", len(candidate), maxCandidateBytes)
	}
	record := make([]byte, 0, voteOverhead+len(candidate))
	record = append(record, voteVersion)
	record = binary.BigEndian.AppendUint64(record, term)
	record = append(record, candidate...)
	return binary.BigEndian.AppendUint32(record, crc32.Checksum(record, castagnoli())), nil
}

func decodeVote(record []byte) (uint64, []byte, error) {
	if len(record) < voteOverhead || len(record) > voteOverhead+maxCandidateBytes {
		return 0, nil, fmt.Errorf("vote: expected %d to %d bytes, found %d; the log store is damaged",
			voteOverhead, voteOverhead+maxCandidateBytes, len(record))
	}
	if record[0] != voteVersion {
		return 0, nil, fmt.Errorf("vote: expected version %d, found %d; run the version of ballastd that wrote it", voteVersion, record[0])
	}
	body, sum := record[:len(record)-4], record[len(record)-4:]
	if found := crc32.Checksum(body, castagnoli()); found != binary.BigEndian.Uint32(sum) {
		return 0, nil, fmt.Errorf("vote: expected checksum %x, found %x; the log store is damaged", sum, found)
	}
	return binary.BigEndian.Uint64(body[1:]), bytes.Clone(body[9:]), nil
}

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }
