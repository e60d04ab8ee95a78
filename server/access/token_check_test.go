package access_test

import (
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/server/access"
)

func TestUnknownTokenMayBeMistyped(t *testing.T) {
	check := access.TokenCheck{
		Started:    func() bool { return true },
		Uninformed: func() string { return "" },
		Token:      func([32]byte) (tokens.Token, bool) { return tokens.Token{}, false },
		Watch:      new(access.TokenWatch),
		Clock:      time.Now,
	}
	if _, err := check.Bearer("ballast_typo"); err == nil || !strings.Contains(err.Error(), "unknown token: it is mistyped") {
		t.Errorf("the refusal is %v", err)
	}
}
