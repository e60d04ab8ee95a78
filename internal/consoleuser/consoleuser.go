// Package consoleuser keeps the name of the person who uses the console in the name of the
// session's token. The operator who makes the link chooses it, so the browser cannot change it.
package consoleuser

import (
	"crypto/rand"
	"errors"
	"regexp"
	"strings"
)

var (
	userName  = regexp.MustCompile(`^[a-z0-9._-]{1,40}$`)
	tokenName = regexp.MustCompile(`^console-[a-z0-9]{8}\.(.+)$`)
)

// Check returns an error unless a user's name can be a part of a token's name.
func Check(user string) error {
	if !userName.MatchString(user) {
		return errors.New("a user's name has 1 to 40 characters from a-z, 0-9, '-', '_' and '.'")
	}
	return nil
}

// NewTokenName returns a new name for the token of a session. user may be empty.
func NewTokenName(user string) string {
	name := "console-" + strings.ToLower(rand.Text()[:8])
	if user == "" {
		return name
	}
	return name + "." + user
}

// Of returns the user of a token. If its name has none, that name stands for the user.
func Of(token string) string {
	if match := tokenName.FindStringSubmatch(token); match != nil {
		return match[1]
	}
	return token
}
