package main

import (
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/quantity"
)

// Some flags mean different things in different commands: --to is an account in one, and a time in
// another. This file recognises a value that was meant for another command's flag, and refuses it
// with advice, unless corrections.go has corrected it.

// valueKind is a kind of value that a flag takes in some command.
type valueKind struct {
	name string
	fits func(value string) bool
}

func matching(name, pattern string) valueKind {
	return valueKind{name, regexp.MustCompile(pattern).MatchString}
}

var (
	aTime     = matching("a time", `^\d{4}-\d\d($|-\d\d($|[T ]))`)
	aNumber   = valueKind{"a sequence number", isDigits}
	aMember   = matching("a member's name", `^[a-z][a-z0-9._-]*\d$`)
	aList     = matching("a list", `,`)
	aPair     = matching("a name with a value", `=`)
	anArchive = matching("an archive", `^(\.{0,2}/|s3://)`)
	aLabel    = matching("a label", `^[a-z][a-z0-9._-]*=[^=]`)
	twoLabels = matching("a list", `^[a-z][a-z0-9._-]*=[^,= ]*,[a-z][a-z0-9._-]*=`)
	aDuration = valueKind{"a duration", func(value string) bool {
		_, err := quantity.ParseDuration(value)
		return err == nil && !isDigits(value)
	}}
	anAddress = valueKind{"an address", func(value string) bool {
		_, port, err := net.SplitHostPort(value)
		return err == nil && isDigits(port) && !strings.Contains(value, "/")
	}}
)

// mixUp is a value that a flag does not take in these commands, although it does in others.
type mixUp struct {
	// commands are separated by commas.
	commands, flag string
	takes          string
	given          valueKind
	advice         string
}

const (
	byNumbers = "To select entries by number, use ballast statement with --after and --before"
	toFindOne = "To find the entries of a day, use ballast export entries --day"
	listing   = "account list,ls,export accounts,report"
	selecting = listing + ",each"
)

var mixUps = []mixUp{
	{"export entries", "after", aNumber.name, aTime, "Use --from"},
	{"export accounts", "at", aTime.name, aNumber, "For balances after an entry, use ballast balance --at"},
	{"statement", "from", aTime.name, aNumber, "Use --after"},
	{"statement", "until", aTime.name, aNumber, "Use --before"},
	{"statement", "after", aNumber.name, aTime, "Use --from"},
	{"statement", "before", aNumber.name, aTime, "Use --until"},
	{"statement,usage,account spenders", "from", aTime.name, aMember, "To choose a member, use --endpoints with --stale"},
	{"report,export entries", "from", aTime.name, aMember, "To choose a member, use --member"},
	{"report,usage,account spenders", "until", aTime.name, aNumber, byNumbers},
	{"report", "per", "account, code or day", matching("child", `child`), "Use ballast usage --per child"},
	{"report", "per", "one word", aList, "To combine them, use ballast usage --per"},
	{selecting, "label", "one label", twoLabels, "Repeat --label for each"},
	{selecting, "search", "a part of a value", aLabel, "Use --label"},
	{selecting, "status", "one status", aList, "Run the command once for each"},
	{"watch", "after", "a position", aTime, toFindOne},
	{"sink webhook,sink kafka,sink nats,sink set,dropped numbers", "after", aNumber.name, aTime, toFindOne},
	{"sink webhook", "url", "an HTTP URL", matching("that of NATS", `^(nats|tls)://`), "Use ballast sink nats --url"},
	{"sink nats", "url", "the URL of NATS", matching("an HTTP URL", `^https?://`), "Use ballast sink webhook --url"},
	{"sink postgres", "connect", "a database", matching("Redis", `^rediss?://`), "To read from Redis, use ballast import redis --connect"},
	{"import redis,redis move run", "connect", "Redis", matching("PostgreSQL", `^postgres(ql)?://`), "Use ballast sink postgres --connect"},
	{"archive verify", "until", aTime.name, aNumber, "Use --until-sequence"},
	{"history fill,dropped list,dropped apply,cluster finish-restore", "until", aTime.name, aNumber, "Give --until the time of that entry"},
	{"topup policy", "expires", aDuration.name, aTime, "For credit that ends at a time, use ballast grant create --expires"},
	{"topup settle", "lease", "the number of a lease", aDuration, "To set how long a lease lasts, use ballast topup lease --for"},
	{"clock advance", "to", aTime.name, aDuration, "Leave out --to, as in: ballast clock advance 14d"},
	{"cluster upgrade", "to", "a version", aTime, "To move a test clock, use ballast clock advance --to"},
	{"cluster doctor,doctor", "archive", "an archiver's address", anArchive, "To check an archive, use ballast archive verify"},
	{"cluster recover", "archive", anArchive.name, anAddress, "To check an archiver, use ballast cluster doctor --archive"},
	{"certs issue", "client", "a name", aPair, "Give the role with --role"},
	{"certs issue", "member", "a name", aPair, "Give the host with --host"},
	{"report", "member", "a name", aPair, "Give --member only the name"},
	{"token create", "role", "a token's role", matching("archiver", `^archiver$`), "Use ballast certs issue --role archiver"},
}

// mixUpOf returns a usage error if a flag's value was meant for another command. The error leaves
// out the value, which may contain a password.
func mixUpOf(cmd *cobra.Command, flag, value string) error {
	for _, m := range mixUps {
		if m.flag == flag && isAmong(cmd, m.commands) && m.given.fits(value) {
			return cli.Usagef("--%s takes %s here, not %s. %s", flag, m.takes, m.given.name, m.advice)
		}
	}
	return nil
}

// isAmong reports whether a command is in a list with commas.
func isAmong(cmd *cobra.Command, commands string) bool {
	return slices.Contains(strings.Split(commands, ","), strings.TrimPrefix(cmd.CommandPath(), "ballast "))
}

// checkMixUps checks the flags that were given.
func checkMixUps(cmd *cobra.Command) (err error) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if list, is := f.Value.(pflag.SliceValue); is {
			values = list.GetSlice()
		}
		for _, value := range values {
			if err == nil {
				err = mixUpOf(cmd, f.Name, value)
			}
		}
	})
	return err
}
