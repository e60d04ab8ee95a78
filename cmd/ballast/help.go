package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
)

const rootHelp = `Exit codes:
  0  done
  1  refused or failed
  2  wrong usage
  3  the cluster is unavailable, and nothing was done
  4  the outcome is unknown: retry with the same --id
  5  the compared books differ
  6  the books could not be compared`

// writeHelp shows a command's help. "ballast help COMMAND" describes every flag, whereas the
// command's own --help fits one screen.
func writeHelp(cmd *cobra.Command, _ []string) {
	byHelpCommand := cmd.CalledAs() == ""
	fmt.Fprint(cmd.OutOrStdout(), helpOf(cmd, byHelpCommand))
}

func helpOf(cmd *cobra.Command, full bool) string {
	var b strings.Builder
	b.WriteString(fill(cmp.Or(cmd.Long, cmd.Short)) + "\n")
	switch {
	case !cmd.HasParent():
	case cmd.HasAvailableSubCommands() && !cmd.HasExample():
		b.WriteString("\nUsage:\n  " + cmd.CommandPath() + " COMMAND\n")
	default:
		b.WriteString("\nUsage:\n  " + cli.UsageOf(cmd) + "\n")
	}
	if cmd.HasExample() {
		b.WriteString("\nExamples:\n" + cmd.Example + "\n")
	}
	for _, group := range cmd.Groups() {
		b.WriteString(commandsOf(cmd, group.Title, group.ID))
	}
	if len(cmd.Groups()) == 0 {
		b.WriteString(commandsOf(cmd, "Commands:", ""))
	}
	b.WriteString(flagsOf(cmd, full))
	if cmd.HasParent() {
		b.WriteString("\nFlags of all commands, such as -o json: ballast --help\n")
	} else {
		b.WriteString("\n" + fill(rootHelp) + "\n")
	}
	return b.String()
}

// commandsOf lists the commands of a group, in the order in which they were added.
func commandsOf(cmd *cobra.Command, title, group string) string {
	var lines []string
	for _, child := range cmd.Commands() {
		if child.IsAvailableCommand() && child.GroupID == group && child.Name() != "help" {
			lines = append(lines, fmt.Sprintf("  %-*s %s\n", cmd.Commands()[0].NamePadding(), child.Name(), child.Short))
		}
	}
	if lines == nil {
		return ""
	}
	return "\n" + title + "\n" + strings.Join(lines, "")
}

// flagsOf describes a command's flags. Unless full is set, it only names the rare flags, and leaves
// out the hidden ones.
func flagsOf(cmd *cobra.Command, full bool) string {
	described := pflag.NewFlagSet("", pflag.ContinueOnError)
	var named, pages []string
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		switch {
		case f.Hidden && !full, f.Name == "help", f.Name == "version" && !full:
		case f.Annotations[cli.Rare] != nil && !full:
			named = append(named, "--"+f.Name)
		default:
			described.AddFlag(plain(f))
			pages = append(pages, f.Annotations[cli.Rare]...)
		}
	})
	text := ""
	if described.HasFlags() {
		text = "\nFlags:\n" + described.FlagUsagesWrapped(render.Width)
	}
	if len(named) > 0 {
		help := strings.Replace(cmd.CommandPath(), "ballast", "ballast help", 1)
		text += "\n" + fill(fmt.Sprintf("More flags (see %s): %s", help, strings.Join(named, ", "))) + "\n"
	}
	if len(pages) > 0 {
		slices.Sort(pages)
		text += "\n" + fill("See also: "+strings.Join(slices.Compact(pages), ", ")) + "\n"
	}
	return text
}

// plain makes the help say "number" instead of Go's uint32, and show a switch without a value.
func plain(f *pflag.Flag) *pflag.Flag {
	shown := *f
	shown.Hidden = false
	if f.Name == "endpoints" {
		shown.DefValue = "" // too long; docs/reference/cli.md has it
	}
	switch kind := f.Value.Type(); {
	case kind == "uintSlice":
		shown.DefValue, shown.Value = "", renamedType{f.Value, "number"}
	case kind == "int", strings.HasPrefix(kind, "uint"):
		shown.Value = renamedType{f.Value, "number"}
	case kind == "bool":
		shown.NoOptDefVal, shown.Value = "", renamedType{f.Value, ""}
	}
	return &shown
}

// renamedType is a flag's value whose type has another name in the help.
type renamedType struct {
	pflag.Value
	name string
}

func (r renamedType) Type() string { return r.name }

// paragraph matches adjacent lines that are not indented.
var paragraph = regexp.MustCompile(`(?m)^\S.*(\n\S.*)+`)

// fill wraps the paragraphs of a text to the screen's width.
func fill(text string) string {
	return render.Wrap(paragraph.ReplaceAllStringFunc(text, strings.NewReplacer("\n", " ").Replace), 0)
}

// aliases are other names that people try for a command. The help shows one name for each.
var aliases = map[string][]string{"list": {"ls"}, "get": {"show"}, "unfreeze": {"thaw", "unsuspend"}}

// shortcuts returns hidden commands for what people type first, such as "ballast show alice".
func shortcuts(a *cli.App) []*cobra.Command {
	named := func(name string, cmd *cobra.Command) *cobra.Command {
		_, arguments, _ := strings.Cut(cmd.Use, " ")
		cmd.Use = strings.TrimSpace(name + " " + arguments)
		return cli.Hidden(cmd)
	}
	return []*cobra.Command{
		named("ls", newAccountListCommand(a)), named("show", newAccountGetCommand(a)), named("activity", newAccountActivityCommand(a)),
		named("suspend", newAccountSuspendCommand(a).Command), named("freeze", newAccountFreezeCommand(a).Command),
		named("unfreeze", newAccountUnfreezeCommand(a).Command),
	}
}

func addAliases(cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		child.Aliases = append(child.Aliases, aliases[child.Name()]...)
		addAliases(child)
	}
}
