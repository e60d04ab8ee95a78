package main

import (
	"os"
	"strings"

	"github.com/ballastdb/ballast/client"
)

// tokenFromEnvironment returns the caller's token, if any. It has no flag, because other users can
// read the arguments of a process.
func tokenFromEnvironment() client.Token {
	return client.Token(strings.TrimSpace(os.Getenv("BALLAST_TOKEN")))
}

// credentials returns the options that identify the caller: a certificate, a token or nothing.
func (a *app) credentials() ([]client.Option, error) {
	switch token := tokenFromEnvironment(); {
	case token == "" && a.ca == "":
		return nil, nil
	case token == "":
		return []client.Option{client.WithTLS(a.ca, a.cert, a.key)}, nil
	case a.cert != "" || a.key != "": // choosing one could give more rights than the caller meant
		return nil, usagef("Use a token or a certificate, not both.\nUnset BALLAST_TOKEN, or BALLAST_CERT and BALLAST_KEY (--cert, --key).")
	case a.ca == "":
		return nil, usagef("A token is sent only over TLS. Set BALLAST_CA, or unset BALLAST_TOKEN.")
	case strings.ContainsFunc(string(token), func(r rune) bool { return r <= ' ' || r > '~' }):
		return nil, usagef("BALLAST_TOKEN is not a token: it has spaces or special characters.")
	default:
		return []client.Option{client.WithToken(a.ca, token)}, nil
	}
}
