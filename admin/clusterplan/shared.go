package clusterplan

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

// The shared configuration is copied into each member's own file, so that a folder is complete.
const (
	sharedFile = "members.toml"
	// ConfigFile is a member's configuration in its folder.
	ConfigFile = "ballastd.toml"
	// WithdrawnKey lists the withdrawn certificates. No member can have a list of its own.
	WithdrawnKey = keyinfo.Withdrawn
	copiedMark   = " # copied from " + sharedFile + " "
)

// ParseConfig returns the values of a member's configuration as text.
func ParseConfig(text string) (map[string]string, error) {
	var raw map[string]any
	if err := toml.Unmarshal([]byte(text), &raw); err != nil {
		return nil, err
	}
	values := map[string]string{}
	for key, value := range raw {
		switch value.(type) {
		case string, int64:
			values[key] = fmt.Sprint(value)
		default:
			return nil, fmt.Errorf(`%s must be one string or a whole number; for several values, write "a,b,c"`, key)
		}
	}
	return values, nil
}

// configuration is what an operator has written into one file.
type configuration struct {
	name, text string
	values     map[string]string
	// copies has the values of the copied lines.
	copies map[string]string
}

func assignment(key, value string) string {
	line, _ := toml.Marshal(map[string]string{key: value}) // strings always have an encoding
	return string(line)
}

// copied marks a line with its checksum. An edited copy thus counts as the operator's own line.
func copied(line string) string {
	line = strings.TrimSpace(line)
	return line + copiedMark + strconv.FormatUint(uint64(crc32.ChecksumIEEE([]byte(line))), 16)
}

func isCopied(line string) bool {
	setting, _, hasMark := strings.CutLast(line, copiedMark)
	return hasMark && strings.TrimSpace(line) == copied(setting)
}

// readConfiguration reads a file of the plan without its copied lines. If the file is missing, it
// has the text initial.
func (w *writer) readConfiguration(name, initial string) (*configuration, error) {
	data, err := os.ReadFile(w.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		data = []byte(initial)
	} else if err != nil {
		return nil, err
	}
	c, copies := &configuration{name: name}, ""
	for line := range strings.Lines(string(data)) {
		if isCopied(line) {
			copies += line
		} else {
			c.text += line
		}
	}
	c.copies, _ = ParseConfig(copies) // they have their checksums
	if c.values, err = ParseConfig(c.text); err == nil {
		_, err = tlsauth.ParseWithdrawn(c.values[WithdrawnKey])
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", w.path(name), err)
	}
	return c, nil
}

// remove deletes a key, and keeps all other text.
func (c *configuration) remove(key string) {
	line := regexp.MustCompile(`(?m)^[ \t]*["']?` + regexp.QuoteMeta(key) + `["']?[ \t]*=[ \t]*(?s:""".*?"""|'''.*?''')?.*\n?`)
	c.text = line.ReplaceAllString(c.text, "")
	delete(c.values, key)
}

func (c *configuration) set(key, value string) {
	c.remove(key)
	c.text = strings.TrimSuffix(c.text, "\n") + "\n" + assignment(key, value)
	c.values[key] = value
}

// forHost completes a shared address that has only a port.
func forHost(key, value, host string) string {
	if port, bare := strings.CutPrefix(value, ":"); bare && strings.HasSuffix(key, "_address") {
		return net.JoinHostPort(host, port)
	}
	return value
}

func identities(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

// withoutHost undoes forHost.
func withoutHost(key, value, host string) string {
	if _, port, _ := net.SplitHostPort(value); forHost(key, ":"+port, host) == value {
		return ":" + port
	}
	return value
}

// withdraw adds a withdrawal, and reports whether it is new.
func (c *configuration) withdraw(id string) bool {
	all := identities(c.values[WithdrawnKey])
	if slices.Contains(all, id) {
		return false
	}
	c.set(WithdrawnKey, strings.Join(append(all, id), ","))
	return true
}

// Withdraw adds withdrawals, separated by commas, to the text of a configuration. It returns an
// invalid text as it is.
func Withdraw(text []byte, ids string) []byte {
	c := configuration{text: string(text)}
	c.values, _ = ParseConfig(c.text)
	for _, id := range identities(ids) {
		if c.values != nil {
			c.withdraw(id)
		}
	}
	return []byte(c.text)
}

// SetKey changes one key in the text of a configuration. An empty value deletes the key.
func SetKey(text []byte, key, value string) []byte {
	c := configuration{text: string(text), values: map[string]string{}}
	c.remove(key)
	if value != "" {
		c.set(key, value)
	}
	return []byte(c.text)
}

// gatherShared reads the shared configuration, and adds every withdrawal in a member's own file. If
// the shared file is lost, the copies take its place. It must run before the hosts change to next.
func (w *writer) gatherShared(next []string) (err error) {
	if w.shared, err = w.readConfiguration(sharedFile, sharedConfiguration); err != nil {
		return err
	}
	if err := w.checkRetired(); err != nil {
		return err
	}
	lost := !exists(w.path(sharedFile))
	for key, value := range w.shared.values {
		if slices.Contains(keyinfo.Own, key) {
			return fmt.Errorf("%s: the key %s cannot be shared: set it in the %s of each member's folder", w.path(sharedFile), key, ConfigFile)
		}
		if host, port, _ := net.SplitHostPort(value); strings.HasSuffix(key, "_address") && len(next) > 1 && in(next...)(host) && !w.InPlace {
			return fmt.Errorf(`%s: %s names one host, but is for all members: write ":%s"`, w.path(sharedFile), key, port)
		}
	}
	var all, staying []*configuration
	for _, host := range w.Hosts {
		own, err := w.readConfiguration(filepath.Join(w.folderOf(host), ConfigFile), "")
		if err != nil {
			return err
		}
		if own.text == "" { // the folder of a lost host may be deleted
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(own.copies)) {
			if _, found := w.shared.values[key]; lost && !found {
				w.shared.set(key, withoutHost(key, own.copies[key], host))
				w.note("warning: %s was missing, so %s was taken from %s", sharedFile, key, own.name)
			}
		}
		for key, value := range own.values {
			own.values[key] = withoutHost(key, value, host)
		}
		all = append(all, own)
		if in(next...)(host) {
			staying = append(staying, own)
		}
	}
	for _, own := range all {
		for _, id := range identities(own.values[WithdrawnKey]) {
			if w.shared.withdraw(id) {
				w.note("%s is withdrawn in %s: the entry has moved to %s, for all members", id, own.name, sharedFile)
			}
		}
	}
	// checkRetired must not refuse a name that has come from a member's file.
	w.Retired = slices.DeleteFunc(w.Retired, w.sharesWithdrawal)
	if len(staying) > 1 { // the file of a dead host may have missed an edit
		all = staying
	}
	return w.followEdits(all)
}

// followEdits changes or deletes a shared key if an operator has done so in all members' own files.
func (w *writer) followEdits(files []*configuration) error {
	var common map[string]string
	deletedIn := map[string][]string{}
	for _, own := range files {
		if common == nil {
			common = maps.Clone(own.values)
		}
		maps.DeleteFunc(common, func(key, value string) bool {
			other, found := own.values[key]
			return !found || other != value
		})
		folder, _ := ReadFolder(w.path(filepath.Dir(own.name))) // without it, no deletion is seen
		for _, key := range folder.SharedKeys {
			if _, edited := own.values[key]; !edited && own.copies[key] == "" && w.shared.values[key] != "" {
				deletedIn[key] = append(deletedIn[key], own.name)
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(deletedIn)) {
		switch {
		case key == WithdrawnKey:
			w.note("warning: %s was put back into %s. To lift a withdrawal, edit %s", key, deletedIn[key][0], sharedFile)
		case len(deletedIn[key]) < len(files):
			return fmt.Errorf("%s was deleted from %s, but all members share that key: delete it from %s, or give that member its own value",
				key, w.path(deletedIn[key][0]), sharedFile)
		default:
			w.shared.remove(key)
			w.note("%s was deleted from all members' files, so the key was deleted from %s too", key, sharedFile)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(common)) {
		if w.shared.values[key] != common[key] && key != WithdrawnKey && !slices.Contains(keyinfo.Own, key) {
			w.shared.set(key, common[key])
			w.note("all members have the same %s, so that value has moved to %s", key, sharedFile)
		}
	}
	return nil
}

// configure writes a member's configuration: the shared keys, and then its own text.
func (w *writer) configure(f *Folder, initial string) error {
	own, err := w.readConfiguration(filepath.Join(f.Name, ConfigFile), initial)
	if err != nil {
		return err
	}
	if own.values["listen_host"] == "" && f.listenHost != "" {
		own.set("listen_host", f.listenHost)
	}
	f.listenHost = own.values["listen_host"]
	var copies strings.Builder
	for _, key := range slices.Sorted(maps.Keys(w.shared.values)) {
		value := forHost(key, w.shared.values[key], f.Host)
		if other, found := own.values[key]; found && other != value && key != WithdrawnKey {
			w.note("%s has its own %s, which overrides the value in %s", own.name, key, sharedFile)
			continue
		}
		own.remove(key)
		if value != "" {
			f.SharedKeys = append(f.SharedKeys, key)
		}
		copies.WriteString(copied(assignment(key, value)) + "\n")
	}
	return w.put(own.name, copies.String()+own.text, 0o644)
}

// FilesFolder has further files for the members, in the plan and in each member's folder.
const FilesFolder = "files"

// shareFiles copies the plan's files into a member's folder.
func (w *writer) shareFiles(f *Folder) error {
	entries, err := os.ReadDir(w.path(FilesFolder))
	if errors.Is(err, fs.ErrNotExist) {
		err = os.Mkdir(w.path(FilesFolder), 0o700)
	}
	if err != nil {
		return err
	}
	for _, entry := range entries {
		content, err := pki.ReadFile(w.path(FilesFolder, entry.Name()))
		if err != nil {
			return err
		}
		if err := w.put(filepath.Join(f.Name, FilesFolder, entry.Name()), string(content), 0o600); err != nil {
			return err
		}
		f.Files = append(f.Files, entry.Name())
	}
	return nil
}
