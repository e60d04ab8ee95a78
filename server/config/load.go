package config

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/ballastdb/ballast/internal/spelling"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

// maxFile limits how much of a configuration file is read.
const maxFile = 1 << 20

// Input lists the sources of values.
type Input struct {
	// File is the path of the configuration file. If it is empty, FileVariable may name one.
	File string
	// Flags has the flags that were given, by Key.Name.
	Flags map[string]string
	// LookupEnv is os.LookupEnv, or a test's replacement.
	LookupEnv func(string) (string, bool)
}

// Value is one effective value and its origin.
type Value struct {
	// Key is its name in the file.
	Key string
	// Text is the value.
	Text string
	// Origin is "flag --data-dir", "environment BALLAST_DATA_DIR", "file PATH" or "default".
	Origin string
}

// Loaded is a configuration with the origin of each of its values, in the order of Keys.
type Loaded struct {
	Config
	Values []Value
	// Planned means that the file is exactly as a plan has installed it.
	Planned bool
}

// Error lists everything that is wrong with a configuration, one line each.
type Error struct{ Problems []string }

func (e *Error) Error() string { return "configuration: " + strings.Join(e.Problems, "\n") }

// Load reads, merges and checks the configuration. If anything is wrong, it returns one *Error with
// all problems.
func Load(in Input) (*Loaded, error) {
	if in.File == "" {
		in.File, _ = in.LookupEnv(FileVariable)
	}
	file, planned, problems := readFile(in.File)
	loaded := &Loaded{Planned: planned}
	for _, key := range Keys() {
		value, ok := choose(key, in, file)
		if !ok && in.File != "" && file == nil {
			continue // the file, which cannot be read, may have it
		}
		if !ok {
			problems = append(problems, fmt.Sprintf("%s is not given: use --%s, %s or the file's key %s",
				key.Name, key.Flag(), key.Env(), key.Name))
			continue
		}
		if err := key.set(&loaded.Config, value.Text); err != nil {
			problems = append(problems, fmt.Sprintf("%s = %q (%s): %v", key.Name, value.Text, value.Origin, err))
		}
		loaded.Values = append(loaded.Values, value)
	}
	if len(problems) == 0 {
		problems = checkTogether(&loaded.Config)
		problems = append(problems, checkForming(&loaded.Config)...)
		problems = append(problems, checkLogin(&loaded.Config)...)
		problems = append(problems, openHTTPCertificate(&loaded.Config)...)
	}
	if len(problems) > 0 {
		return nil, &Error{Problems: problems}
	}
	return loaded, nil
}

// choose returns the value from the source with the highest priority.
func choose(key Key, in Input, file map[string]string) (Value, bool) {
	if v, ok := in.Flags[key.Name]; ok {
		return Value{key.Name, v, "flag --" + key.Flag()}, true
	}
	if v, ok := in.LookupEnv(key.Env()); ok {
		return Value{key.Name, v, "environment " + key.Env()}, true
	}
	if v, ok := file[key.Name]; ok {
		return Value{key.Name, v, "file " + in.File}, true
	}
	return Value{key.Name, key.Default, "default"}, key.Default != "" || key.optional()
}

// checkTogether checks values that depend on each other, and completes the addresses.
func checkTogether(c *Config) (problems []string) {
	if c.ElectionTimeout < c.HeartbeatTimeout {
		problems = append(problems, fmt.Sprintf("election_timeout = %v must be at least heartbeat_timeout = %v",
			c.ElectionTimeout, c.HeartbeatTimeout))
	}
	if given := []string{c.TLSCA, c.TLSCertificate, c.TLSKey}; slices.Contains(given, "") && strings.Join(given, "") != "" {
		problems = append(problems, fmt.Sprintf("tls_ca = %q, tls_certificate = %q, tls_key = %q: give all three, or none",
			c.TLSCA, c.TLSCertificate, c.TLSKey))
	}
	return append(problems, placeAddresses(c)...)
}

// readFile returns the file's values as text, by key, and whether the file is a plan's.
func readFile(path string) (values map[string]string, planned bool, problems []string) {
	if path == "" {
		return nil, false, nil
	}
	data, err := readLimited(path)
	if err != nil {
		return nil, false, []string{fmt.Sprintf("file %s: %v", filepath.Clean(path), err)}
	}
	var raw map[string]any
	if err := toml.Unmarshal(data, &raw); err != nil {
		return nil, false, []string{fmt.Sprintf("file %s: %v", path, err)}
	}
	values = make(map[string]string, len(raw))
	for name, v := range raw {
		if problem := checkKnown(name); problem != "" {
			problems = append(problems, fmt.Sprintf("file %s: %s", path, problem))
			continue
		}
		switch v := v.(type) {
		case string:
			values[name] = v
		case int64:
			values[name] = strconv.FormatInt(v, 10)
		case []any:
			problems = append(problems, fmt.Sprintf(`file %s: %s is a list, expected one string; for several values, write "a,b,c"`, path, name))
		default:
			problems = append(problems, fmt.Sprintf("file %s: %s is a %T, expected a string or a whole number", path, name, v))
		}
	}
	slices.Sort(problems)
	return values, keyinfo.IsPlanned(data), problems
}

func readLimited(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	if len(data) > maxFile {
		return nil, fmt.Errorf("larger than %d bytes", maxFile)
	}
	return data, nil
}

// checkKnown reports an unknown key, and suggests the most similar known one.
func checkKnown(name string) string {
	var known []string
	for _, key := range Keys() {
		if key.Name == name {
			return ""
		}
		known = append(known, key.Name)
	}
	best := spelling.Nearest(name, known)
	if best == "" {
		return fmt.Sprintf("unknown key %q; docs/reference/configuration.md lists all keys", name)
	}
	return fmt.Sprintf("unknown key %q; did you mean %q?", name, best)
}
