package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/tokensecret"
)

// checkNoSecret refuses a token's secret in place of a name, an id or a reference, which members
// would store or log. A secret may be a password for the Redis protocol, also as a part of a URL.
func checkNoSecret(root *cobra.Command, args []string) error {
	cmd, words, _ := root.Find(args) // running the command reports an unknown one
	if cmd == nil || isAmong(cmd, "token revoke") {
		return nil
	}
	words = slices.Clone(words)
	for _, f := range flagsWithValues(cmd, words) {
		if f.Name == "password" {
			clear(words[f.start:f.end])
		}
	}
	if slices.ContainsFunc(words, hasSecret) {
		return cli.Usagef("An argument has a token's secret, so nothing was sent. To name a token, give its name (ballast token list). " +
			"To use a token, set BALLAST_TOKEN. If the secret has leaked, give it to ballast token revoke.")
	}
	return nil
}

// hasSecret recognises words such as SECRET, --caller=token:SECRET and usd,SECRET, but no address.
func hasSecret(word string) bool {
	isAddress := strings.Contains(word, "://") || strings.Contains(word, "@")
	return !isAddress && len(tokensecret.Find(word)) > 0
}
