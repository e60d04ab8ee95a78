package redisids

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// Which rules are in use is judged by the markers in Redis. Those may all expire while Ballast
// serves, so a mover that starts later needs the evidence from the time of the switch.

const uuidEvidence = "uuid"

// Evidence returns words for what the markers in Redis have shown so far.
func (r *Rules) Evidence() string {
	var words []string
	for _, rule := range r.where(func(rule *rule) bool { return rule.fitted }) {
		words = append(words, rule.word())
	}
	if r.hasUUIDs {
		words = append(words, uuidEvidence)
	}
	return strings.Join(words, " ")
}

// Recall adds earlier evidence. It ignores scripts and patterns that are no longer given.
func (r *Rules) Recall(evidence string) {
	words := strings.Fields(evidence)
	for _, rule := range r.rules {
		rule.fitted = rule.fitted || slices.Contains(words, rule.word())
	}
	r.hasUUIDs = r.hasUUIDs || slices.Contains(words, uuidEvidence)
}

func (r *rule) word() string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%s %s %s", r.script, r.Type, r.pattern.text)))
}
