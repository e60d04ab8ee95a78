package redisbook

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hdt3213/rdb/core"
	"github.com/hdt3213/rdb/crc64jones"
	"github.com/hdt3213/rdb/model"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/internal/render"
)

// OtherDataInDump describes the keys of the dump that have no balances and are not excluded, or
// returns "".
func (b *Book) OtherDataInDump(ctx context.Context) (string, error) {
	var others otherKeys
	scratch := *b // for the findings
	err := scratch.readDump(ctx, func(value) error { return nil }, func(key string) {
		if !b.Exclude.Has(key) {
			others.add(key)
		}
	})
	return others.String(), err
}

// readDump reads a file that SAVE, BGSAVE or redis-cli --rdb wrote. It passes the keys without
// balances to skip.
func (b *Book) readDump(ctx context.Context, take func(value) error, skip func(key string)) error {
	file, err := os.Open(b.Dump)
	if err != nil {
		return err
	}
	defer file.Close()
	version, err := checkDump(ctx, file)
	if err != nil {
		return fmt.Errorf("%s: %w", b.Dump, err)
	}
	written := time.Time{} // unknown: treat no key as expired
	elsewhere := map[int]int{}
	var stopped error
	in := newDumpFilter(file, func(key string) bool {
		place, _ := b.Find(key)
		if place == keys.Nowhere {
			skip(key)
		}
		return place != keys.Nowhere
	})
	cluster := false
	visit := func(object model.RedisObject) bool {
		if aux, ok := object.(*model.AuxObject); ok {
			cluster = cluster || aux.Key == "slot-info" // as Valkey 8 writes it
			if seconds, err := strconv.ParseInt(aux.Value, 10, 64); aux.Key == "ctime" && err == nil {
				written = time.Unix(seconds, 0)
			}
			if (aux.Key == "aof-base" || aux.Key == "aof-preamble") && aux.Value == "1" {
				stopped = fmt.Errorf("%s: %w", b.Dump, errBaseOfLog)
			}
			return stopped == nil
		}
		if hash, isHash := object.(*model.HashObject); isHash {
			dropExpiredFields(hash, written)
		}
		if until := object.GetExpiration(); until != nil && until.Before(written) {
			return true
		}
		stopped = errors.Join(ctx.Err(), b.object(object, elsewhere, take))
		return stopped == nil
	}
	err = core.NewDecoder(in).WithSpecialOpCode().Parse(visit)
	if stopped != nil {
		return stopped
	}
	if err == nil && !errors.Is(in.err, io.EOF) { // the decoder takes some errors for the end
		err = cmp.Or(in.err, errDamaged)
	}
	if err != nil {
		return fmt.Errorf("%s: this dump of version %s cannot be read: %w; load it into a Redis server and read from the server instead",
			b.Dump, version, err)
	}
	b.form = "Redis dump of version " + version
	if !written.IsZero() && time.Since(written) > oldDump {
		b.warn("the dump was written on " + written.UTC().Format("2 January 2006 at 15:04 MST") + ", and lacks all later changes")
	}
	if cluster || in.cluster {
		b.noteOneNode()
	}
	for _, database := range slices.Sorted(maps.Keys(elsewhere)) {
		b.form += fmt.Sprintf(" (database %d has %s: --database %d)",
			database, render.Count(elsewhere[database], "more key", "more keys"), database)
	}
	return nil
}

// oldDump is the age from which a dump causes a warning.
const oldDump = time.Hour

var errBaseOfLog = errors.New("this dump is only the start of an append-only file, and lacks all later changes. " +
	"Load the whole file or folder into a server, and read from the server")

// dropExpiredFields removes the fields of a hash that had expired when the dump was written.
func dropExpiredFields(hash *model.HashObject, written time.Time) {
	for field, until := range hash.FieldExpirations {
		if until > 0 && until < written.UnixMilli() {
			delete(hash.Hash, field)
		}
	}
}

// expires reports whether a key, or one of its balances, has an expiry.
func (b *Book) expires(object model.RedisObject) bool {
	if hash, isHash := object.(*model.HashObject); isHash {
		for field, until := range hash.FieldExpirations {
			if b.IsBalance(hash.Key, field) && until > 0 {
				return true
			}
		}
	}
	return object.GetExpiration() != nil
}

// object passes on the balances of one key.
func (b *Book) object(object model.RedisObject, elsewhere map[int]int, take func(value) error) error {
	key := object.GetKey()
	place, field := b.Find(key)
	if object.GetDBIndex() != b.Database {
		elsewhere[object.GetDBIndex()]++
		return nil
	}
	if b.expires(object) {
		b.noteExpiry(key)
	}
	hash, isHash := object.(*model.HashObject)
	text, isString := object.(*model.StringObject)
	switch {
	case place == keys.String && isString:
		return take(value{key: key, text: string(text.Value)})
	case place == keys.String:
		return take(value{key: key, problem: "it is not a string; if it is a hash, name its field with --field"})
	case !isHash:
		return take(value{key: key, field: field, problem: "it is not a hash"})
	case place == keys.Field:
		if found, ok := hash.Hash[field]; ok {
			return take(value{key: key, field: field, text: string(found)})
		}
		b.noteWithoutBalance(key)
		return nil
	}
	for _, field := range slices.Sorted(maps.Keys(hash.Hash)) {
		if !b.IsBalance(key, field) {
			continue
		}
		if err := take(value{key: key, field: field, text: string(hash.Hash[field])}); err != nil {
			return err
		}
	}
	return nil
}

// checkDump reads the whole file once and verifies its checksum, because a flipped bit may be
// money. It then returns to the start of the file.
func checkDump(ctx context.Context, file *os.File) (version string, err error) {
	info, err := file.Stat()
	if err != nil {
		return "", err
	}
	const header, footer = 9, 8
	begin := make([]byte, header)
	if _, err := io.ReadFull(file, begin); err != nil || !strings.HasPrefix(string(begin), "REDIS") &&
		!strings.HasPrefix(string(begin), "VALKEY") {
		return "", errors.New("the file is not a Redis dump (RDB)")
	}
	number, err := strconv.Atoi(strings.TrimLeft(string(begin), "REDISVALKY"))
	if err != nil {
		return "", errors.New("the file is not a Redis dump (RDB)")
	}
	version = strconv.Itoa(number)
	if begin[0] == 'V' {
		version += " of Valkey"
	}
	if number >= 5 { // older ones have no checksum
		if err := checkSum(ctx, file, info.Size()-footer); err != nil {
			return "", err
		}
	}
	_, err = file.Seek(0, io.SeekStart)
	return version, err
}

func checkSum(ctx context.Context, file *os.File, length int64) error {
	sum := crc64jones.New()
	content := io.NewSectionReader(file, 0, length)
	for buffer := make([]byte, 1<<20); ; {
		n, err := content.Read(buffer)
		_, _ = sum.Write(buffer[:n]) // never fails
		if errors.Is(err, io.EOF) {
			break
		}
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	var footer [8]byte
	if _, err := file.ReadAt(footer[:], length); err != nil {
		return fmt.Errorf("it is cut off: %w", err)
	}
	// The checksum is 0 if the server has rdbchecksum no.
	if want := binary.LittleEndian.Uint64(footer[:]); want != 0 && want != sum.Sum64() {
		return errors.New("the dump's checksum is wrong, so the file is damaged or cut off. Copy the file again, " +
			"or check it with redis-check-rdb")
	}
	return nil
}
