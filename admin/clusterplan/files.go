package clusterplan

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/ballastdb/ballast/internal/durable"
)

func (w *writer) path(names ...string) string { return filepath.Join(w.out, filepath.Join(names...)) }

// put gives a file of the plan this content.
func (w *writer) put(name, content string, mode fs.FileMode) error {
	path := w.path(name)
	if old, err := os.ReadFile(path); err == nil && string(old) == content {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	w.Changed = true
	return durable.ReplaceFile(path, []byte(content), mode)
}

// putOnce writes a file that an operator may edit, unless it exists.
func (w *writer) putOnce(name, content string, mode fs.FileMode) error {
	if exists(w.path(name)) {
		return nil
	}
	return w.put(name, content, mode)
}

// remove deletes a file or a folder of the plan, if it exists.
func (w *writer) remove(name string) error {
	w.Changed = w.Changed || exists(w.path(name))
	return os.RemoveAll(w.path(name))
}

func (w *writer) putJSON(name string, value any) error {
	data, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return w.put(name, string(data)+"\n", 0o600)
}

func readJSON(path string, value any) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, value); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// exists is also true if that cannot be found out.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// quote makes a value that both a shell and systemd's EnvironmentFile read as it is.
func quote(value string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "`", "\\`").Replace(value) + `"`
}
