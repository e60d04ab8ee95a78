package main

import (
	"os"
	"os/exec"
	"reflect"
	"testing"
)

func TestOnlyNewLinesAreJudged(t *testing.T) {
	for line, want := range map[string]int{
		`import . "fmt"`:                              1,
		`import f "fmt"`:                              0,
		`func f() { a, b, c := 1, 2, 3 }`:             1,
		`func f() { a, b, c := g() }`:                 0,
		`func f() { a, b = b, a }`:                    0,
		`func f() { g(); h() }`:                       1,
		`func f() { if g(); a {} }`:                   1,
		`func f() { if d.changed = true; a {} }`:      1,
		`func f() { switch n++; n {} }`:               1,
		`func f() { switch g(); a.(type) {} }`:        1,
		`var a, b, c = 1, 2, 3`:                       1,
		`var a, b, c int`:                             0,
		`func f() { if a := g(); a {} }`:              0,
		`func f() { if a, err = g(); err != nil {} }`: 0,
	} {
		source := []byte("package p\n" + line)
		if got, err := check("p.go", source, []int{2}); err != nil || len(got) != want {
			t.Errorf("%s as a new line: %q, %v; want %d findings", line, got, err, want)
		}
		if got, err := check("p.go", source, []int{1}); err != nil || len(got) != 0 {
			t.Errorf("%s as an old line: %q, %v", line, got, err)
		}
	}
}

func TestAddedLines(t *testing.T) {
	got := addedLines("--- a.go\n+++ a.go\n@@ -3 +3,2 @@ func f() {\n-a\n+b\n+c\n@@ -9,0 +11 @@\n+d\n" +
		"--- b.go\n+++ /dev/null\n@@ -1 +0,0 @@\n-e\n")
	if want := map[string][]int{"a.go": {3, 4, 11}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFileThatIsNotAddedYetIsJudged(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := exec.CommandContext(t.Context(), "git", "init", "--object-format=sha1").Run(); err != nil {
		t.Fatal(err)
	}
	const source = "package p\nimport . \"fmt\"\n"
	for name, content := range map[string]string{"new.go": source, "ignored.go": source, ".gitignore": "ignored.go"} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const emptyTree = "4b825dc642cb6eb9a060e54bf8d69288fbee4904"
	got, err := run(emptyTree)
	if want := []string{"new.go:2: import the package by its name"}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
