package callername

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// The name of a console session's token contains the name of its user. The operator who makes the
// link chooses it, or the company's login tells it. So the browser cannot change it.

// SessionTime is how long a browser stays signed in.
const SessionTime = 8 * time.Hour

// maxLoginName is what a token's name of 63 bytes has room for.
const maxLoginName = 46

// SignInError says why a person may not sign in, in sentences for that person.
type SignInError string

func (e SignInError) Error() string { return string(e) }

// SignInAgainError says that the browser must go to this page of the company's login once more.
type SignInAgainError struct{ Page string }

func (SignInAgainError) Error() string { return "the sign-in must be repeated" }

var (
	userName  = regexp.MustCompile(`^[a-z0-9._-]{1,40}$`)
	tokenName = regexp.MustCompile(`^console-[a-z0-9]{8}(?:\.(.+))?$`)
	notInName = regexp.MustCompile(`[^a-z0-9._@+-]`)
)

// CheckUser returns an error unless a user's name can be a part of a token's name.
func CheckUser(user string) error {
	if !userName.MatchString(user) {
		return errors.New("a user's name must have 1 to 40 characters from a-z, 0-9, '-', '_' and '.'")
	}
	return nil
}

// UserOfLogin returns the user for a name from the company's login, such as an email address, in
// lower case. A name that is too long or has other characters is shortened and ends in a hash of
// the whole, so that two people do not share one.
func UserOfLogin(name string) string {
	name = strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' { // only these: the lower case of the sign for Kelvin is k too
			return r - 'A' + 'a'
		}
		return r
	}, name)
	plain := notInName.ReplaceAllString(name, "_")
	if plain == name && len(name) <= maxLoginName {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	end := fmt.Sprintf("-%x", sum[:6])
	return plain[:min(len(plain), maxLoginName-len(end))] + end
}

// NewSessionToken returns a new name for the token of a session. user may be empty.
func NewSessionToken(user string) string {
	name := "console-" + strings.ToLower(rand.Text()[:8])
	if user == "" {
		return name
	}
	return name + "." + user
}

// LooksLikeSession reports whether NewSessionToken could have returned a token's name.
func LooksLikeSession(token string) bool { return tokenName.MatchString(token) }

// UserOfToken returns the user of a token. If its name has none, that name stands for the user.
func UserOfToken(token string) string {
	if match := tokenName.FindStringSubmatch(token); match != nil && match[1] != "" {
		return match[1]
	}
	return token
}
