package console

import (
	"crypto/rand"
	"sync"
	"time"
)

const (
	// linkTime is how long a sign-in link is valid. It works once.
	linkTime = 10 * time.Minute
	// linksPerCaller limits how many links of one caller can be valid at the same time. There is no
	// limit that callers share, so none can keep another out.
	linksPerCaller = 16
)

// Links holds a member's unused sign-in links. They are only in memory, so a restart ends them.
// The zero value is empty.
type Links struct {
	mu   sync.Mutex
	open map[string]link // by code
}

type link struct {
	caller string
	token  string // the value of the session's cookie
	ends   time.Time
}

// add makes a code for a token. The code is empty if too many of the caller's links are unused.
func (l *Links) add(caller, token string, now time.Time) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open == nil {
		l.open = map[string]link{}
	}
	unused := 0
	for code, waits := range l.open {
		if now.After(waits.ends) {
			delete(l.open, code)
		} else if waits.caller == caller {
			unused++
		}
	}
	if unused >= linksPerCaller {
		return ""
	}
	code := rand.Text()
	l.open[code] = link{caller, token, now.Add(linkTime)}
	return code
}

// Take returns the token for a code, and removes the code. The token is empty if there is none.
func (l *Links) Take(code string, now time.Time) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	waits := l.open[code]
	delete(l.open, code)
	if now.After(waits.ends) {
		return ""
	}
	return waits.token
}
