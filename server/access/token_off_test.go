package access_test

import (
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/server/access"
)

// A new secret would let callers in before the dropped entries are back.
func TestATokenThatIsOffNamesTheNextStep(t *testing.T) {
	for _, c := range []struct {
		precautions   roster.Precautions
		says, saysNot string
	}{
		{roster.Precautions{Unfinished: true}, "the restore is unfinished: an operator must run ballast cluster finish-restore", "renew"},
		{roster.Precautions{Unfinished: true, MayBeCopy: true}, "If it replaces the old cluster", "renew"},
		{roster.Precautions{}, "ballast token renew shop", "finish-restore"},
	} {
		check := access.TokenCheck{
			Cluster:     [16]byte{1},
			Started:     func() bool { return true },
			Uninformed:  func() string { return "" },
			Token:       func([32]byte) (tokens.Token, bool) { return tokens.Token{Name: "shop"}, true },
			Precautions: func() roster.Precautions { return c.precautions },
			Watch:       new(access.TokenWatch),
			Clock:       time.Now,
		}
		if _, err := check.Bearer("secret"); err == nil || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), c.saysNot) {
			t.Errorf("with %+v, the refusal is %v", c.precautions, err)
		}
	}
}
