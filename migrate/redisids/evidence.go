package redisids

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// The markers in Redis show which rules are in use, and whether a program lets them expire. They
// may all be gone when a mover starts later, so that mover needs the evidence from the last switch.

const (
	uuidEvidence = "uuid"
	expirySuffix = "-expires"
)

// Evidence returns words for what the markers in Redis have shown so far.
func (r *Rules) Evidence() string {
	var words []string
	for _, rule := range r.where(func(rule *rule) bool { return rule.fitted }) {
		words = append(words, rule.word())
		if rule.expiresAnyway {
			words = append(words, rule.word()+expirySuffix)
		}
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
		rule.expiresAnyway = rule.expiresAnyway || slices.Contains(words, rule.word()+expirySuffix)
	}
	r.hasUUIDs = r.hasUUIDs || slices.Contains(words, uuidEvidence)
}

func (r *rule) word() string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%s %s %s", r.script, r.Type, r.pattern.text)))
}
