package archive_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/workers/archiver"
)

// TestEveryMoment restores to each entry, by its number and by its time, before and after a base.
func TestEveryMoment(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	b.archiveOnce(to)
	b.credit(5)
	b.snapshot()
	b.credit(5)
	b.archiveOnce(to)
	results := b.submit(slices.Concat(credits(2), client.Group(credits(3)...), credits(2))...)
	last := b.credit(3)
	b.archiveOnce(to)
	truth, catalog := b.entries(last), b.catalog(to, archive.Keys{})
	for _, e := range truth {
		want := e.GetSequence()
		if want == results[2].GetSequence() || want == results[3].GetSequence() { // a group is all or nothing
			want = results[1].GetSequence()
		}
		if got, err := b.restore(catalog, archive.Until{Sequence: e.GetSequence()}, truth); err != nil || got != want {
			t.Errorf("until entry %d: restored up to %d, want %d: %v", e.GetSequence(), got, want, err)
		}
		for _, at := range []int64{e.GetLogTime() - 1, e.GetLogTime()} {
			want := uint64(0)
			for want < last && truth[want].GetLogTime() <= at {
				want++
			}
			got, err := b.restore(catalog, archive.Until{Time: time.Unix(0, at)}, truth)
			if empty := want == 0; got != want || (err != nil) != empty {
				t.Errorf("until the time of entry %d: restored up to %d, want %d: %v", e.GetSequence(), got, want, err)
			}
		}
	}
	for _, until := range []archive.Until{{Sequence: last + 1}, {Time: time.Now().Add(time.Hour)}, {Time: time.Now().Add(-time.Hour)}} {
		if got, err := b.restore(catalog, until, truth); !errors.Is(err, archive.ErrUnreachable) {
			t.Errorf("until %+v: restored up to %d: %v", until, got, err)
		}
	}
}

// TestUploadsOnlyWhatIsNew: a base after one credit adds a few pages and one entry, and a quiet
// cluster adds nothing.
func TestUploadsOnlyWhatIsNew(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	b.credit(50_000)
	b.snapshot()
	b.archiveOnce(to)
	first := b.catalog(to, archive.Keys{}).Bytes
	last := b.credit(1)
	b.snapshot()
	b.archiveOnce(to)
	if second := b.catalog(to, archive.Keys{}).Bytes - first; len(to.names("/bases/")) != 2 || second > first/20 {
		t.Errorf("the first base took %d bytes and the second %d: %q", first, second, to.names("/bases/"))
	}
	b.wantNewest(to, last)

	a, _ := b.keepArchiving(archiver.Config{Store: to})
	b.until("nothing is uploaded for a second", func(context.Context) error {
		steps, began := len(to.history()), time.Now()
		b.until("the archiver has looked for a second", func(context.Context) error {
			if s := a.Status(); s.Complete.Sub(began) < time.Second {
				return fmt.Errorf("its status is %+v", s)
			}
			return nil
		})
		if more := to.history()[steps:]; len(more) > 0 {
			return fmt.Errorf("it wrote %s", more[0].name)
		}
		return nil
	})
}

// TestRetention: every moment within the retention can be restored, and what none of them needs
// goes.
func TestRetention(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	last := b.threeBases(to)
	catalog, truth := b.catalog(to, archive.Keys{}), b.entries(last)
	bases := catalog.Bases
	// The horizon lies just before the third base, so the second one is the oldest that is needed.
	keep := time.Duration(catalog.Newest().Time - bases[2].Time + 1)
	expired := storeAfter(to.history())
	must(t, archiver.Expire(b.ctx, b.catalog(expired, archive.Keys{}), keep))
	catalog = b.catalog(expired, archive.Keys{})
	if !slices.Equal(catalog.Bases, bases[1:]) || len(expired.names("/log/")) >= len(to.names("/log/")) {
		t.Fatalf("left the bases %v of %v, and the logs %q", catalog.Bases, bases, expired.names("/log/"))
	}
	for sequence := bases[1].Sequence; sequence <= last; sequence += 19 {
		if got, err := b.restore(catalog, archive.Until{Sequence: sequence}, truth); err != nil || got != sequence {
			t.Fatalf("restored up to entry %d, want %d: %v", got, sequence, err)
		}
	}
	if _, err := b.restore(catalog, archive.Until{Sequence: bases[1].Sequence - 1}, truth); !errors.Is(err, archive.ErrUnreachable) {
		t.Errorf("a moment that has expired gives %v", err)
	}

	must(t, archiver.Expire(b.ctx, catalog, time.Nanosecond))
	catalog = b.catalog(expired, archive.Keys{})
	newest, err := catalog.ReadBase(b.ctx, bases[2])
	must(t, err)
	if len(catalog.Bases) != 1 || len(catalog.Blobs) != len(newest.Blobs()) {
		t.Errorf("left the bases %v and %d blobs, of which %d are needed", catalog.Bases, len(catalog.Blobs), len(newest.Blobs()))
	}

	// A base that lacks a blob replaces no older one.
	must(t, to.Delete(b.ctx, catalog.History.String()+"/"+newest.Packs[len(newest.Packs)-1].Name))
	must(t, archiver.Expire(b.ctx, b.catalog(to, archive.Keys{}), time.Nanosecond))
	if got, err := b.restore(b.catalog(to, archive.Keys{}), archive.Until{}, truth); err != nil || got != last {
		t.Errorf("restored up to entry %d, want %d: %v", got, last, err)
	}
}

// TestHistoryThatExpires: the beginning of the journal moves within the archived log, and then lies
// within a blob. The archiver also has more log to catch up with than one object takes.
func TestHistoryThatExpires(t *testing.T) {
	slow.Test(t)
	b, to := alone(t), storeAfter(nil)
	b.archiveOnce(to)
	b.fill(1_000_000) // more than a segment
	b.archiveOnce(to)
	if !slices.ContainsFunc(b.catalog(to, archive.Keys{}).Logs, func(l archive.Log) bool { return !l.HasPoint }) {
		t.Error("the log fits into one object")
	}
	b.snapshot()
	last := b.credit(1)
	b.archiveOnce(to)
	b.wantNewest(to, last)
	blobs := len(to.names("/journal/"))
	b.run(0, []string{"ballast", "settings", "set", "id_window=1m", "journal_retention_bytes=1MiB", "--forget"})
	b.until("entries expire", func(ctx context.Context) error {
		last = b.credit(1)
		s, err := b.cluster.Member(1).Status(ctx)
		if err == nil && s.GetOldestSequence() <= 1 {
			err = errors.New("none has")
		}
		return err
	})
	b.archiveOnce(to)
	replayed := storeAfter(to.history())
	b.snapshot()
	b.archiveOnce(to)
	must(t, archiver.Expire(b.ctx, b.catalog(to, archive.Keys{}), 0))
	if left := len(to.names("/journal/")); left >= blobs {
		t.Errorf("of %d blobs of the journal, %d are left", blobs, left)
	}
	balance, err := b.client.Account(b.ctx, account(0))
	must(t, err)
	for _, from := range []*memory{replayed, to} {
		b.destroy()
		if _, got := b.restoreFirst(from.save(t), "--cluster-id", b.cluster.ID.String(), "--name", b.cluster.Member(1).Name); got != last {
			t.Errorf("restored up to entry %d, want %d", got, last)
		}
		if got, err := b.client.Account(b.ctx, account(0)); err != nil || got.GetPosted() != balance.GetPosted() {
			t.Errorf("restored %v, %v; want %v", got, err, balance)
		}
		must(t, b.cluster.Member(1).Stop(b.ctx))
		b.run(0, []string{"ballastd", "snapshot", "verify", "--data-dir", b.cluster.Member(1).DataDir()})
	}
}

// newKey returns keys to encrypt with, and the file with their secret.
func newKey(t *testing.T) (public, file string) {
	t.Helper()
	identity, err := age.GenerateX25519Identity() //nolint:staticcheck // the kind of key that the manual makes
	must(t, err)
	file = filepath.Join(t.TempDir(), "key.txt")
	must(t, os.WriteFile(file, []byte(identity.String()+"\n"), 0o600))
	return identity.Recipient().String(), file
}

func TestEncryption(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	var files []string
	var last uint64
	for range 2 { // the key changes
		public, file := newKey(t)
		keys, err := archive.EncryptTo([]string{public})
		must(t, err)
		b.credit(10)
		b.snapshot()
		last, files = b.credit(10), append(files, file)
		must(t, b.archiver(archiver.Config{Store: to, Keys: keys}).Once(b.ctx))
	}
	for _, s := range to.history() {
		if bytes.Contains(s.data, []byte("account-")) {
			t.Errorf("%s has the name of an account", s.name)
		}
	}
	truth := b.entries(last)
	for i, given := range [][]string{nil, files[:1], files[1:]} {
		keys, err := archive.DecryptWith(given)
		must(t, err)
		catalog := b.catalog(to, keys)
		got, err := b.restore(catalog, archive.Until{}, truth)
		if opens := i == 2; opens && got != last || !opens && !errors.Is(err, archive.ErrNoKey) || len(catalog.Damage) > 0 {
			t.Errorf("with the keys %q: restored up to entry %d of %d: %v %v", given, got, last, err, catalog.Damage)
		}
		if says := []string{"no secret key was given", "for another key", ""}[i]; !strings.Contains(fmt.Sprint(err), says) {
			t.Errorf("with the keys %q: got %v, want an error that says %q", given, err, says)
		}
	}
	if err := b.archiver(archiver.Config{Store: to}).Run(b.ctx); !errors.Is(err, archiver.ErrEncrypted) {
		t.Errorf("an archiver without keys ends with %v", err)
	}
}
