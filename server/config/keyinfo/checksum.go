package keyinfo

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"regexp"
)

// checksumPrefix begins a comment, so that members of every release accept the line.
const checksumPrefix = "# Installed from a plan. SHA-256 of the other lines: "

var checksumLine = regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(checksumPrefix) + `.*\n`)

// WithChecksum marks a configuration file as that of a plan. Any edit voids the mark.
func WithChecksum(text []byte) []byte {
	text = WithoutChecksum(text)
	return fmt.Appendf(nil, "%s%x\n%s", checksumPrefix, sha256.Sum256(text), text)
}

// WithoutChecksum removes the mark, wherever an edit has moved it.
func WithoutChecksum(text []byte) []byte { return checksumLine.ReplaceAll(text, nil) }

// IsPlanned reports whether a configuration file is exactly as a plan has installed it.
func IsPlanned(text []byte) bool { return bytes.Equal(text, WithChecksum(text)) }
