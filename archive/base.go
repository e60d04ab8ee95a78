package archive

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Base is a snapshot and the journal up to it, as a list of the blobs that hold them. Bases share
// blobs. A base is not encrypted, because the archiver compares the next snapshot with it.
type Base struct {
	Point Point `json:"point"`
	// Meta is the state machine's header.
	Meta []byte `json:"meta"`
	// Key is the fingerprint of the keys for which its blobs are encrypted.
	Key string `json:"key"`
	// Pages lists all pages, in order of table and number. Packs are the blobs that hold them.
	Pages []Page `json:"pages"`
	Packs []Pack `json:"packs"`
	// Journal has the journal without a gap. The first piece may begin with expired entries.
	Journal []Piece `json:"journal"`
	// Tail is nil if the snapshot is at Point.
	Tail *Tail `json:"tail,omitempty"`
}

// Tail is a copy of the log from a base's snapshot to its Point. With it, a base for new keys
// replaces all that was written for the old ones, however old the members' snapshot is.
type Tail struct {
	// After is the state in the snapshot. Index 0: there is none, and the log begins at index 1.
	After Point `json:"after"`
	// Names are the blobs with the log's records, in order.
	Names []string `json:"names"`
}

// Snapshot returns the state that the base's pages and journal have.
func (b *Base) Snapshot() Point {
	if b.Tail != nil {
		return b.Tail.After
	}
	return b.Point
}

// Page is one version of a page.
type Page struct {
	Table  uint8  `json:"table"`
	Number uint64 `json:"number"`
	// Index is the log index of its last change.
	Index    uint64 `json:"index"`
	Checksum uint64 `json:"checksum"`
	// Pack is a place in Base.Packs.
	Pack int `json:"pack"`
}

// Pack is a blob of pages.
type Pack struct {
	Name string `json:"name"`
	// Pages is how many it holds, including those that the base does not need.
	Pages int `json:"pages"`
}

// Piece is a blob of consecutive journal entries.
type Piece struct {
	Name string   `json:"name"`
	From Position `json:"from"`
	To   Position `json:"to"`
}

// Blobs returns the names of all blobs that the base needs: packs, journal and tail.
func (b *Base) Blobs() (names []string) {
	for _, p := range b.Packs {
		names = append(names, p.Name)
	}
	for _, p := range b.Journal {
		names = append(names, p.Name)
	}
	if b.Tail != nil {
		names = append(names, b.Tail.Names...)
	}
	return names
}

// Folders of blobs. A blob is an object that is named after its content.
const (
	PagesFolder   = "pages"
	JournalFolder = "journal"
	TailsFolder   = "tails"
)

// BlobName returns the name of a blob. It depends on the keys too, so that a base with new keys
// shares nothing with older ones.
func (a *Archive) BlobName(folder string, content []byte) string {
	sum := sha256.New()
	_, _ = sum.Write([]byte(a.Keys.Fingerprint())) // it never fails
	_, _ = sum.Write(content)
	return folder + "/" + hex.EncodeToString(sum.Sum(nil)[:16])
}

// WriteBlob stores a blob under its BlobName. It returns the size of the object.
func (a *Archive) WriteBlob(ctx context.Context, name string, content []byte) (int, error) {
	return a.write(ctx, name, Header{Key: a.Keys.Fingerprint()}, content)
}

// WriteLog stores the encoded records of the log entries from first to last. point is the state
// after them, or nil. It returns the size of the object.
func (a *Archive) WriteLog(ctx context.Context, first, last uint64, records, lastSum []byte, point *Point) (int, error) {
	return a.write(ctx, NewLog(first, last, point).Name(), Header{Key: a.Keys.Fingerprint(), LastSum: lastSum, Point: point}, records)
}

// WriteBase stores a base, whose blobs must be stored already. It returns the size of the object.
func (a *Archive) WriteBase(ctx context.Context, b *Base) (int, error) {
	content, err := json.Marshal(b)
	if err != nil {
		return 0, err
	}
	sum := sha256.Sum256(content)
	name := BaseName{Moment: b.Point.Moment(), Sum: hex.EncodeToString(sum[:4]), HasTail: b.Tail != nil}
	return a.write(ctx, name.Name(), Header{}, content)
}

// ReadBase reads a base. It fails like Check.
func (a *Archive) ReadBase(ctx context.Context, name BaseName) (*Base, error) {
	_, content, err := a.Read(ctx, name.Name())
	if err != nil {
		return nil, err
	}
	b, err := decodeBase(content)
	if err == nil && b.Point.Moment() != name.Moment {
		err = fmt.Errorf("the base contains the state at %v, which does not match its name", b.Point.Moment())
	}
	if err != nil {
		return nil, a.Damaged(name.Name(), err)
	}
	return b, nil
}

func decodeBase(content []byte) (*Base, error) {
	b := &Base{}
	if err := json.Unmarshal(content, b); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(b.Pages, func(p Page) bool { return p.Pack < 0 || p.Pack >= len(b.Packs) }) {
		return nil, errors.New("the base refers to a pack of pages that is missing from its list of packs")
	}
	return b, nil
}
