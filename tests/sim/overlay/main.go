// Command overlay edits copies of the installed Go's source, so that a simulated world depends on
// its seed alone. `make simulate` runs it in the module's root:
//
//	go run ./tests/sim/overlay FOLDER [OVERLAY...]
//
// It writes the copies and FOLDER/overlay.json, for the go command's flag -overlay. That file also
// has the entries of the other overlays, and only those if the edits do not fit this version of Go.
package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// overlay maps the paths of source files to the paths of their replacements.
type overlay struct{ Replace map[string]string }

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: overlay FOLDER [OVERLAY...]")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2:], edits); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(folder string, others []string, edits []edit) error {
	plain := overlay{map[string]string{}}
	for _, path := range others {
		data, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(data, &plain)
		}
		if err != nil {
			return err
		}
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	path := filepath.Join(folder, "overlay.json")
	if err := checkInstalledGo(); err != nil {
		fmt.Fprintf(os.Stderr, "Runs will not repeat exactly: %v.\n", err)
		return plain.write(path)
	}
	if err := (overlay{maps.Clone(plain.Replace)}).writeWith(edits, path); err != nil {
		fmt.Fprintf(os.Stderr, "The overlay does not fit this Go, so runs will not repeat exactly. Update tests/sim/overlay. %v\n", err)
		return plain.write(path)
	}
	return nil
}

// writeWith adds the edited files to the overlay, writes it, and checks that the files compile.
func (o overlay) writeWith(edits []edit, path string) error {
	installed, err := installedGo()
	if err != nil {
		return err
	}
	source := filepath.Join(installed.Root, "src")
	files := map[string]string{
		filepath.Join(source, "runtime/sim.go"):               turnsFile,
		filepath.Join(source, "internal/runtime/maps/sim.go"): hashFile,
		"tests/sim/hook_test.go":                              hookFile,
	}
	for _, e := range edits {
		if err := e.apply(source, files); err != nil {
			return err
		}
	}
	for original, text := range files {
		o.Replace[original] = filepath.Join(filepath.Dir(path), strings.ReplaceAll(original, "/", "_")+".txt")
		if err := os.WriteFile(o.Replace[original], []byte(text), 0o644); err != nil {
			return err
		}
	}
	if err := o.write(path); err != nil {
		return err
	}
	if output, err := exec.Command("go", "build", "-overlay", path, "os").CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	return nil
}

func (o overlay) write(path string) error {
	data, err := json.Marshal(o)
	if err != nil {
		return err
	}
	return os.WriteFile(path, data, 0o644)
}

// apply puts the edited text of each matching file into files, by its path.
func (e edit) apply(source string, files map[string]string) error {
	paths, _ := filepath.Glob(filepath.Join(source, e.glob)) // a malformed glob matches nothing
	pattern, unmatched := regexp.MustCompile(e.pattern), fmt.Errorf("%s has no match for %s", e.glob, e.pattern)
	for _, path := range paths {
		text, edited := files[path]
		if !edited {
			data, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			text = string(data)
		}
		if pattern.MatchString(text) {
			files[path], unmatched = pattern.ReplaceAllString(text, e.replacement), nil
		}
	}
	return unmatched
}
