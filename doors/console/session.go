package console

import (
	"net/http"

	"github.com/ballastdb/ballast/internal/callername"
)

const (
	// tokenCookie holds the token. Browsers accept this prefix only over TLS and for one host.
	tokenCookie = "__Host-ballast-console"
	// endingCookie has the token too, but is read only to end its session. A browser leaves out
	// tokenCookie when a second sign-in comes from a mail or from the company's login.
	endingCookie = "__Host-ballast-console-ending"
	// writerCookie holds the name of a writer if there is no TLS. It protects nothing: every
	// process of the machine may then do anything.
	writerCookie = "ballast-console-writer"
)

// Reasons to sign in.
const (
	noSession    = "This browser is not signed in."
	sessionEnded = "Your session has ended."
)

// session says who uses a browser.
type session struct {
	token string // empty without TLS
	// SignedIn means that there is a session to end.
	SignedIn bool
	// Writer is the name under which actions are recorded. It is empty for a reader.
	Writer string
	// unknown means that this member has not learned the token yet, so it may be a writer's.
	unknown bool
}

// sessionCookie returns the cookie that starts a session. An empty value ends it.
func (c *console) sessionCookie(value string) *http.Cookie {
	cookie := &http.Cookie{Name: tokenCookie, Value: value, Path: "/", Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode}
	if c.Caller == nil {
		cookie.Name, cookie.Path, cookie.Secure = writerCookie, Path, false
	}
	if value == "" {
		cookie.MaxAge = -1
	}
	return cookie
}

// session returns the browser's session, or why the user must sign in.
func (c *console) session(r *http.Request) (_ session, refused string) {
	cookie, err := r.Cookie(c.sessionCookie("").Name)
	valid := err == nil && c.accepts(r, cookie.Value)
	switch {
	case c.Caller == nil && valid:
		return session{SignedIn: true, Writer: cookie.Value}, ""
	case c.Caller == nil:
		return session{}, ""
	case err != nil:
		return session{}, noSession
	case !valid:
		return session{}, sessionEnded
	}
	name, writes := c.Describe(cookie.Value)
	s := session{token: cookie.Value, SignedIn: true, unknown: name == ""}
	if writes {
		s.Writer = callername.UserOfToken(name)
	}
	return s, ""
}

// accepts reports whether the value of a session's cookie is in force.
func (c *console) accepts(r *http.Request, value string) bool {
	if c.Caller == nil {
		return callername.CheckUser(value) == nil
	}
	shown := r.Clone(r.Context())
	shown.Header.Set("Authorization", "Bearer "+value)
	_, refused := c.Caller(shown)
	return refused == nil
}
