package logstore

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
)

// A log's metadata is raft's hard state, which is the term and the vote, and these markers. A
// marker says where the log ends, or which entries in the files do not belong to the log. It is a
// record of fixed size: big-endian numbers between a version and a checksum.
//
//	offset size
//	0      1    version, 1
//	1      8*n  numbers
//	1+8*n  4    CRC-32C of all before, big endian
const (
	markerVersion = 1
	// wipedKey holds one number: entries up to this index are in the file but not part of the log.
	wipedKey = "ballast.wiped"
	// cutKey holds two numbers: the index and term of a snapshot that conflicts with the log; empty
	// if there is none (see conflict.go).
	cutKey = "ballast.cut"
	// endKey holds one number: the log reached this index when the member last stopped.
	endKey = "ballast.end"
	// closedKey holds one number: the log has no entry after this index. It is written when the
	// member stops, and emptied before the next append.
	closedKey = "ballast.closed"
)

func encodeMarker(numbers ...uint64) []byte {
	record := []byte{markerVersion}
	for _, n := range numbers {
		record = binary.BigEndian.AppendUint64(record, n)
	}
	return binary.BigEndian.AppendUint32(record, crc32.Checksum(record, castagnoli()))
}

func decodeMarker(name string, record []byte, count int) ([]uint64, error) {
	if want := 1 + 8*count + 4; len(record) != want {
		return nil, fmt.Errorf("%s: expected %d bytes, found %d; the log store is damaged", name, want, len(record))
	}
	if record[0] != markerVersion {
		return nil, fmt.Errorf("%s: expected version %d, found %d; run the version of ballastd that wrote it", name, markerVersion, record[0])
	}
	body, sum := record[:len(record)-4], binary.BigEndian.Uint32(record[len(record)-4:])
	if found := crc32.Checksum(body, castagnoli()); found != sum {
		return nil, fmt.Errorf("%s: expected checksum %08x, found %08x; the log store is damaged", name, sum, found)
	}
	numbers := make([]uint64, count)
	for i := range numbers {
		numbers[i] = binary.BigEndian.Uint64(body[1+8*i:])
	}
	return numbers, nil
}

// readMarker reads such a record. It returns nil if the record was never written or was emptied.
func (s *Store) readMarker(name string, count int) ([]uint64, error) {
	record, err := s.get([]byte(name))
	switch {
	case err != nil && err.Error() == errKeyNotFound.Error():
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", name, err)
	case len(record) == 0:
		return nil, nil
	}
	numbers, err := decodeMarker(name, record, count)
	if err != nil {
		return nil, &DamagedError{Reason: err}
	}
	return numbers, nil
}

// readIndex reads a marker of one number, 0 if there is none.
func (s *Store) readIndex(name string) (uint64, error) {
	numbers, err := s.readMarker(name, 1)
	if err != nil || numbers == nil {
		return 0, err
	}
	return numbers[0], nil
}

// setMarker writes a marker. Without numbers it empties it.
func (s *Store) setMarker(name string, numbers ...uint64) error {
	record := []byte{}
	if len(numbers) > 0 {
		record = encodeMarker(numbers...)
	}
	return s.write("write "+name, func() error { return s.set([]byte(name), record) })
}

func (s *Store) get(key []byte) ([]byte, error) {
	s.files.RLock()
	defer s.files.RUnlock()
	return s.backend.Get(key)
}

// set writes a value, within a write.
func (s *Store) set(key, value []byte) error {
	return s.remember(key, value, s.backend.Set(key, value))
}

// remember keeps a value in memory unless its write has failed, and returns that error.
func (s *Store) remember(key, value []byte, failed error) error {
	if failed == nil {
		s.files.Lock()
		defer s.files.Unlock()
		s.metadata[string(key)] = bytes.Clone(value)
	}
	return failed
}

func (s *Store) cachedMetadata() map[string][]byte {
	s.files.RLock()
	defer s.files.RUnlock()
	return maps.Clone(s.metadata)
}

// cacheMetadata reads the metadata that the log has when it is opened.
func (s *Store) cacheMetadata() error {
	s.metadata = map[string][]byte{}
	for _, key := range []string{TermKey, voteKey, wipedKey, cutKey, endKey, closedKey} {
		value, err := s.get([]byte(key))
		if err != nil && err.Error() != errKeyNotFound.Error() {
			return fmt.Errorf("read %s: %w", key, err)
		}
		s.metadata[key] = value
	}
	return nil
}
