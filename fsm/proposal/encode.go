package proposal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/ballastdb/ballast/fsm/format"
)

// Layout of the header: see fsm/proposal/README.md. All numbers are little-endian.
const (
	magic0, magic1 = 'B', 'P'

	offFormat         = 2
	offKind           = 3
	offClusterVersion = 4
	offTime           = 8
	offCount          = 16
	offFlags          = 20
	headerLen         = 24
	crcLen            = 4
)

// Overhead is the size of an empty proposal in bytes.
const Overhead = headerLen + crcLen

func checksum(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

// begin appends a header without its time and count.
func begin(dst []byte, kind Kind, clusterVersion uint32) []byte {
	dst = append(dst, magic0, magic1, formatOf(clusterVersion), byte(kind))
	dst = binary.LittleEndian.AppendUint32(dst, clusterVersion)
	return append(dst, make([]byte, headerLen-offTime)...)
}

// finish fills in the time and count, and appends the checksum.
func finish(b []byte, now int64, count int) []byte {
	binary.LittleEndian.PutUint64(b[offTime:], uint64(now))
	binary.LittleEndian.PutUint32(b[offCount:], uint32(count))
	return binary.LittleEndian.AppendUint32(b, checksum(b))
}

// Builder collects encoded operations into one proposal. One goroutine may use it at a time.
type Builder struct {
	clusterVersion uint32
	buf            []byte
	count          int
	expected       int // see Expect

	caller       string // see SetCaller
	runCaller    string // of the last run in buf
	runIsRequest bool   // that run is marked with oneRequest
	runCountAt   int    // where in buf the count of that run is
}

// NewBuilder starts a proposal of operations for a cluster at clusterVersion.
func NewBuilder(clusterVersion uint32) *Builder { return &Builder{clusterVersion: clusterVersion} }

// Len returns the length that Finish would return, or 0 for an empty proposal.
func (b *Builder) Len() int {
	if b.count == 0 {
		return 0
	}
	return len(b.buf) + crcLen
}

// Expect announces more bytes before the first Add, so that the proposal is allocated only once.
func (b *Builder) Expect(bytes int) { b.expected += bytes }

// Add copies n operations of one request, encoded by AppendOperation one after the other. They stay
// together. It fails with ErrTooLarge, and changes nothing, if the proposal would exceed
// HardMaxBytes or format.MaxBatch.
func (b *Builder) Add(encoded []byte, n int) error {
	if n < 1 || len(encoded) < n*minOperation {
		return fmt.Errorf("cannot add %d operations in %d bytes: want at least one operation, and at least %d bytes for each",
			n, len(encoded), minOperation)
	}
	if len(b.caller) > format.MaxCallerLen {
		return fmt.Errorf("the caller's name has %d bytes: want at most %d", len(b.caller), format.MaxCallerLen)
	}
	size := b.runBytes(n) + len(encoded)
	if have := max(b.Len(), Overhead); have+size > HardMaxBytes || b.count+n > format.MaxBatch {
		return fmt.Errorf("%w: cannot add %d operations (%d bytes) to %d operations (%d bytes); the limit is %d operations and %d bytes",
			ErrTooLarge, n, len(encoded), b.count, have, format.MaxBatch, HardMaxBytes)
	}
	if b.buf == nil {
		b.buf = begin(make([]byte, 0, Overhead+max(size, b.expected+RunOverhead)), KindOperations, b.clusterVersion)
		b.expected = 0
	}
	b.extendRun(n)
	b.buf = append(b.buf, encoded...)
	b.count += n
	return nil
}

// Finish stamps the proposal with the leader's time in Unix nanoseconds and returns it. The result
// belongs to the caller, but must never change once raft has it. The builder is then empty again.
// For an empty proposal, Finish returns nil.
func (b *Builder) Finish(now int64) []byte {
	if b.count == 0 {
		return nil
	}
	data := finish(b.buf, now, b.count)
	b.buf, b.count = nil, 0
	return data
}

// EncodeMarker encodes the first command of a leader's term.
func EncodeMarker(now int64, clusterVersion uint32, term uint64) []byte {
	b := begin(make([]byte, 0, Overhead+8), KindMarker, clusterVersion)
	return finish(binary.LittleEndian.AppendUint64(b, term), now, 1)
}

// EncodeCheckpoint encodes a command to record the state's digest.
func EncodeCheckpoint(now int64, clusterVersion uint32) []byte {
	return finish(begin(make([]byte, 0, Overhead), KindCheckpoint, clusterVersion), now, 0)
}

// EncodeMark encodes a command to take a snapshot.
func EncodeMark(now int64, clusterVersion uint32) []byte {
	return finish(begin(make([]byte, 0, Overhead), KindMark, clusterVersion), now, 0)
}

// EncodeTick encodes a command that only advances log time.
func EncodeTick(now int64, clusterVersion uint32) []byte {
	return finish(begin(make([]byte, 0, Overhead), KindTick, clusterVersion), now, 0)
}

// EncodeExpire encodes a command that moves the beginning of the journal.
func EncodeExpire(now int64, clusterVersion uint32, to format.Beginning) []byte {
	return encodeBeginning(KindExpire, now, clusterVersion, to)
}

// EncodeAcceptLoss encodes a command that moves the beginning of the journal past lost entries.
func EncodeAcceptLoss(now int64, clusterVersion uint32, to format.Beginning) []byte {
	return encodeBeginning(KindAcceptLoss, now, clusterVersion, to)
}

func encodeBeginning(kind Kind, now int64, clusterVersion uint32, to format.Beginning) []byte {
	b := begin(make([]byte, 0, Overhead+40), kind, clusterVersion)
	for _, v := range []uint64{to.Sequence, to.Bytes, to.Hash[0], to.Hash[1], uint64(to.Time)} {
		b = binary.LittleEndian.AppendUint64(b, v)
	}
	return finish(b, now, 1)
}

// EncodeRaiseVersion encodes a command that raises the cluster version to version.
func EncodeRaiseVersion(now int64, clusterVersion, version uint32) []byte {
	b := begin(make([]byte, 0, Overhead+4), KindRaiseVersion, clusterVersion)
	return finish(binary.LittleEndian.AppendUint32(b, version), now, 1)
}

// EncodeSurvey encodes the result of a survey: the times of ledger.EarlyIDs.
func EncodeSurvey(now int64, clusterVersion uint32, early []int64) []byte {
	b := begin(make([]byte, 0, Overhead+8*len(early)), KindSurvey, clusterVersion)
	for _, made := range early {
		b = binary.LittleEndian.AppendUint64(b, uint64(made))
	}
	return finish(b, now, len(early))
}

// EncodeSettings encodes a command that changes 1 to MaxSettings settings, sorted by number. by is
// the name of the caller that changes them.
func EncodeSettings(now int64, clusterVersion uint32, by string, settings []Setting) ([]byte, error) {
	if len(by) > MaxBy {
		return nil, fmt.Errorf("the name of the caller that changes the settings has %d bytes: want at most %d", len(by), MaxBy)
	}
	if len(settings) == 0 || len(settings) > MaxSettings {
		return nil, fmt.Errorf("%d settings in one command: want 1 to %d", len(settings), MaxSettings)
	}
	b := begin(nil, KindSettings, clusterVersion)
	last := SettingNumber(0)
	for _, s := range settings {
		kind := settingTypeOf(s.Number, clusterVersion)
		if kind == 0 || s.Number <= last {
			return nil, fmt.Errorf("setting number %d is unknown or out of order (it follows number %d): want known setting numbers in "+
				"ascending order", s.Number, last)
		}
		last = s.Number
		b = binary.LittleEndian.AppendUint16(b, uint16(s.Number))
		b = append(b, byte(kind), 8)
		b = binary.LittleEndian.AppendUint64(b, s.Value)
	}
	return finish(appendLong(b, by), now, len(settings)), nil
}

// EncodeAnnounce encodes a command that records a member's addresses. The id and the member address
// are required.
func EncodeAnnounce(now int64, clusterVersion uint32, m Member) ([]byte, error) {
	if err := checkMember(m); err != nil {
		return nil, err
	}
	b := begin(nil, KindAnnounce, clusterVersion)
	for _, s := range []string{m.ID, m.MemberAddress, m.ClientAddress, m.OperatorAddress} {
		b = appendLong(b, s)
	}
	flags := byte(0)
	if m.StayNonVoter {
		flags = memberStays
	}
	b = binary.LittleEndian.AppendUint32(append(b, flags), m.NewestVersion)
	return finish(append(b, m.Replaces[:]...), now, 1), nil
}

// memberStays is the flag for Member.StayNonVoter.
const memberStays = 1 << 0

// EncodeForget encodes a command that removes a member's addresses.
func EncodeForget(now int64, clusterVersion uint32, id string) ([]byte, error) {
	if len(id) == 0 || len(id) > MaxMemberID {
		return nil, fmt.Errorf("the member id has %d bytes: want 1 to %d", len(id), MaxMemberID)
	}
	return finish(appendLong(begin(nil, KindForget, clusterVersion), id), now, 1), nil
}

func checkMember(m Member) error {
	if len(m.ID) == 0 || len(m.ID) > MaxMemberID {
		return fmt.Errorf("the member id has %d bytes: want 1 to %d", len(m.ID), MaxMemberID)
	}
	if m.MemberAddress == "" {
		return fmt.Errorf("member %q has no member address", m.ID)
	}
	for _, a := range []string{m.MemberAddress, m.ClientAddress, m.OperatorAddress} {
		if len(a) > MaxAddress {
			return fmt.Errorf("an address of %d bytes is too long for member %q: want at most %d bytes", len(a), m.ID, MaxAddress)
		}
	}
	return nil
}

// appendLong appends a text of up to 65535 bytes.
func appendLong(dst []byte, s string) []byte {
	return append(binary.LittleEndian.AppendUint16(dst, uint16(len(s))), s...)
}
