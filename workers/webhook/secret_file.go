package webhook

import (
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/hashicorp/go-hclog"
)

// secretFile has a value that is read again before each request. If the file is unusable then, the
// last good value stays in use. Without a path, the value is fixed.
type secretFile[T any] struct {
	path string
	// parse must keep the text out of its errors.
	parse  func(text string) (T, error)
	logger hclog.Logger

	mu    sync.Mutex
	value T
	// text is what the file had when it was last read, or why it could not be read.
	text string
}

func (f *secretFile[T]) open(path string, parse func(string) (T, error), logger hclog.Logger) error {
	text, err := os.ReadFile(path)
	if err != nil {
		// Without the name, in case somebody gave the secret in its place.
		return fmt.Errorf("the file cannot be read: %w", errors.Unwrap(err))
	}
	value, err := parse(string(text))
	*f = secretFile[T]{path: path, parse: parse, logger: logger, value: value, text: string(text)}
	return err
}

func (f *secretFile[T]) current() T {
	if f.path == "" {
		return f.value
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	text, err := os.ReadFile(f.path)
	if err != nil {
		text = []byte(err.Error())
	}
	if string(text) == f.text {
		return f.value
	}
	f.text = string(text)
	var value T
	if err == nil {
		value, err = f.parse(f.text)
	}
	if err != nil {
		f.logger.Warn("the secret file is unusable, so the earlier secrets stay in use", "file", f.path, "error", err)
		return f.value
	}
	f.logger.Info("the secrets have changed", "file", f.path)
	f.value = value
	return value
}
