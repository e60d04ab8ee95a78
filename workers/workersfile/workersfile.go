// Package workersfile reads and checks workers.toml, which has a section for each worker.
package workersfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/BurntSushi/toml"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/workers/broker"
	"github.com/ballastdb/ballast/workers/kafka"
	"github.com/ballastdb/ballast/workers/nats"
	"github.com/ballastdb/ballast/workers/webhook"
)

// targetChecks check what only one kind of worker understands: its target, and flags that go with
// the target. They are not in workerkind.Kinds, because members must not link the brokers' clients.
var targetChecks = map[string]func(Section) error{
	workerkind.Archiver:     checkStore,
	workerkind.TrialRestore: checkStore,
	workerkind.Webhook:      checkURL,
	workerkind.TopUp:        checkURL,
	workerkind.Postgres:     checkDatabase,
	workerkind.Kafka:        checkKafka,
	workerkind.NATS:         checkNATS,
}

// Names in a plan of the two workers that use the archive.
var (
	Archive      = workerkind.Of(workerkind.Archiver).Service
	TrialRestore = workerkind.Of(workerkind.TrialRestore).Service
)

// Names that a plan gives to files of a worker.
const (
	secretFile      = "secret"
	environmentFile = "env"
)

// KindIndex returns a worker's place in workerkind.Kinds, or -1.
func KindIndex(name string) int {
	return slices.IndexFunc(workerkind.Kinds, func(k workerkind.Kind) bool { return k.Service == name })
}

// sectionNames lists the sections that a file of workers may have.
func sectionNames() string {
	var names []string
	for _, k := range workerkind.Kinds {
		names = append(names, k.Service)
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " or " + names[last]
}

// Section has an operator's settings for one worker.
type Section struct {
	// Target is a store, a URL or a connection string.
	Target string `json:"target" toml:"target,omitempty"`
	// Flags are further flags of its command, separated by spaces.
	Flags string `json:"flags,omitempty" toml:"flags,omitempty"`
	// Env has its environment, which may be secret.
	Env map[string]string `json:"env,omitempty" toml:"env,omitempty"`
	// Hosts are where it runs. Empty: on two of the members' hosts.
	Hosts []string `json:"hosts,omitempty" toml:"hosts,omitempty"`
	// Command takes the place of Target and Flags, in a section of any name. So a host can have
	// several workers of one kind. The chart needs that, and EnvPrefix too: the variables of the
	// process with this prefix are the section's.
	Command   []string `json:"-" toml:"command,omitempty"`
	EnvPrefix string   `json:"-" toml:"env_prefix,omitempty"`
	// Elsewhere keeps a host from running the section. That is for the trial restore, which
	// otherwise comes with the archive.
	Elsewhere bool `json:"-" toml:"elsewhere,omitempty"`
	// Paths name the files that it needs, and Files has their contents by base name.
	Paths []string          `json:"-" toml:"files,omitempty"`
	Files map[string][]byte `json:"files,omitempty" toml:"-"`
}

// Sections has the settings by the workers' names.
type Sections map[string]Section

// CheckName returns an error unless a section may have this name.
func CheckName(name string) error {
	if KindIndex(name) < 0 {
		return fmt.Errorf("unknown section [%s]: expected %s", name, sectionNames())
	}
	return nil
}

// decode parses a file. mistakes has the errors that concern only one section.
func decode(path string) (all Sections, mistakes map[string]error, err error) {
	var tables map[string]toml.Primitive
	meta, err := toml.DecodeFile(path, &tables)
	if syntax, ok := errors.AsType[toml.ParseError](err); ok { // its text may quote a secret
		return nil, nil, fmt.Errorf("line %d is not valid TOML: write key = \"value\", and use each key only once", syntax.Position.Line)
	}
	if err != nil {
		return nil, nil, err
	}
	all, mistakes = Sections{}, map[string]error{}
	for name, table := range tables {
		var w Section
		mistakes[name] = meta.PrimitiveDecode(table, &w)
		if err := CheckName(name); err != nil && (w.Command == nil || !commandName.MatchString(name)) {
			return nil, nil, err
		}
		all[name] = w
	}
	for _, key := range meta.Undecoded() {
		mistakes[key[0]] = cmp.Or(mistakes[key[0]], fmt.Errorf("unknown key %s: expected target, flags, env, files or hosts", key))
	}
	return all, mistakes, nil
}

// Read reads and checks the file of a plan, with the contents of the files that it lists.
// checkFlags returns an error unless a command of ballast takes these flags.
func Read(path string, checkFlags func(command, flags []string) error) (Sections, error) {
	workers, mistakes, err := decode(path)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(workers)) {
		if err := mistakes[name]; err != nil {
			return nil, err
		}
		if w := workers[name]; w.Elsewhere || w.Command != nil || w.EnvPrefix != "" {
			return nil, fmt.Errorf("[%s]: a plan takes only target, flags, env, files and hosts", name)
		}
	}
	if err := workers.addTrial(); err != nil {
		return nil, err
	}
	for _, k := range workerkind.Kinds {
		w, planned := workers[k.Service]
		if !planned {
			continue
		}
		err := errors.Join(w.check(k), checkFlags(strings.Fields(k.Command), strings.Fields(w.Flags)), w.readFiles(filepath.Dir(path)))
		if err != nil {
			return nil, fmt.Errorf("[%s]: %w", k.Service, err)
		}
		workers[k.Service] = w
	}
	return workers, nil
}

// addTrial gives an archive its trial restore, which reaches the store as the archiver does unless
// its own section says otherwise.
func (all Sections) addTrial() error {
	archive, planned := all[Archive]
	if !planned || archive.Command != nil {
		return nil
	}
	trial := all[TrialRestore]
	if trial.Target == "" {
		trial.Target = archive.Target
	}
	env := map[string]string{}
	maps.Copy(env, archive.Env)
	maps.Copy(env, trial.Env)
	trial.Env, trial.EnvPrefix = env, cmp.Or(trial.EnvPrefix, archive.EnvPrefix)
	trial.Paths = slices.Concat(trial.Paths, archive.Paths) // its own come first, and so win
	all[TrialRestore] = trial
	if strings.Contains(archive.Flags, "--encrypt-to") && !strings.Contains(trial.Flags, "--identity") {
		return errors.New(`the archive is encrypted, so [trial-restore] needs files = ["KEYFILE"] and flags = "--identity KEYFILE"`)
	}
	return nil
}

var (
	folderPath = regexp.MustCompile(`^(/[\w.@+-]+)+/?$`)
	tlsChoice  = regexp.MustCompile(`--(tls|broker-ca|broker-cert|allow-plaintext)\b`)
	password   = regexp.MustCompile(`password\s*=|://[^/@]*:[^/]*@`)
)

func (w Section) checkWords() error {
	if w.Target == "" || strings.ContainsFunc(w.Target, unicode.IsControl) {
		return errors.New("target is missing, or has a control character")
	}
	if strings.ContainsAny(w.Flags, `"'\`) {
		return errors.New("flags must not contain quotes or backslashes: separate the flags with spaces")
	}
	return nil
}

// check checks a section of a plan.
func (w Section) check(k workerkind.Kind) error {
	if err := cmp.Or(w.checkWords(), w.checkPlannedEnv(k.Service)); err != nil {
		return err
	}
	for i, host := range w.Hosts {
		if err := pki.CheckHost(host); err != nil {
			return fmt.Errorf("hosts: %w", err)
		}
		if slices.Contains(w.Hosts[:i], host) {
			return fmt.Errorf("hosts: %s is named twice, but a standby must run on a different host", host)
		}
	}
	return targetChecks[k.Name](w)
}

func checkStore(w Section) error {
	switch {
	case folderPath.MatchString(w.Target):
		return nil
	case !strings.HasPrefix(w.Target, "s3://"):
		return errors.New("target: expected s3://BUCKET/PREFIX, or the absolute path of a shared folder, without spaces")
	case !w.UsesRole() && (w.Env["AWS_ACCESS_KEY_ID"] == "" || w.Env["AWS_SECRET_ACCESS_KEY"] == ""):
		return errors.New("set env.AWS_ACCESS_KEY_ID and env.AWS_SECRET_ACCESS_KEY, or end the target with ?credentials=role")
	}
	return nil
}

// Folder returns the target if that is the absolute path of a folder, and otherwise "".
func (w Section) Folder() string { return folderPath.FindString(w.Target) }

// UsesRole reports whether the host's role opens the store, so that no keys are needed.
func (w Section) UsesRole() bool { return strings.HasSuffix(w.Target, "?credentials=role") }

func checkURL(w Section) error {
	if _, err := webhook.NewEndpoint(w.Target, nil, strings.Contains(w.Flags, "--allow-http")); err != nil {
		return fmt.Errorf("target: %w", err)
	}
	return w.checkFiles()
}

func checkDatabase(w Section) error {
	if password.MatchString(w.Target) {
		return errors.New("target has a password, which every user of a host could read: put it into env.PGPASSWORD")
	}
	return nil
}

func checkKafka(w Section) error {
	config := kafka.Config{
		Brokers: w.Target, Topic: cmp.Or(w.Flag("topic"), "ballast"), Compression: cmp.Or(w.Flag("compression"), "none"),
		SASL: w.Flag("sasl"), Security: w.security(),
	}
	return cmp.Or(config.Check(), w.checkFiles())
}

func checkNATS(w Section) error {
	inFlight, _ := strconv.Atoi(cmp.Or(w.Flag("in-flight"), "1")) // 0 after an error, which Check refuses
	config := nats.Config{
		URL: w.Target, Subject: cmp.Or(w.Flag("subject"), "ballast"), InFlight: inFlight, Domain: w.Flag("domain"),
		CredentialsFile: w.Flag("credentials-file"), NKeyFile: w.Flag("nkey-file"), TokenFile: w.Flag("token-file"), Security: w.security(),
	}
	return cmp.Or(config.Check(), w.checkFiles())
}

// Flag returns the value of one of the worker's flags, or "".
func (w Section) Flag(name string) string { return flagIn(strings.Fields(w.Flags), name) }

func flagIn(words []string, name string) (value string) {
	for i, word := range words {
		if joined, is := strings.CutPrefix(word, "--"+name+"="); is {
			value = joined
		} else if word == "--"+name && i+1 < len(words) {
			value = words[i+1]
		}
	}
	return value
}

func (w Section) security() broker.Security {
	return broker.Security{
		TLS: tlsChoice.MatchString(w.Flags), Certificate: w.Flag("broker-cert"), Key: w.Flag("broker-key"),
		User: w.Flag("user"), PasswordFile: w.Flag("password-file"),
	}
}

// fileFlags are the flags of workers whose values are files.
var fileFlags = []string{
	"authorization-file", "password-file", "credentials-file", "nkey-file", "token-file", "broker-ca", "broker-cert", "broker-key",
	"secret-file", "identity",
}

// checkFiles returns an error if a flag names a file that the worker's directory will lack.
// The error leaves the name out, in case somebody gave the secret in its place.
func (w Section) checkFiles() error {
	for _, flag := range fileFlags {
		name := w.Flag(flag)
		if isSecret := flag == "secret-file" && name == secretFile; name != "" && !isSecret && !w.hostsHave(name) {
			return fmt.Errorf("the file that --%s names would not be copied to the hosts: add the file to the files list, "+
				"and set the flag to the file's name without a folder", flag)
		}
	}
	return nil
}

// hostsHave reports whether a file name can mean something on a plan's host.
func (w Section) hostsHave(name string) bool {
	isListed := func(path string) bool { return filepath.Base(path) == filepath.Clean(name) }
	return filepath.IsAbs(name) || credentialFiles[filepath.Clean(name)] != "" || slices.ContainsFunc(w.Paths, isListed)
}

// readFiles reads the worker's files. Relative paths start at dir.
func (w *Section) readFiles(dir string) error {
	w.Files = map[string][]byte{}
	w.Paths = slices.Compact(slices.Sorted(slices.Values(w.Paths)))
	for _, path := range w.Paths {
		name := filepath.Base(path)
		if w.Files[name] != nil || name == secretFile || name == environmentFile || credentialFiles[name] != "" {
			return fmt.Errorf("files: the name %s is taken: rename that file", name)
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		content, err := pki.ReadFile(path)
		if err != nil {
			return fmt.Errorf("files: %w", err)
		}
		w.Files[name] = content
	}
	return nil
}
