package e2e

// This file runs the examples of the manual. A page is run if it has console blocks and tells its
// reader to start a cluster with a test clock. The README is run too. On such a page:
//
//   - In a console block, "$ " begins a command. The lines up to the next one are its output.
//   - A block of code whose first line is a comment with a file's name is saved under that name.
//   - The sentence "Copy [NAME](PATH) into your folder" copies that file or folder.
//   - After the line <!-- The numbers vary. --> a block's output is compared without its digits.
//
// With -update-pages, the test writes the output into the pages.

import (
	"context"
	"flag"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var updatePages = flag.Bool("update-pages", false, "write what the commands print into the pages of TestPagesShowRealOutput")

const (
	repository  = "../.."
	numbersVary = "<!-- The numbers vary. -->\n"
)

var (
	// A block ends with a fence at the start of a line.
	codeBlock = regexp.MustCompile("(?ms)^(" + numbersVary + ")?```(\\w*)\n(.*?)^```\n")
	// shownCommand ends with the first line break outside of single quotes.
	shownCommand   = regexp.MustCompile(`(?m)^\$ ((?:[^'\n]|'[^']*')+)\n`)
	fileComment    = regexp.MustCompile(`^(?:#|//) ([\w.]+\.(?:py|mjs|go|rules))\n`)
	copiedFile     = regexp.MustCompile(`Copy \[([\w.]+)\]\(\.\./\.\./(\S+)\) into your folder`)
	startsTestTime = regexp.MustCompile(`ballast dev (--temp )?--clock 2027-01-01`)
	mustSucceed    = regexp.MustCompile(`^(python3|node|go|kill|hledger) `)
	digits         = regexp.MustCompile(` *\d+`) // with the padding of a column
)

// The commands of the manual print what the pages show.
func TestPagesShowRealOutput(t *testing.T) {
	t.Parallel()
	tools := newPageTools(t)
	for _, path := range pagesWithCommands(t) {
		t.Run(strings.TrimSuffix(strings.TrimPrefix(path, "docs/"), ".md"), func(t *testing.T) {
			t.Parallel()
			file := filepath.Join(repository, path)
			text, err := os.ReadFile(file)
			must(t, err)
			printed := codeBlock.ReplaceAllStringFunc(string(text), newPageReader(t, tools, string(text)).follow)
			if *updatePages {
				must(t, os.WriteFile(file, []byte(printed), 0o644))
			}
		})
	}
}

// pagesWithCommands returns the paths of the pages to run, from the top of the repository.
func pagesWithCommands(t *testing.T) []string {
	pages := []string{"README.md", "tests/e2e/testdata/rare-corners.md", "tests/e2e/testdata/beside-charges.md"}
	must(t, fs.WalkDir(os.DirFS(repository), "docs", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".md" {
			return err
		}
		text, err := os.ReadFile(filepath.Join(repository, path))
		hasCommands := strings.Contains(string(text), "```console\n")
		teaches := path == "docs/tutorial.md" || strings.HasPrefix(path, "docs/concepts/") || strings.HasPrefix(path, "docs/recipes/")
		switch {
		case hasCommands && startsTestTime.Match(text):
			pages = append(pages, path)
		case hasCommands && teaches && !strings.Contains(string(text), "<!-- Tested by "):
			t.Errorf("Nothing runs the commands of %s. Have it start `ballast dev --temp --clock 2027-01-01`, "+
				"or name its test in <!-- Tested by ... -->.", path)
		}
		return err
	}))
	return pages
}

// pageReader does what a page says, in an empty folder and with clusters of its own.
type pageReader struct {
	t   *testing.T
	dir string
	env []string
	// toOurs replaces the addresses on the page by those of our clusters. toShown does the reverse.
	toOurs, toShown *strings.Replacer
}

func newPageReader(t *testing.T, tools *pageTools, text string) *pageReader {
	r := &pageReader{t: t, dir: t.TempDir()}
	r.env = tools.prepare(t, r.dir, text)
	for _, file := range copiedFile.FindAllStringSubmatch(text, -1) {
		copyForReader(t, filepath.Join(repository, file[2]), filepath.Join(r.dir, file[1]))
	}
	program := filepath.Join(tools.programs, "ballast")
	flags := []string{"--dir", filepath.Join(r.dir, ".ballast-dev")}
	if startsTestTime.MatchString(text) {
		flags = append(flags, "--clock", "2027-01-01")
	}
	if strings.Contains(text, "$ kill ") {
		flags = append(flags, "--nodes", "3")
	}
	first := startDev(t, program, flags...)
	r.env = append(r.env, "BALLAST_ENDPOINTS="+first.Endpoints, "BALLAST_URL="+first.HTTP, "URL="+first.HTTP)
	address := strings.TrimPrefix(first.HTTP, "http://")
	_, redisPort, _ := strings.Cut(first.Redis, ":")
	ours := []string{
		"127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403", first.Endpoints,
		"localhost:7431", address, "127.0.0.1:7431", address,
		"redis-cli -p 7441", "redis-cli --no-raw -p " + redisPort, // as in a terminal
	}
	if strings.Contains(text, "ballast dev --temp --port 7500") {
		second := startDev(t, program, "--temp", "--clock", "2027-01-01")
		ours = append(ours, "127.0.0.1:7501", second.Endpoints, "http://127.0.0.1:7531", second.HTTP)
	}
	r.toOurs, r.toShown = strings.NewReplacer(ours...), strings.NewReplacer(address, "127.0.0.1:7431")
	return r
}

// copyForReader copies a file, or a folder with all that is in it.
func copyForReader(t *testing.T, from, to string) {
	info, err := os.Stat(from)
	must(t, err)
	if info.IsDir() {
		must(t, os.CopyFS(to, os.DirFS(from)))
		return
	}
	content, err := os.ReadFile(from)
	must(t, err)
	must(t, os.WriteFile(to, content, 0o644))
}

// follow saves a block's file or runs its commands. It returns the block as it should be.
func (r *pageReader) follow(block string) string {
	parts := codeBlock.FindStringSubmatch(block)
	vary, language, shown := parts[1], parts[2], parts[3]
	if name := fileComment.FindStringSubmatch(shown); name != nil {
		must(r.t, os.WriteFile(filepath.Join(r.dir, name[1]), []byte(r.toOurs.Replace(shown)), 0o644))
	}
	if language != "console" {
		return block
	}
	var printed string
	for _, command := range shownCommand.FindAllStringSubmatch(shown, -1) {
		printed += command[0] + r.run(command[1])
	}
	if printed == shown || (vary != "" && digits.ReplaceAllString(printed, "0") == digits.ReplaceAllString(shown, "0")) {
		return block
	}
	if !*updatePages {
		r.t.Errorf("the page shows\n%s\nbut the commands print\n%s\nIf that is right, run the test with -update-pages.", shown, printed)
	}
	return vary + "```console\n" + printed + "```\n"
}

// run returns the output of a command, as the reader would see it.
func (r *pageReader) run(command string) string {
	if strings.HasPrefix(command, "kill ") { // the page says to put in the name of the leader
		leader, _, _ := strings.Cut(r.run("ballast status | grep ' leads '"), " ")
		command = strings.Replace(command, "node-1", leader, 1)
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), 4*patience) // a page may compile a Go program first
	defer cancel()
	shell := exec.CommandContext(ctx, "sh", "-c", `ballast() { command ballast --timeout 1m "$@"; }; `+r.toOurs.Replace(command))
	shell.Dir, shell.Env = r.dir, r.env
	out, err := shell.CombinedOutput()
	if err != nil && mustSucceed.MatchString(command) { // of ballast, pages show refusals too
		r.t.Fatalf("%s: %v\n%s", command, err, out)
	}
	if len(out) > 0 && out[len(out)-1] != '\n' {
		out = append(out, '\n')
	}
	return r.toShown.Replace(string(out))
}
