package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

func TestEditsThatDoNotFitLeaveOnlyTheOtherOverlays(t *testing.T) {
	const other = `{"Replace":{"a.go":"b.go"}}`
	for name, e := range map[string]edit{
		"no such file":     atStart("runtime/gone.go", "schedule", ""),
		"no such function": atStart("runtime/proc.go", "gone", ""),
		"does not compile": atStart("internal/runtime/maps/table.go", "(t *table) split", "gone()"),
	} {
		folder := t.TempDir()
		path := filepath.Join(folder, "other.json")
		if err := os.WriteFile(path, []byte(other), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := run(folder, []string{path}, []edit{e}); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got, err := os.ReadFile(filepath.Join(folder, "overlay.json")); string(got) != other {
			t.Errorf("%s: the overlay is %s, %v", name, got, err)
		}
	}
}

func TestTheCollectorDoesNotChangeTheOrder(t *testing.T) {
	slow.Test(t)
	if err := checkInstalledGo(); err != nil {
		t.Skip(err)
	}
	folder := t.TempDir()
	path, program := filepath.Join(folder, "overlay.json"), filepath.Join(folder, "order")
	if err := (overlay{map[string]string{}}).writeWith(edits, path); err != nil {
		t.Fatal(err)
	}
	build := exec.Command("go", "test", "-c", "-vet=off", "-overlay", path, "-o", program, "./testdata")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	orders := map[string]bool{}
	for _, percent := range []string{"off", "10", "100"} {
		child := exec.Command(program)
		child.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC="+percent)
		output, err := child.Output()
		if err != nil {
			t.Fatal(err)
		}
		orders[string(output)] = true
	}
	if len(orders) != 1 {
		t.Errorf("three runs had %d orders", len(orders))
	}
}
