package journal

import (
	"cmp"
	"errors"
	"os"
	"slices"

	"github.com/ballastdb/ballast/internal/vfs"
)

// Salvage passes on all intact entries in the directories of journals that are not open, oldest
// first, each piece with the position before it. It changes nothing. Where one file is damaged, it
// continues with any other file that has the next entry, or else at the next index point or the
// next of starts, which are in order. A piece has at most MaxPiece bytes, and is valid until yield
// returns.
func Salvage(sources []Config, starts []Position, yield func(from Position, entries []byte) error) error {
	files, err := salvageFiles(sources, suffix, fillSuffix, damagedSuffix)
	if err != nil {
		return err
	}
	return salvage(files, starts, yield)
}

// SalvageSegments is Salvage without the files that were set aside or only partly received. Use it
// if nothing checks the entries afterwards, because such a file may be of another history.
func SalvageSegments(source Config, starts []Position, yield func(from Position, entries []byte) error) error {
	files, err := salvageFiles([]Config{source}, suffix)
	if err != nil {
		return err
	}
	return salvage(files, starts, yield)
}

func salvage(waiting []*salvageFile, starts []Position, yield func(from Position, entries []byte) error) (err error) {
	var open []*salvageFile
	defer func() {
		for _, f := range open {
			f.close()
		}
	}()
	for at := (Position{}); ; {
		at, err = salvageFrom(open, at, yield)
		if err != nil {
			return err
		}
		next, found, err := nextPoint(open, at)
		for len(starts) > 0 && starts[0].Sequence <= at.Sequence {
			starts = starts[1:]
		}
		if len(starts) > 0 && (!found || starts[0].Sequence < next.Sequence) {
			next, found = starts[0], true
		}
		switch {
		case err != nil:
			return err
		case found && (len(waiting) == 0 || next.Sequence+1 < waiting[0].first):
			at = next
			continue
		case len(waiting) == 0:
			return nil
		}
		f := waiting[0]
		waiting = waiting[1:]
		f.remains, err = f.j.openRemains(f.path, f.first)
		if vfs.IsDamage(err) {
			continue
		} else if err != nil {
			return err
		}
		open = slices.DeleteFunc(append(open, f), func(f *salvageFile) bool {
			done := f.endsBy(at)
			if done {
				f.close()
			}
			return done
		})
	}
}

// salvageFile is a file that Salvage reads.
type salvageFile struct {
	*remains // nil: not open yet
	j        *Journal
	path     string
	first    uint64
	ahead    []Position // index points that were not passed yet; nil: not read yet
}

// salvageFiles lists the files of all sources by their first entries, and equals in the order of
// suffixes. Segments must come first, because a file that was set aside may be of another history.
func salvageFiles(sources []Config, suffixes ...string) (files []*salvageFile, err error) {
	for _, want := range suffixes {
		for _, c := range sources {
			j := &Journal{fs: vfs.ReadOnly(c.FS), dir: c.Dir, pointsDir: c.Marks, format: c.Format}
			names, err := j.fs.ReadDir(c.Dir)
			if err != nil && !errors.Is(err, os.ErrNotExist) {
				return nil, err
			}
			for _, first := range numbered(names, want) {
				files = append(files, &salvageFile{j: j, path: j.pathOf(first, want), first: first})
			}
		}
	}
	slices.SortStableFunc(files, func(a, b *salvageFile) int { return cmp.Compare(a.first, b.first) })
	return files, nil
}

// endsBy reports whether the file is known to have nothing after a position.
func (f *salvageFile) endsBy(at Position) bool {
	if f.header.compressed > 0 {
		return f.header.from.Sequence+f.header.compressed <= at.Sequence
	}
	return f.intact && f.header.from.Bytes+uint64(f.size) <= at.Bytes+headerLen
}

// salvageFrom yields entries from a position on, as long as any file has the next one.
func salvageFrom(files []*salvageFile, at Position, yield func(Position, []byte) error) (Position, error) {
	for i, failed := 0, 0; failed < len(files); {
		entries, until, err := files[i].following(at, MaxPiece)
		if err == nil && until != at {
			err = yield(at, entries)
		}
		if err != nil {
			return at, err
		}
		if until == at {
			i, failed = (i+1)%len(files), failed+1
		} else {
			at, failed = until, 0
		}
	}
	return at, nil
}

// nextPoint returns the first index point after a position in any of the files.
func nextPoint(files []*salvageFile, at Position) (next Position, found bool, err error) {
	for _, f := range files {
		if f.ahead == nil {
			f.ahead, err = f.points()
			if err != nil {
				return next, false, err
			}
		}
		for len(f.ahead) > 0 && f.ahead[0].Sequence <= at.Sequence {
			f.ahead = f.ahead[1:]
		}
		if len(f.ahead) > 0 && (!found || f.ahead[0].Sequence < next.Sequence) {
			next, found = f.ahead[0], true
		}
	}
	return next, found, nil
}
