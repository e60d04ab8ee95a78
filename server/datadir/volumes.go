package datadir

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/vfs"
)

// A subdirectory may have its own volume. After the data directory was replaced, as by a restore,
// a reboot mounts the old member's volume into the new directory. The new member would overwrite
// it, although it may have the only copy of the entries that the restore dropped.

// ownerAttribute is the extended attribute in which each store's directory names its member's
// incarnation. It is not a file, because released programs refuse unknown files in the journal.
const ownerAttribute = "user.ballast.incarnation"

// markStores names this member in its stores' directories, if their file systems allow that.
func (d *Dir) markStores() {
	for _, dir := range d.directories() {
		if own := d.identity.Incarnation.String(); ownerOf(dir) != own {
			_ = unix.Setxattr(dir, ownerAttribute, []byte(own), 0) // the mark is only a safeguard
		}
	}
}

// ownerOf returns the incarnation that a directory is marked with, or "".
func ownerOf(dir string) string {
	value := make([]byte, 64)
	n, err := unix.Getxattr(dir, ownerAttribute, value)
	if err != nil {
		return ""
	}
	return string(value[:n])
}

// checkOwnStores refuses a store of an earlier member. A volume keeps its mark if it is emptied and
// used again, so the store must also be older than this member.
func checkOwnStores(layout Layout, id Identity) error {
	for _, dir := range layout.directories() {
		owner := ownerOf(dir)
		if owner == "" || owner == id.Incarnation.String() {
			continue
		}
		created := id.CreatedAt.Add(time.Second) // CreatedAt is rounded down
		if changed := lastChange(dir); !changed.IsZero() && changed.Before(created) {
			return &RefusedError{
				Problem: OtherVolume, Dir: layout.root, Expected: "that " + filepath.Base(dir) + " belongs to this member",
				Found: "the files of an earlier member (incarnation " + owner + "), which this member would overwrite",
				Remedy: "umount " + dir + ", and mount that volume in the old data directory instead, also in /etc/fstab; " +
					"this member's own files are then visible again",
			}
		}
	}
	return nil
}

// lastChange returns when a file below a directory was last written, or zero if there is none.
func lastChange(dir string) (last time.Time) {
	// The final separator follows a symbolic link. What cannot be read is left to the store.
	_ = filepath.WalkDir(dir+string(filepath.Separator), func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.Name() == vfs.LostFound {
			return fs.SkipDir
		}
		if info, err := e.Info(); err == nil && !e.IsDir() && info.ModTime().After(last) {
			last = info.ModTime()
		}
		return nil
	})
	return last
}

// CheckMountTable refuses to make the data directory dir while a table in the format of /etc/fstab
// mounts a volume into it. A table that cannot be read has no such volume.
func CheckMountTable(table, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	text, _ := os.ReadFile(table)
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) < 2 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		point := filepath.Clean(strings.ReplaceAll(fields[1], `\040`, " "))
		if strings.HasPrefix(point, dir+string(filepath.Separator)) {
			return &RefusedError{
				Problem: OtherVolume, Dir: dir, Expected: "no volume below it",
				Found: fmt.Sprintf("that %s mounts %s at %s, where it would hide the restored data after a reboot", table, fields[0], point),
				Remedy: "change that line to the old data directory, and restore again; to give the subdirectory a volume afterwards, " +
					"see docs/runbooks/disk-full.md",
			}
		}
	}
	return nil
}
