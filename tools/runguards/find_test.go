package main

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestEveryGuardHasATest(t *testing.T) {
	if rows, err := find(os.DirFS("../..")); err != nil || len(rows) == 0 {
		t.Errorf("%d guards: %v", len(rows), err)
	}
}

func TestFind(t *testing.T) {
	file := func(text string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(text)} }
	tree := fstest.MapFS{
		"a/a.go":        file(`const g guard.Name = "one"`),
		"a/a_test.go":   file("// TestA: text.\n//\n// Guard \"one\". Without it,\n// more.\nfunc TestA(t *testing.T) {}\n"),
		".cache/old.go": file(`guard.On("old")`),
	}
	if rows, err := find(tree); err != nil || !slices.Equal(rows, []row{{"one", "a", "TestA"}}) {
		t.Errorf("found %v, %v", rows, err)
	}
	tree["b/b.go"] = file(`if guard.On("two") {`)
	if _, err := find(tree); err == nil || !strings.Contains(err.Error(), `no test names the guards ["two"]`) {
		t.Errorf("a guard without a test: %v", err)
	}
	delete(tree, "a/a.go")
	if _, err := find(tree); err == nil || !strings.Contains(err.Error(), `"one", which no code uses`) {
		t.Errorf("a test without its guard: %v", err)
	}
}
