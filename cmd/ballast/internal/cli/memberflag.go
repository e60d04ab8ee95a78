package cli

import (
	"errors"

	"github.com/spf13/pflag"
)

// AddMemberFlag adds --member, and its other name --from. Only one of the two may name a member,
// because a time that was given in --from would otherwise be dropped without a word.
func AddMemberFlag(flags *pflag.FlagSet, member *string, usage string) {
	first := &memberFlag{member: member}
	first.other = &memberFlag{member: member, other: first}
	flags.Var(first, "member", usage)
	flags.Var(first.other, "from", "a `member`: the same as --member")
}

type memberFlag struct {
	member *string
	given  bool
	other  *memberFlag
}

func (f *memberFlag) String() string { return *f.member }

func (*memberFlag) Type() string { return "string" }

func (f *memberFlag) Set(name string) error {
	if f.other.given {
		return errors.New("both --from and --member were read as a member's name; give only one member")
	}
	*f.member = name
	f.given = true
	return nil
}
