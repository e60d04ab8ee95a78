package faultdisk

import (
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

// TestRealFilesUnderFaults: the calls of a library that knows nothing of it fail, and are lost with
// the power, as the disk in memory has it.
func TestRealFilesUnderFaults(t *testing.T) {
	long.Sweep(t)
	Run(t, func(d *Disk) {
		mem := vfs.NewMem()
		var fault atomic.Int64
		root := t.TempDir()
		if err := d.Mount(root, mem, func(vfs.Op) vfs.Fault { return vfs.Fault(fault.Load()) }); err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(root, "db")
		db, err := bbolt.Open(path, 0o600, nil)
		if err != nil {
			t.Fatal(err)
		}
		put := func(key string) error {
			return db.Update(func(tx *bbolt.Tx) error {
				_, err := tx.CreateBucketIfNotExists([]byte(key))
				return err
			})
		}
		if err := errors.Join(put("one"), vfs.OS{}.SyncDir(root)); err != nil {
			t.Fatal(err)
		}
		if err := d.Compare(); err != nil {
			t.Error(err)
		}
		missed := filepath.Join(root, "missed")
		if err := os.WriteFile(missed, []byte("by write(2)"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := d.Compare(); err == nil {
			t.Error("a call that was missed is not noticed")
		}
		if err := os.Remove(missed); err != nil {
			t.Fatal(err)
		}
		for _, next := range []vfs.Fault{vfs.Fail, vfs.PowerCut, vfs.None} {
			fault.Store(int64(next))
			if err := put("two"); !errors.Is(err, syscall.EIO) {
				t.Errorf("fault %v: %v, expected %v", next, err, syscall.EIO)
			}
		}
		if err := db.Close(); err != nil {
			t.Error(err)
		}
		again := t.TempDir()
		if err := d.Mount(again, mem.Crash(1), nil); err != nil {
			t.Fatal(err)
		}
		db, err = bbolt.Open(filepath.Join(again, "db"), 0o600, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		if err := db.View(func(tx *bbolt.Tx) error {
			if tx.Bucket([]byte("one")) == nil || tx.Bucket([]byte("two")) != nil {
				return errors.New("expected the first bucket alone")
			}
			return nil
		}); err != nil {
			t.Error(err)
		}
	})
}
