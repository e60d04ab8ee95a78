package access

import (
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/internal/callername"
)

func TestWhichTokensAreAnnounced(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	for _, c := range []struct {
		name             string
		life, left, used time.Duration
		replaced, want   bool
	}{
		{name: "early", life: 90 * day, left: 15 * day},
		{name: "due", life: 90 * day, left: 13 * day, want: true},
		{name: "short-and-new", life: day, left: 7 * time.Hour},
		{name: "short-and-due", life: day, left: 5 * time.Hour, want: true},
		{name: "expired", life: day, left: -day},
		{name: "expired-and-sent", life: day, left: -day, used: time.Minute, want: true},
		{name: "replaced", life: 90 * day, left: day, used: time.Hour, replaced: true},
		{name: "replaced-and-sent", life: 90 * day, left: day, used: time.Minute, replaced: true, want: true},
		{name: callername.NewSessionToken("anna"), life: day, left: time.Minute},
		{name: callername.NewSessionToken(""), life: callername.SessionTime, left: time.Minute},
		{name: "console-frontend", life: day, left: time.Minute, want: true},
		{name: "console-replaced", life: time.Hour, left: time.Minute, used: time.Minute, replaced: true, want: true},
	} {
		ends := now.Add(c.left)
		token := tokens.Token{Name: c.name, Role: 1, Created: ends.Add(-c.life).UnixNano(), Expires: ends.UnixNano(), Replaced: c.replaced}
		var w TokenWatch
		if c.used > 0 {
			w.Recorder(&token, now.Add(-c.used))()
		}
		if got := w.Ending([]tokens.Token{token}, now); (got[c.name] == token.Expires) != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
