package clusterplan

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/workers/webhook"
)

// The files of a host's workers. Each section's own files are in a subfolder with its name.
const (
	// WorkersFolder is in a host's folder.
	WorkersFolder = "workers"
	// SectionsFile has the host's sections.
	SectionsFile = "workers.toml"
	// EnvironmentFile has the variables of the process.
	EnvironmentFile = "env"
	// SecretFile is a section's signing secret.
	SecretFile = "secret"

	generated = "# Written by ballast cluster plan. Make changes in the file that its --workers names.\n"
)

// CertificateFiles are the credentials of a host's workers.
var CertificateFiles = []string{"ca.crt", "worker.crt", "worker.key"}

// PlacedWorker is a section on one host.
type PlacedWorker struct {
	Name string `json:"name"`
	// Files are in the section's subfolder.
	Files []string `json:"files"`
	// Writes is the archive's folder, if the section uses one.
	Writes string `json:"writes,omitempty"`
}

// Has reports whether the host runs a section.
func (f Folder) Has(section string) bool {
	return slices.ContainsFunc(f.Workers, func(w PlacedWorker) bool { return w.Name == section })
}

// WorkerFiles returns the paths of all files below WorkersFolder.
func (f Folder) WorkerFiles() (paths []string) {
	if f.HostCertificate {
		paths = slices.Clone(CertificateFiles)
	}
	for _, w := range f.Workers {
		for _, name := range w.Files {
			paths = append(paths, filepath.Join(w.Name, name))
		}
	}
	return append(paths, EnvironmentFile, SectionsFile)
}

// workers writes the files of a host's workers: its own sections, and no other section's secret.
func (w *writer) workers(f *Folder, all Workers) error {
	dir, own := filepath.Join(f.Name, WorkersFolder), Workers{}
	for _, k := range workerkind.Kinds {
		var err error
		if slices.Contains(hostsOf(all, k.Service, w.Hosts), f.Host) {
			own[k.Service], err = w.section(f, k, all[k.Service])
		} else {
			err = w.remove(filepath.Join(dir, k.Service))
		}
		if err != nil {
			return err
		}
	}
	if len(own) == 0 {
		return w.remove(dir)
	}
	if own[Archive].Target != "" && own[TrialRestore].Target == "" {
		own[TrialRestore] = Worker{Elsewhere: true}
	}
	sections, err := toml.Marshal(own)
	if err != nil {
		return err
	}
	env := generated + "BALLAST_ENDPOINTS=" + quote(w.addresses(clientPort)) + "\n"
	if f.HostCertificate = w.HostCertificates; f.HostCertificate {
		env += "BALLAST_CA=ca.crt\nBALLAST_CERT=worker.crt\nBALLAST_KEY=worker.key\n"
		if err := w.certifyWorkers(f.Name, dir, w.hostIdentity(f.Name)); err != nil {
			return err
		}
	} else {
		env += "BALLAST_CA=" + filepath.Join(f.Workers[0].Name, "ca.crt") + "\n"
	}
	return errors.Join(w.put(filepath.Join(dir, EnvironmentFile), env, 0o600),
		w.put(filepath.Join(dir, SectionsFile), generated+string(sections), 0o600))
}

// section writes a section's files, and returns the section as the host gets it.
func (w *writer) section(f *Folder, k workerkind.Kind, planned Worker) (s Worker, err error) {
	dir, files := filepath.Join(f.Name, WorkersFolder, k.Service), map[string][]byte{}
	maps.Copy(files, planned.Files)
	if k.Signs {
		if files[SecretFile], err = w.signingSecrets(k); err != nil {
			return s, err
		}
	}
	for name, content := range files {
		if err := w.put(filepath.Join(dir, name), string(content), 0o600); err != nil {
			return s, err
		}
	}
	placed := PlacedWorker{Name: k.Service, Files: slices.Sorted(maps.Keys(files))}
	s = Worker{Target: planned.Target, Flags: planned.Flags, Env: map[string]string{}}
	maps.Copy(s.Env, planned.Env)
	for _, name := range placed.Files {
		s.Paths = append(s.Paths, filepath.Join(k.Service, name))
	}
	if k.Service == Archive {
		address := net.JoinHostPort(cmp.Or(f.listenHost, f.Host), w.port(archivePort))
		s.Flags = strings.TrimSpace("--status-address " + address + " " + s.Flags)
	}
	if k.Service == Archive || k.Service == TrialRestore {
		placed.Writes = planned.Folder()
	}
	if w.HostCertificates {
		err = errors.Join(w.removeCertificate(dir), w.remove(filepath.Join(dir, EnvironmentFile)))
	} else {
		placed.Files = slices.Concat(CertificateFiles, placed.Files)
		s.Env["BALLAST_CERT"], s.Env["BALLAST_KEY"] = filepath.Join(k.Service, "worker.crt"), filepath.Join(k.Service, "worker.key")
		err = w.certifyWorkers(f.Name, dir, w.successor(k.Role, k.Service))
	}
	f.Workers = append(f.Workers, placed)
	return s, err
}

// signingSecrets returns a worker's secrets. The first run makes one; an operator may edit them.
func (w *writer) signingSecrets(k workerkind.Kind) ([]byte, error) {
	name := filepath.Join("secrets", k.Service)
	key := make([]byte, 32)
	if _, err := rand.Read(key); err != nil {
		return nil, err
	}
	if !exists(w.path(name)) && exists(w.path(formedFile)) {
		w.note("warning: %s has a new signing secret. Give the secret to your service before you apply the plan, "+
			"or put the earlier secret back into that file", w.path(name))
	}
	if err := w.putOnce(name, "whsec_"+base64.StdEncoding.EncodeToString(key)+"\n", 0o600); err != nil {
		return nil, err
	}
	secrets, err := os.ReadFile(w.path(name))
	if err != nil {
		return nil, err
	}
	if _, err := webhook.ParseSecrets(string(secrets)); err != nil {
		return nil, fmt.Errorf("%s: %w", w.path(name), err)
	}
	return secrets, nil
}
