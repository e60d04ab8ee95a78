package tokensecret

import (
	"encoding/base32"
	"encoding/base64"
	"math/rand/v2"
	"testing"
)

func TestSecretsAreRecognised(t *testing.T) {
	source, random := rand.NewChaCha8([32]byte{1}), make([]byte, 35)
	for range 2000 {
		_, _ = source.Read(random)
		for _, secret := range []string{
			Prefix + base64.RawURLEncoding.EncodeToString(random[:32]), Prefix + base32.StdEncoding.EncodeToString(random)[:52],
		} {
			if !Is(secret) || !Contains(secret[:len(secret)-3]) || Redact(`{"name":"`+secret+`"}`) != `{"name":"`+Placeholder+`"}` {
				t.Fatalf("%s is not recognised", secret)
			}
		}
	}
}

func TestNamesAreNoSecrets(t *testing.T) {
	for _, text := range []string{
		"", "ballast_gateway", "ballast_caller_failures_total", "ballast_backup_2027-01-04T09-00-00Z_of-the-cluster0",
		"ballast_a-name-that-is-exactly-as-long-as-a-secrets",
	} {
		if Is(text) || Contains(text) {
			t.Errorf("%s is taken for a secret", text)
		}
	}
}
