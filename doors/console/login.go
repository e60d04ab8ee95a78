package console

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/ballastdb/ballast/internal/callername"
)

const (
	loginPath = Path + "login"
	// callbackPath is where the provider sends the browser back to. Operators register it there.
	callbackPath = Path + "callback"
	// loginCookie holds the secret of a sign-in that has begun, for loginTime.
	loginCookie = "__Host-ballast-console-login"
	loginTime   = 15 * time.Minute
	// loginAnswerTime limits one step, which asks the provider and then the leader.
	loginAnswerTime = 30 * time.Second
)

// Login is the company's login. A sign-in has two steps. Both get the address to which the browser
// comes back, and a secret that only this browser has.
type Login interface {
	// Begin returns the page on which the person signs in.
	Begin(ctx context.Context, back, secret string) (page string, err error)
	// Finish returns the token of a new session, given the query with which the browser came back.
	// If the person may not sign in, the error is a callername.SignInError. A
	// callername.SignInAgainError continues the sign-in with the same secret.
	Finish(ctx context.Context, back, secret string, answer url.Values) (token string, err error)
}

// loginStep returns a handler that explains the error of a step. back has the host that the browser
// has named. A forged one gains nothing, because the provider leads only to registered addresses.
func (c *console) loginStep(step func(w http.ResponseWriter, r *http.Request, back string) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		// This fails only if the connection is closed, and then so does the answer.
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(2 * loginAnswerTime))
		ctx, cancel := context.WithTimeout(r.Context(), loginAnswerTime)
		defer cancel()
		err := step(w, r.WithContext(ctx), "https://"+r.Host+callbackPath)
		var refused callername.SignInError
		var again callername.SignInAgainError
		switch {
		case errors.As(err, &again):
			http.Redirect(w, r, again.Page, http.StatusSeeOther)
		case errors.As(err, &refused):
			c.notice(w, http.StatusForbidden, notice{Title: "You are not signed in", Text: refused.Error(), Login: true})
		case err != nil:
			c.notice(w, http.StatusServiceUnavailable, notice{
				Title: "The sign-in failed", Text: "Try again, or ask an operator for a link. Details: " + err.Error(), Login: true,
			})
		}
	}
}

func (c *console) beginLogin(w http.ResponseWriter, r *http.Request, back string) error {
	secret := rand.Text()
	page, err := c.Login.Begin(r.Context(), back, secret)
	if err != nil {
		return err
	}
	setLaxCookie(w, loginCookie, secret, int(loginTime.Seconds()))
	http.Redirect(w, r, page, http.StatusSeeOther)
	return nil
}

func (c *console) finishLogin(w http.ResponseWriter, r *http.Request, back string) error {
	secret := ""
	if kept, err := r.Cookie(loginCookie); err == nil {
		secret = kept.Value
	}
	token, err := c.Login.Finish(r.Context(), back, secret, r.URL.Query())
	if err != nil {
		return err
	}
	setLaxCookie(w, loginCookie, "", -1)
	c.startSession(w, r, token)
	return nil
}
