package cells

import (
	"crypto/sha256"
	"fmt"
	"testing"
)

// The digests are those of the releases' own functions: 0.13.0 built with Go 1.26, and 0.14.0 with
// Go 1.27. If a newer Go changes one, files get other ids: change the code, and never the digest.
func TestCharactersAreReadAsTheReleasesReadThem(t *testing.T) {
	for want, u := range map[string]Unicode{"89b59700569707d49888d530c8ab68ac": Unicode15, "31e7fb06c4a355daffd91655430dbae3": Unicode17} {
		digest := sha256.New()
		for r := range rune(0x20000) {
			if r >= 0x3400 && r < 0xA000 || r >= 0xAC00 && r < 0xF900 { // ideographs, Hangul, private use
				continue
			}
			c := string(r)
			fmt.Fprintln(digest,
				u.Name(c+"a"+c+"\u0323"), u.Name(c+c+"\u0307"), u.Fold("A"+c+"\u0323"+c), u.Canonical(c+"12:30"), u.Canonical("5"+c))
		}
		if got := fmt.Sprintf("%x", digest.Sum(nil)[:16]); got != want {
			t.Errorf("the digest is %s, want %s", got, want)
		}
	}
}
