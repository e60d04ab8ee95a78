package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/hashicorp/go-hclog"
)

// The form of a secret. The sizes are those of its key, in bytes.
const (
	secretPrefix = "whsec_"
	minKey       = 24
	maxKey       = 64
	maxSecrets   = 4
)

// Secrets sign requests. Each adds a signature, so a receiver can change its secret at any moment.
// No error or log line contains a part of a secret.
type Secrets struct {
	file   string
	logger hclog.Logger

	mu   sync.Mutex
	keys [][]byte
	// text is what the file had when it was last read, or why it could not be read.
	text string
}

// ParseSecrets reads secrets that are separated by spaces or line breaks.
func ParseSecrets(text string) (*Secrets, error) {
	keys, err := parseKeys(text)
	return &Secrets{keys: keys}, err
}

// ReadSecrets reads secrets from a file, and again before each request. If the file is unusable
// then, the last good secrets stay in use.
func ReadSecrets(file string, logger hclog.Logger) (*Secrets, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		// Without the name, in case somebody gave the secret in its place.
		return nil, fmt.Errorf("the file cannot be read: %w", errors.Unwrap(err))
	}
	keys, err := parseKeys(string(text))
	return &Secrets{file: file, logger: logger, keys: keys, text: string(text)}, err
}

func parseKeys(text string) (keys [][]byte, err error) {
	secrets := strings.Fields(text)
	if len(secrets) == 0 || len(secrets) > maxSecrets {
		return nil, fmt.Errorf("want 1 to %d secrets, found %d", maxSecrets, len(secrets))
	}
	for i, secret := range secrets {
		encoded, hasPrefix := strings.CutPrefix(secret, secretPrefix)
		key, err := base64.StdEncoding.DecodeString(encoded)
		if !hasPrefix || err != nil || len(key) < minKey || len(key) > maxKey {
			return nil, fmt.Errorf("secret %d is not valid: expected %s followed by %d to %d bytes in base64", i+1, secretPrefix, minKey, maxKey)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// sign returns the header webhook-signature.
func (s *Secrets) sign(id, timestamp string, body []byte) string {
	var signatures []string
	for _, key := range s.current() {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(id + "." + timestamp + "."))
		mac.Write(body)
		signatures = append(signatures, "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	return strings.Join(signatures, " ")
}

func (s *Secrets) current() [][]byte {
	if s.file == "" {
		return s.keys
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	text, err := os.ReadFile(s.file)
	if err != nil {
		text = []byte(err.Error())
	}
	if string(text) == s.text {
		return s.keys
	}
	s.text = string(text)
	var keys [][]byte
	if err == nil {
		keys, err = parseKeys(s.text)
	}
	if err != nil {
		s.logger.Warn("the secret file is unusable, so the earlier secrets stay in use", "file", s.file, "error", err)
		return s.keys
	}
	s.logger.Info("the secrets have changed", "file", s.file, "secrets", len(keys))
	s.keys = keys
	return keys
}
