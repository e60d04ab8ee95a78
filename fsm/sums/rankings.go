package sums

import (
	"slices"
	"sync"
)

// keptRankings is how many rankings wait for their next page. Each takes 16 bytes for an account.
const keptRankings = 4

// rankings keeps the latest rankings of spenders that have more pages, so that the next page needs
// no walk. Any goroutine may use it.
type rankings struct {
	mu   sync.Mutex
	kept []ranking // oldest first
}

type ranking struct {
	key rankingKey
	all []ranked
}

type ranked struct {
	slot  uint32
	spent int64
}

// rankingKey has all that a ranking depends on.
type rankingKey struct {
	slot                    uint32
	from, until             int64
	byEvent                 bool
	newest, beginning, cuts uint64
}

// take removes a ranking and returns it, or false if it is not kept.
func (r *rankings) take(key rankingKey) ([]ranked, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := slices.IndexFunc(r.kept, func(kept ranking) bool { return kept.key == key })
	if i < 0 {
		return nil, false
	}
	all := r.kept[i].all
	r.kept = slices.Delete(r.kept, i, i+1)
	return all, true
}

func (r *rankings) keep(key rankingKey, all []ranked) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.kept) == keptRankings {
		r.kept = slices.Delete(r.kept, 0, 1)
	}
	r.kept = append(r.kept, ranking{key, all})
}
