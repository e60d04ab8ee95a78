package survey

import (
	"cmp"
	"encoding/hex"
)

// LeftBehind reports whether a member has data of an earlier recovery epoch than the cluster's.
func (c *Cluster) LeftBehind(m *Member) bool {
	s := m.Status
	return len(s.GetMembers()) > 0 && s.GetClusterId() == c.Newest.GetClusterId() && s.GetRecoveryEpoch() < c.Newest.GetRecoveryEpoch()
}

func (c *Cluster) measureLag() {
	newest := uint64(0)
	for _, m := range c.Members {
		if !c.LeftBehind(m) {
			newest = max(newest, m.Status.GetCommitIndex(), m.Status.GetAppliedIndex())
		}
	}
	for _, m := range c.Members {
		if m.Started() && !c.LeftBehind(m) {
			m.Lag = new(newest - m.Status.GetAppliedIndex())
		}
	}
}

// compareDigests finds the newest checkpoint that every answering member has. It ignores members
// without any checkpoint: a new member has no state yet.
func (c *Cluster) compareDigests() {
	digests := make(map[uint64]map[*Member]string)
	answered := 0
	for _, m := range c.Members {
		if !m.Listed || len(m.Status.GetCheckpoints()) == 0 {
			continue
		}
		answered++
		for _, checkpoint := range m.Status.GetCheckpoints() {
			index := checkpoint.GetIndex()
			if digests[index] == nil {
				digests[index] = make(map[*Member]string)
			}
			digests[index][m] = hex.EncodeToString(checkpoint.GetDigest())
		}
	}
	for index, of := range digests {
		if len(of) == answered && index > c.DigestIndex {
			c.DigestIndex = index
		}
	}
	if c.DigestIndex == 0 {
		return
	}
	equal, first := true, ""
	for m, digest := range digests[c.DigestIndex] {
		m.Digest = digest
		first = cmp.Or(first, digest)
		equal = equal && digest == first
	}
	if answered > 1 {
		c.DigestsEqual = &equal
	}
}
