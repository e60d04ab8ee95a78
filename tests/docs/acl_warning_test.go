package docs

import (
	"regexp"
	"strings"
	"testing"
)

// A reader who does not find the server in this warning skips the repair, and loses payments.
func TestTheWarningAboutACLsNamesEveryServerThatLosesWrites(t *testing.T) {
	warning := regexp.MustCompile(`Valkey up to 9\.1,? (and|or) Redis before 8\.6\.2[^.]* append-only file`)
	for _, page := range []string{"docs/reference/redis-move.md", "docs/changelog/old-data.md"} {
		if !warning.MatchString(strings.Join(strings.Fields(text(t, page)), " ")) {
			t.Errorf("%s has no warning like %q", page, warning)
		}
	}
}
