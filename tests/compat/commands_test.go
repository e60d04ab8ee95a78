//go:build compat

package compat

import (
	"flag"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"
)

// record has the lists of testdata written anew from the released programs.
var record = flag.Bool("record", false, "write testdata's lists of verbs, flags and keys from the released programs")

// TestCommandLine: every verb that a script uses is there and takes the flags that it took, with
// the values that they took. The help is asked for, so that nothing is done. A verb or a flag that
// is hidden counts.
func TestCommandLine(t *testing.T) {
	list := filepath.Join("testdata", released, "commands.txt")
	if *record {
		recordCommands(t, oldPrograms(t), list)
	}
	text, err := os.ReadFile(list)
	must(t, err)
	programs := newPrograms(t)
	helps := map[string]string{}
	for line := range strings.Lines(string(text)) { // in order: a noun comes before its verbs
		words := strings.Fields(line)
		verbs := verbsOf(words)
		out, err := help(t, programs, words)
		switch {
		case err != nil:
			t.Error(err)
		case out == helps[strings.Join(verbs[:len(verbs)-1], " ")]: // what is answered about a verb that is not there
			t.Errorf("%s: there is no such verb", strings.Join(verbs, " "))
		}
		helps[strings.Join(verbs, " ")] = out
	}
}

// TestConfigurationKeys: each key is taken from the file, and its environment variable is looked
// at.
func TestConfigurationKeys(t *testing.T) {
	file := filepath.Join("testdata", released, "ballastd.toml")
	ballastd := newPrograms(t).ballastd()
	out, err := try(t.Context(), "", nil, ballastd, "config", "show", "--config", file)
	if err != nil {
		t.Fatal(err)
	}
	keys := map[string]string{}
	_, err = toml.DecodeFile(file, &keys)
	must(t, err)
	if n := strings.Count(out, "file "+file); n < len(keys) {
		t.Errorf("%d of %d values come from the file:\n%s", n, len(keys), out)
	}
	for key := range keys {
		// Nonsense is refused where it is looked at. A name of a file cannot be nonsense, nothing
		// can.
		name, refused := "BALLAST_"+strings.ToUpper(key), false
		for _, nonsense := range []string{"", "?"} {
			_, err := try(t.Context(), "", []string{name + "=" + nonsense}, ballastd, "config", "show", "--data-dir", t.TempDir())
			refused = refused || err != nil
		}
		if _, err := try(t.Context(), "", []string{name + "="}, ballastd, "config", "show"); key == "data_dir" && err != nil {
			refused = true
		}
		if !refused {
			t.Errorf("%s is not looked at", name)
		}
	}
}

// TestClientVariables: the command line looks at the variables that scripts set.
func TestClientVariables(t *testing.T) {
	ballast := newPrograms(t).ballast()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	called := make(chan error, 1)
	go func() {
		conn, err := listener.Accept()
		if err == nil {
			err = conn.Close()
		}
		called <- err
	}()
	endpoints := "BALLAST_ENDPOINTS=" + listener.Addr().String()
	for _, name := range []string{"BALLAST_CA", "BALLAST_CERT", "BALLAST_KEY"} {
		// One without the others is refused.
		_, err := try(t.Context(), "", []string{endpoints, name + "=alone.pem"}, ballast, "ledger", "list", "--timeout", "1s")
		if err == nil || !strings.Contains(err.Error(), "alone.pem") {
			t.Errorf("%s is not looked at: %v", name, err)
		}
	}
	if _, err := try(t.Context(), "", []string{endpoints}, ballast, "ledger", "list", "--timeout", "1s"); err == nil {
		t.Error("a listener without a cluster has ledgers")
	}
	select {
	case err := <-called:
		must(t, err)
	default:
		t.Error("BALLAST_ENDPOINTS is not looked at")
	}
}

// help asks for the help of a command line: its program, its verbs and its flags.
func help(t *testing.T, p programs, words []string) (string, error) {
	verbs := verbsOf(words)
	// Before the other flags: one without its value would take it for that, and the verb would run.
	args := slices.Concat(verbs[1:], []string{"--help"}, words[len(verbs):])
	return try(t.Context(), "", nil, filepath.Join(string(p), verbs[0]), args...)
}

// verbsOf are the words of a command line before its flags.
func verbsOf(words []string) []string {
	if i := slices.IndexFunc(words, func(w string) bool { return strings.HasPrefix(w, "-") }); i >= 0 {
		return words[:i]
	}
	return words
}

// What a program's help has of verbs and flags.
var (
	verbLine = regexp.MustCompile(`^  ([a-z][a-z-]*) +\S`)
	flagLine = regexp.MustCompile(`^ +(?:-(\w), )?--([a-z][a-z0-9-]*)`)
)

// commandSections are the headings that list commands, in the help of all versions.
var commandSections = []string{"Available Commands:", "Commands:", "Money:", "Books:", "Cluster:"}

// recordCommands writes every verb of the programs with all its flags, each with a value that it
// takes.
func recordCommands(t *testing.T, p programs, list string) {
	t.Helper()
	var lines []string
	var walk func(verbs []string)
	walk = func(verbs []string) {
		line, section := slices.Clone(verbs), ""
		out, err := help(t, p, verbs)
		must(t, err)
		for text := range strings.Lines(out) {
			if !strings.HasPrefix(text, " ") {
				section = strings.TrimSpace(text)
			}
			if m := verbLine.FindStringSubmatch(text); m != nil && slices.Contains(commandSections, section) {
				walk(append(slices.Clone(verbs), m[1]))
			}
			if m := flagLine.FindStringSubmatch(text); m != nil && strings.HasSuffix(section, "Flags:") && m[2] != "help" {
				line = append(line, accepted(t, p, verbs, "--"+m[2], "="))
				if m[1] != "" {
					line = append(line, accepted(t, p, verbs, "-"+m[1], ""))
				}
			}
		}
		lines = append(lines, strings.Join(line, " "))
	}
	walk([]string{"ballast"})
	walk([]string{"ballastd"})
	lines = append(lines, "ballast man", "ballastd man") // hidden, and used by packagers
	slices.Sort(lines)
	must(t, os.WriteFile(list, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
}

// accepted is a flag with the first value of several kinds that it takes.
func accepted(t *testing.T, p programs, verbs []string, name, between string) string {
	t.Helper()
	for _, value := range []string{"", between + "a", between + "1s", between + "1", between + "a=1", between + "2026-12-21"} {
		if _, err := help(t, p, append(slices.Clone(verbs), name+value)); err == nil {
			return name + value
		}
	}
	t.Fatalf("%s %s takes nothing that was tried", strings.Join(verbs, " "), name)
	return ""
}
