package money

import (
	"sync"

	"github.com/ballastdb/ballast/fsm"
)

// keptFeed keeps the history on disk for an export of entries. Another goroutine closes it if the
// caller stops reading, so that expired entries can be deleted.
type keptFeed struct {
	mu   sync.Mutex
	feed *fsm.Feed // nil: closed
}

func (k *keptFeed) read(after, until uint64) ([]fsm.StatementEntry, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.feed == nil {
		return nil, errIdle
	}
	return k.feed.Read(after, until, pieceBytes)
}

func (k *keptFeed) close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.feed != nil {
		_ = k.feed.Close() // it was only read
		k.feed = nil
	}
}
