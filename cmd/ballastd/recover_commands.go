package main

import (
	"fmt"
	"strings"
	"uuid"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/internal/runas"
	"github.com/ballastdb/ballast/views/activity"
)

// commands writes command lines that an operator can paste, for the way in which this one was run.
type commands struct {
	// inPod means that members are reached with kubectl.
	inPod bool
	// program is the name of this command, and member has its flags that describe the member.
	program string
	member  []string
	// sources has its flags that name other data.
	sources []string
}

func commandsFor(cmd *cobra.Command, io stdio) commands {
	c := commands{program: "ballast cluster recover"}
	_, c.inPod = io.lookupEnv("KUBERNETES_SERVICE_HOST")
	cmd.Flags().Visit(func(f *pflag.Flag) {
		switch f.Name {
		case "phrase":
		case "compare":
			for _, dir := range f.Value.(pflag.SliceValue).GetSlice() { //nolint:forcetypeassert // a StringArray
				c.sources = append(c.sources, "--compare", activity.ShellWord(dir))
			}
		case "archive":
			c.sources = append(c.sources, "--archive", activity.ShellWord(f.Value.String()))
		case "config", "data-dir":
			c.member = append(c.member, "--"+f.Name, activity.ShellWord(f.Value.String()))
		default: // ballast does not pass it on
			c.program = "ballastd recover"
			c.sources = append(c.sources, "--"+f.Name, activity.ShellWord(f.Value.String()))
		}
	})
	return c
}

// on returns a command line for a member's host or pod.
func (c commands) on(member string, words ...string) string {
	line := strings.Join(words, " ")
	if c.inPod {
		return fmt.Sprintf("kubectl exec %s -- %s", member, line)
	}
	return runas.Member(line)
}

// confirm returns this command with a phrase.
func (c commands) confirm(member, phrase string) string {
	words := append(append([]string{c.program}, c.member...), c.sources...)
	return c.on(member, append(words, fmt.Sprintf("--phrase %q", phrase))...)
}

// look returns this command for another member.
func (c commands) look(member, target string) string {
	words := append([]string{"ballast cluster recover"}, c.member...)
	if target != "" {
		words = append(words, "--archive", activity.ShellWord(target))
	}
	return c.on(member, words...)
}

// restore returns the command that restores a history into this member.
func (c commands) restore(member, target, history string) string {
	return c.on(member, append([]string{"ballastd restore", activity.ShellWord(target), "--history", history}, c.member...)...)
}

// initMember returns the command that makes a member's data directory for a recovery epoch.
func (c commands) initMember(cluster uuid.UUID, member, epoch string) string {
	words := append([]string{"ballastd init"}, c.member...)
	return c.on(member, append(words, "--cluster-id", cluster.String(), "--name", member, "--recovery-epoch", epoch)...)
}
