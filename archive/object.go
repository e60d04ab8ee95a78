package archive

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/ballastdb/ballast/archive/store"
)

// Layout of an object: magic 8 | version 4 | length of the header 4 | header | payload | SHA-256.
const (
	magic = "BLSTARCH"
	// FormatVersion is the format version of all objects.
	FormatVersion = 1
	prefixBytes   = 16
)

// ErrNewerVersion: a newer program wrote the object.
var ErrNewerVersion = errors.New("the object has a newer format: use the version of Ballast that wrote the object, or a newer version")

// Header is the part of an object that is never encrypted.
type Header struct {
	// Name is the object's name in the store, so that a misplaced object is noticed.
	Name string `json:"name"`
	// Key is the fingerprint of the keys for which the payload is encrypted. Empty: it is not.
	Key string `json:"key,omitempty"`
	// LastSum is the member's checksum of the last entry of a log object. Point is the state after
	// that entry, or nil if the member did not say.
	LastSum []byte `json:"last_sum,omitempty"`
	Point   *Point `json:"point,omitempty"`
}

// The options are constants, with which the constructors do not fail.
var (
	compressor = sync.OnceValue(func() *zstd.Encoder {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(2), zstd.WithEncoderCRC(false))
		return e
	})
	decompressor = sync.OnceValue(func() *zstd.Decoder {
		d, _ := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(store.MaxObject))
		return d
	})
)

// seal returns the bytes of an object.
func seal(h Header, payload []byte) ([]byte, error) {
	header, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	b := make([]byte, 0, prefixBytes+len(header)+len(payload)+sha256.Size)
	b = binary.LittleEndian.AppendUint32(append(b, magic...), FormatVersion)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(header)))
	b = append(append(b, header...), payload...)
	sum := sha256.Sum256(b)
	return append(b, sum[:]...), nil
}

// unseal checks the bytes of an object and splits them. The checksum comes first, so that a flipped
// bit is not taken for a newer version.
func unseal(b []byte) (h Header, payload []byte, err error) {
	if len(b) < prefixBytes+sha256.Size {
		return h, nil, fmt.Errorf("the object is cut off after %d bytes", len(b))
	}
	b, sum := b[:len(b)-sha256.Size], b[len(b)-sha256.Size:]
	length := uint64(binary.LittleEndian.Uint32(b[12:]))
	switch {
	case sha256.Sum256(b) != [sha256.Size]byte(sum):
		return h, nil, errors.New("the object's checksum does not match its content")
	case !bytes.HasPrefix(b, []byte(magic)):
		return h, nil, errors.New("the file is not a Ballast archive object")
	case binary.LittleEndian.Uint32(b[8:]) != FormatVersion:
		return h, nil, ErrNewerVersion
	case length > uint64(len(b)-prefixBytes):
		return h, nil, errors.New("the object is shorter than the declared length of its header")
	}
	b = b[prefixBytes:]
	return h, b[length:], json.Unmarshal(b[:length], &h)
}

// write stores an object, encrypted if the header has a Key, and returns its size. Two objects with
// one name mean the same, so an existing one stays unless it is damaged.
func (a *Archive) write(ctx context.Context, name string, h Header, content []byte) (size int, err error) {
	if len(content) > store.MaxObject {
		return 0, fmt.Errorf("%s would have %d bytes, and the limit is %d", name, len(content), store.MaxObject)
	}
	payload := compressor().EncodeAll(content, nil)
	if h.Key != "" {
		if payload, err = a.Keys.encrypt(payload); err != nil {
			return 0, err
		}
	}
	h.Name = a.path(name)
	object, err := seal(h, payload)
	if err != nil {
		return 0, err
	}
	if err = a.Store.Create(ctx, h.Name, object); !errors.Is(err, store.ErrExists) {
		return len(object), err
	}
	_, err = a.Check(ctx, name)
	if _, damaged := errors.AsType[*DamagedError](err); damaged {
		err = a.Store.Replace(ctx, h.Name, object)
	}
	return len(object), err
}

// Check reads an object and verifies its checksum, which needs no key. Errors about the object
// itself are a *DamagedError or ErrNewerVersion. Others are the store's.
func (a *Archive) Check(ctx context.Context, name string) (Header, error) {
	h, _, err := a.get(ctx, name)
	return h, err
}

func (a *Archive) get(ctx context.Context, name string) (Header, []byte, error) {
	object, err := a.Store.Get(ctx, a.path(name))
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrCold) {
		return Header{}, nil, a.Damaged(name, err)
	}
	if err != nil {
		return Header{}, nil, err
	}
	h, payload, err := unseal(object)
	switch {
	case errors.Is(err, ErrNewerVersion):
		return h, nil, fmt.Errorf("%s: %w", a.path(name), err)
	case err != nil:
		return h, nil, a.Damaged(name, err)
	case h.Name != a.path(name):
		return h, nil, a.Damaged(name, fmt.Errorf("the object was written under a different name, %.200q", h.Name))
	}
	return h, payload, nil
}

// Read returns an object's header and content. It fails like Check, or with ErrNoKey.
func (a *Archive) Read(ctx context.Context, name string) (Header, []byte, error) {
	h, content, err := a.get(ctx, name)
	if err != nil {
		return h, nil, err
	}
	if h.Key != "" {
		content, err = a.Keys.decrypt(content)
	}
	if errors.Is(err, ErrNoKey) {
		return h, nil, fmt.Errorf("%s: %w", a.path(name), err)
	}
	if err == nil {
		content, err = decompressor().DecodeAll(content, nil)
	}
	if err != nil {
		return h, nil, a.Damaged(name, err)
	}
	return h, content, nil
}
