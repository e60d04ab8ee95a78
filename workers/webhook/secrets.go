package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"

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
type Secrets struct{ keys secretFile[[][]byte] }

// ParseSecrets reads secrets that are separated by spaces or line breaks.
func ParseSecrets(text string) (*Secrets, error) {
	keys, err := parseKeys(text)
	return &Secrets{secretFile[[][]byte]{value: keys}}, err
}

// ReadSecrets reads secrets from a file, which may change.
func ReadSecrets(file string, logger hclog.Logger) (*Secrets, error) {
	s := &Secrets{}
	return s, s.keys.open(file, parseKeys, logger)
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
	for _, key := range s.keys.current() {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(id + "." + timestamp + "."))
		mac.Write(body)
		signatures = append(signatures, "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	return strings.Join(signatures, " ")
}
