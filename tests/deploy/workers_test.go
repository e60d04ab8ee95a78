package deploy

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
	texttemplate "text/template"

	"github.com/ballastdb/ballast/internal/workerkind"
)

var update = flag.Bool("update", false, "write the workers' units, users and install scripts from workerkind.Kinds")

// workerFiles returns the files of deploy/ that follow from workerkind.Kinds, by name.
func workerFiles(t *testing.T) map[string]string {
	funcs := texttemplate.FuncMap{"hyphenate": func(words string) string { return strings.ReplaceAll(words, " ", "-") }}
	unit, err := texttemplate.New("worker.service.tmpl").Funcs(funcs).ParseFiles("testdata/worker.service.tmpl")
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	var users, services []string
	for _, k := range workerkind.Kinds {
		var text strings.Builder
		if err := unit.Execute(&text, k); err != nil {
			t.Fatal(err)
		}
		files[k.Unit()+".service"] = text.String()
		users = append(users, fmt.Sprintf("u %s - \"Ballast %s\"\n", k.Unit(), k.Title))
		services = append(services, k.Service)
	}
	replace := func(name, pattern, with string) {
		text, part := read(t, name), regexp.MustCompile(pattern)
		if n := len(part.FindAllString(text, -1)); n != 1 {
			t.Fatalf("deploy/%s has %d parts that match %s, want 1", name, n, pattern)
		}
		files[name] = part.ReplaceAllLiteralString(text, with)
	}
	replace("ballast.sysusers", `(?m)(^u ballast-.*\n)+`, strings.Join(users, ""))
	for _, script := range []string{"scripts/postinstall.sh", "scripts/preremove.sh"} {
		replace(script, `for worker in .*; do`, "for worker in "+strings.Join(services, " ")+"; do")
	}
	return files
}

func TestWorkerFilesFollowTheTable(t *testing.T) {
	files := workerFiles(t)
	for name, want := range files {
		if *update {
			if err := os.WriteFile(folder+name, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := os.ReadFile(folder + name); err != nil || string(got) != want {
			t.Errorf("deploy/%s does not match workerkind.Kinds and testdata/worker.service.tmpl. Make your change there, then run: "+
				"go test ./tests/deploy -run TestWorkerFiles -update", name)
		}
	}
	shipped, err := fs.Glob(os.DirFS(folder), "ballast-*.service")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range shipped {
		if files[name] == "" && name != "ballast-archive-verify.service" { // a timer starts this unit, and no plan installs it
			t.Errorf("deploy/%s has no row in workerkind.Kinds", name)
		}
	}
}
