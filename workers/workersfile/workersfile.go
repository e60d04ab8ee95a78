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

var certificateFiles = []string{"ca.crt", "worker.crt", "worker.key"}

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
	Target string `json:"target" toml:"target"`
	// Flags are further flags of its command, separated by spaces.
	Flags string `json:"flags,omitempty" toml:"flags"`
	// Env has its environment, which may be secret.
	Env map[string]string `json:"env,omitempty" toml:"env"`
	// Hosts are where it runs. Empty: on two of the members' hosts.
	Hosts []string `json:"hosts,omitempty" toml:"hosts"`
	// Paths name files for its working directory, and Files has their contents by base name.
	Paths []string          `json:"-" toml:"files"`
	Files map[string][]byte `json:"files,omitempty" toml:"-"`
}

// Sections has the settings by the workers' names.
type Sections map[string]Section

// Read reads and checks a TOML file with a section for each worker. checkFlags returns an
// error unless a command of ballast takes these flags.
func Read(path string, checkFlags func(command, flags []string) error) (Sections, error) {
	workers := Sections{}
	meta, err := toml.DecodeFile(path, &workers)
	if syntax, ok := errors.AsType[toml.ParseError](err); ok { // its text may quote a secret
		return nil, fmt.Errorf("line %d is not valid TOML: write key = \"value\", and use each key only once", syntax.Position.Line)
	}
	if err != nil {
		return nil, err
	}
	if unknown := meta.Undecoded(); len(unknown) > 0 {
		return nil, fmt.Errorf("unknown key %s: expected target, flags, env, files or hosts", unknown[0])
	}
	for name := range workers {
		if KindIndex(name) < 0 {
			return nil, fmt.Errorf("unknown section [%s]: expected %s", name, sectionNames())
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
	if !planned {
		return nil
	}
	trial := all[TrialRestore]
	if strings.Contains(archive.Flags, "--encrypt-to") && !strings.Contains(trial.Flags, "--identity") {
		return errors.New(`the archive is encrypted, so [trial-restore] needs files = ["KEYFILE"] and flags = "--identity KEYFILE"`)
	}
	if trial.Target == "" {
		trial.Target = archive.Target
	}
	env := map[string]string{}
	maps.Copy(env, archive.Env)
	maps.Copy(env, trial.Env)
	trial.Env = env
	trial.Paths = slices.Compact(slices.Sorted(slices.Values(slices.Concat(archive.Paths, trial.Paths))))
	all[TrialRestore] = trial
	return nil
}

var (
	variableName = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	folderPath   = regexp.MustCompile(`^(/[\w.@+-]+)+/?$`)
	tlsChoice    = regexp.MustCompile(`--(tls|broker-ca|broker-cert|allow-plaintext)\b`)
	password     = regexp.MustCompile(`password\s*=|://[^/@]*:[^/]*@`)
)

func (w Section) check(k workerkind.Kind) error {
	if w.Target == "" || strings.ContainsFunc(w.Target, unicode.IsControl) {
		return errors.New("target is missing, or has a control character")
	}
	if strings.ContainsAny(w.Flags, `"'\`) {
		return errors.New("flags must not contain quotes or backslashes: separate the flags with spaces")
	}
	for name, value := range w.Env {
		if !variableName.MatchString(name) || name == "TARGET" || name == "RUN_FLAGS" || strings.HasPrefix(name, "BALLAST_") {
			return fmt.Errorf("env: %q is not a variable's name, or is reserved for the plan", name)
		}
		if value == "" || strings.ContainsFunc(value, unicode.IsControl) {
			return fmt.Errorf("env: %s is empty, or has a control character", name)
		}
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
func (w Section) Flag(name string) (value string) {
	words := strings.Fields(strings.ReplaceAll(w.Flags, "--"+name+"=", "--"+name+" "))
	for i := 1; i < len(words); i++ {
		if words[i-1] == "--"+name {
			value = words[i]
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

// checkFiles returns an error if a flag names a file that the worker's directory will lack.
// The error leaves the name out, in case somebody gave the secret in its place.
func (w Section) checkFiles() error {
	for _, flag := range []string{
		"authorization-file", "password-file", "credentials-file", "nkey-file", "token-file", "broker-ca", "broker-cert", "broker-key",
	} {
		name := w.Flag(flag)
		if name == "" || filepath.IsAbs(name) || slices.Contains(certificateFiles, filepath.Clean(name)) {
			continue
		}
		if !slices.ContainsFunc(w.Paths, func(path string) bool { return filepath.Base(path) == filepath.Clean(name) }) {
			return fmt.Errorf("the file that --%s names would not be copied to the hosts: add the file to the files list, "+
				"and set the flag to the file's name without a folder", flag)
		}
	}
	return nil
}

// readFiles reads the worker's files. Relative paths start at dir.
func (w *Section) readFiles(dir string) error {
	w.Files = map[string][]byte{}
	for _, path := range w.Paths {
		name := filepath.Base(path)
		if w.Files[name] != nil || name == secretFile || name == environmentFile || slices.Contains(certificateFiles, name) {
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
