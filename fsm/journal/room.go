package journal

import (
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/internal/vfs"
)

// write writes b at the end of a segment, which is at offset. If the disk has no space for all of
// b, it cuts the file back to offset before the next try. So readers, and a start after a crash,
// see only whole entries.
func (j *Journal) write(s *segment, b []byte, offset int64) error {
	return j.withRoom(func() error {
		_, err := s.file.WriteAt(b, offset)
		if vfs.NoSpace(err) {
			if cut := s.file.Truncate(offset); cut != nil {
				return fmt.Errorf("cannot truncate a partial write after the disk ran out of space: %w", cut)
			}
		}
		return err
	})
}

// withRoom runs a write. While the write finds no space, it asks Config.Room and tries again.
func (j *Journal) withRoom(write func() error) error {
	err := write()
	for j.room != nil && vfs.NoSpace(err) {
		if refused := j.room(err); refused != nil {
			return errors.Join(err, refused)
		}
		err = write()
	}
	return err
}
