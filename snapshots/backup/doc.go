// Package backup defines the format of a backup: one stream with a snapshot's pages, the journal up
// to it, and checksums that show that it is complete. snapshots/backup/README.md has the tables and
// the reasons.
//
// The package knows only frames and their checksums. Package snapshots/backup/content knows what is
// in them. This keeps the package small enough for the command line, which receives backups and
// must check that they are complete.
package backup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
)

// Limits in bytes.
const (
	// MaxFrame is the largest size of a frame's content.
	MaxFrame = 1 << 20
	maxAbout = 16 << 10
)

// A backup is a header followed by frames, of which the last marks the end. All numbers are
// little-endian.
const (
	magic = "BLSTBKUP"
	// FormatVersion is the format version of backups.
	FormatVersion = 1
	headerBytes   = 16 // magic 8 | version 4 | CRC-32C of both 4
	frameBytes    = 12 // kind 1 | zero 3 | length of the content 4 | CRC-32C of all the rest 4
	endBytes      = 48 // frames before it 8 | bytes before it 8 | SHA-256 of those bytes 32
)

// Kind is the kind of a frame. Frames come in the order of the kinds. The first and the last kind
// occur once, the others any number of times.
type Kind uint8

// Kinds.
const (
	// kindAbout describes the backup. It comes once, first.
	kindAbout Kind = iota + 1
	// Manifest is a piece of the snapshot's manifest.
	Manifest
	// Pages is a chunk of items, which contain pages in the order of the manifest.
	Pages
	// Entries is a series of whole journal entries, in order from the first.
	Entries
	// kindEnd says how much came before it. It comes once, last.
	kindEnd
)

// String returns the kind's name.
func (k Kind) String() string {
	names := []string{"", "about", "manifest", "pages", "entries", "end"}
	if int(k) < len(names) && k > 0 {
		return names[k]
	}
	return fmt.Sprintf("kind %d", uint8(k))
}

// ErrNewerVersion: a newer program made the backup.
var ErrNewerVersion = errors.New("backup of a newer version")

// DamagedError means that the bytes are not a complete backup. Do not restore it.
type DamagedError struct {
	// Offset is the position of the damaged header or frame in the backup.
	Offset uint64
	// Part is what is damaged, or what was expected there.
	Part string
	// Reason says what was found.
	Reason error
}

// Error implements error.
func (e *DamagedError) Error() string {
	return e.Finding() + "; none of its data is used: take a new backup, or fetch this backup again from where it is stored"
}

// Finding describes the damage, without advice.
func (e *DamagedError) Finding() string {
	return fmt.Sprintf("the backup is damaged: %s at byte %d: %v", e.Part, e.Offset, e.Reason)
}

// Unwrap returns the reason.
func (e *DamagedError) Unwrap() error { return e.Reason }

var (
	errCut      = errors.New("it is cut off")
	errChecksum = errors.New("the checksum does not match the content")
	errMagic    = errors.New("the file does not start with a backup header")
)

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

func header() []byte {
	b := binary.LittleEndian.AppendUint32([]byte(magic), FormatVersion)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli()))
}

// frameHead returns the header of a frame.
func frameHead(kind Kind, content []byte) []byte {
	b := binary.LittleEndian.AppendUint32([]byte{byte(kind), 0, 0, 0}, uint32(len(content)))
	return binary.LittleEndian.AppendUint32(b, crc32.Update(crc32.Checksum(b, castagnoli()), castagnoli(), content))
}
