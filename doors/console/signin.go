package console

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/callername"
)

const (
	// wantedCookie holds the address that a reader opened without a session, for wantedTime.
	wantedCookie = "__Host-ballast-console-wanted"
	wantedTime   = time.Hour
	// maxWanted is the longest address that is kept, in bytes. Browsers refuse long cookies.
	maxWanted = 2000
	// afterMember ends the first part of a link's code: the name of the member that has the link.
	afterMember = "~"
)

// readingPaths are the pages to which the console leads a browser by itself. No form is among them.
var readingPaths = []string{customerPath, booksPath, clusterPath}

// signIn explains how to get a session. The browser keeps the address, and enter leads back to it.
func (c *console) signIn(w http.ResponseWriter, r *http.Request, why string) {
	// A browser leaves out the session's cookie if it follows a link from another site, such as a
	// ticket. It sends it once this site leads on.
	if r.Header.Get("Sec-Fetch-Site") == "cross-site" && slices.Contains(readingPaths, r.URL.Path) {
		c.notice(w, http.StatusUnauthorized, notice{
			Title: "Opening the console", Text: "The page opens by itself.", Forward: true, Open: "Open the page", To: r.URL.RequestURI(),
		})
		return
	}
	if r.Method == http.MethodPost {
		why += " If you have sent this form before, it may have taken effect. After you have signed in, reload this page: reloading " +
			"never repeats the action, but a new form would."
	}
	if wanted := url.QueryEscape(r.URL.RequestURI()); len(wanted) <= maxWanted {
		setLaxCookie(w, wantedCookie, wanted, int(wantedTime.Seconds()))
	}
	if c.Login != nil {
		c.notice(w, http.StatusUnauthorized, notice{Title: "Sign in", Text: why, Login: true})
		return
	}
	c.notice(w, http.StatusUnauthorized, notice{
		Title: "Sign in", Text: why + " Ask an operator for a link, or run this command:", Command: "ballast console",
	})
}

// setLaxCookie keeps a value in the browser. A negative age removes it. Unlike the session, it also
// comes with a navigation from another site: the mail that has the link, or the company's login.
func setLaxCookie(w http.ResponseWriter, name, value string, age int) {
	http.SetCookie(w, &http.Cookie{
		Name: name, Value: value, Path: "/", MaxAge: age, Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	})
}

// wanted returns the address that the reader opened before signing in. It is always a page of the
// console, whatever the cookie says.
func wanted(r *http.Request) string {
	kept, err := r.Cookie(wantedCookie)
	if err != nil {
		return Path
	}
	address, err := url.QueryUnescape(kept.Value)
	if err != nil {
		return Path
	}
	u, err := url.Parse(address)
	if err != nil || !slices.Contains(readingPaths, u.Path) {
		return Path
	}
	return (&url.URL{Path: u.Path, RawQuery: u.RawQuery}).String() // without a host
}

// makeLink returns a path that signs a browser in with the caller's token. Without TLS there are no
// tokens, and only a writer signs in, with the name in the field "user".
func (c *console) makeLink(w http.ResponseWriter, r *http.Request) {
	token := r.PostFormValue("user")
	caller := token
	if c.Caller != nil {
		var refused error
		if token, refused = c.Caller(r); refused != nil {
			http.Error(w, refused.Error(), http.StatusUnauthorized)
			return
		}
		caller, _ = c.Describe(token) // tokens that this member does not know yet count as one caller
	} else if callername.CheckUser(token) != nil {
		http.Error(w, "Without TLS, readers do not need to sign in: open "+Path, http.StatusConflict)
		return
	}
	code := c.Links.add(caller, token, c.Clock())
	if code == "" {
		http.Error(w, "You have too many unused links. Open one, or try again in 10 minutes.", http.StatusTooManyRequests)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	// The caller may have left.
	_ = json.NewEncoder(w).Encode(map[string]string{"path": Path + "enter?code=" + url.QueryEscape(c.Member+afterMember+code)})
}

// enter opens a sign-in link.
func (c *console) enter(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet { // programs that check links in mails send HEAD
		return
	}
	token, err := c.takeLink(r.Context(), r.FormValue("code"))
	if err != nil {
		c.notice(w, http.StatusServiceUnavailable, notice{
			Title: "The member that made this link does not answer",
			Text:  "Reload the page in a moment, or ask an operator for a new link.", Command: "ballast console", Login: true,
		})
		return
	}
	if token == "" || !c.accepts(r, token) {
		c.notice(w, http.StatusGone, notice{
			Title: "This link has ended", Text: "A link works once, within 10 minutes. Ask an operator for a new one, or run this command:",
			Command: "ballast console",
			Open:    "Already signed in? Open the console", To: Path, Login: true,
		})
		return
	}
	c.startSession(w, r, token)
}

// takeLink uses up a link at the member that made it. A balancer may have chosen another one.
func (c *console) takeLink(ctx context.Context, whole string) (token string, _ error) {
	member, code, named := strings.Cut(whole, afterMember)
	if !named || member == c.Member {
		return c.Links.Take(code, c.Clock()), nil
	}
	return c.TakeLink(ctx, member, code)
}

// startSession answers with a page that leads on, and not with a redirect. Browsers send a strict
// cookie only if the navigation started on this site, and a redirect would belong to the navigation
// from the mail, the terminal or the company's login.
func (c *console) startSession(w http.ResponseWriter, r *http.Request, token string) {
	c.setSession(w, token)
	setLaxCookie(w, wantedCookie, "", -1)
	page := notice{Title: "You are signed in", Text: "The console opens by itself.", Forward: true, Open: "Open the console", To: wanted(r)}
	if earlier := tokenToEnd(r); earlier != token {
		if problem, command := c.endSession(r.Context(), earlier); problem != "" {
			page.Text, page.Command, page.Forward = "This browser's earlier session has not ended. "+problem, command, false
		}
	}
	c.notice(w, http.StatusOK, page)
}

// leave ends the browser's session, and revokes its token.
func (c *console) leave(w http.ResponseWriter, r *http.Request) {
	c.setSession(w, "")
	page := notice{Title: "You are signed out", Text: "To sign in again, open a new link.", Command: "ballast console", Login: true}
	if c.Login != nil {
		page.Text = "You may still be signed in at your company's login. On a shared computer, sign out there too."
		page.Command = ""
	}
	if problem, command := c.endSession(r.Context(), tokenToEnd(r)); problem != "" {
		page = notice{Title: "Your session has not ended", Text: "This browser has forgotten the session. " + problem, Command: command}
	}
	c.notice(w, http.StatusOK, page)
}

// setSession gives the browser the cookies of a session. An empty value removes them.
func (c *console) setSession(w http.ResponseWriter, value string) {
	cookie := c.sessionCookie(value)
	http.SetCookie(w, cookie)
	if c.EndSession != nil {
		setLaxCookie(w, endingCookie, value, cookie.MaxAge)
	}
}

// tokenToEnd returns the token of the browser's session, or "".
func tokenToEnd(r *http.Request) string {
	for _, name := range []string{tokenCookie, endingCookie} {
		if cookie, err := r.Cookie(name); err == nil {
			return cookie.Value
		}
	}
	return ""
}

// endSession revokes a session's token. If that fails, it returns an explanation that leads up to
// a command for an operator.
func (c *console) endSession(ctx context.Context, token string) (problem, command string) {
	if token == "" || c.EndSession == nil {
		return "", ""
	}
	err := c.EndSession(context.WithoutCancel(ctx), token) // also if the user closes the tab
	if err == nil {
		return "", ""
	}
	problem = "Its token could not be revoked (" + err.Error() + "), so a copy of the token works for up to 8 hours. " +
		"Once the cluster has a leader, ask an operator to "
	if name, _ := c.Describe(token); name != "" {
		return problem + "run this command:", "ballast token revoke " + name
	}
	return problem + "find the session with this command, and to revoke it:", "ballast token list"
}
