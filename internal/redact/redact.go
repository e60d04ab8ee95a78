// Package redact removes secrets from text before it leaves a machine.
package redact

import (
	"bytes"
	"regexp"

	"github.com/ballastdb/ballast/internal/tokensecret"
)

// removed is the text that is written in place of a private key.
const removed = "[a private key was here]"

var begin = regexp.MustCompile(`-----BEGIN (?:[A-Z0-9]+ )*PRIVATE KEY-----`)

var end = regexp.MustCompile(`-----END (?:[A-Z0-9]+ )*PRIVATE KEY-----`)

var signingSecret = regexp.MustCompile(`whsec_[A-Za-z0-9+/]{32,}=*`)

// Secrets removes every secret that can be recognised by its form: private keys, the secrets of
// tokens, and signing secrets.
func Secrets(text []byte) []byte {
	text = signingSecret.ReplaceAll(privateKeys(text), []byte("whsec_[secret]"))
	return []byte(tokensecret.Redact(string(text)))
}

// privateKeys removes all PEM private keys, including those that are truncated or whose newlines
// are escaped as in JSON. It returns a text without keys unchanged.
func privateKeys(text []byte) []byte {
	var out []byte
	for {
		at := begin.FindIndex(text)
		if at == nil {
			if out == nil {
				return text
			}
			return append(out, text...)
		}
		out = append(append(out, text[:at[0]]...), removed...)
		text = text[at[1]:]
		body := bodyLen(text)
		if last := end.FindIndex(text); last != nil && last[0] <= body {
			body = last[1]
		}
		text = text[body:]
	}
}

// bodyLen returns the length of what may be the body of a key: Base64, blanks of headers, and
// newlines, escaped or not.
func bodyLen(text []byte) int {
	n := bytes.IndexFunc(text, func(r rune) bool {
		switch {
		case r >= 'A' && r <= 'Z', r >= 'a' && r <= 'z', r >= '0' && r <= '9':
			return false
		}
		return !bytes.ContainsRune([]byte("+/=\r\n\t \\:,-"), r)
	})
	if n < 0 {
		return len(text)
	}
	return n
}
