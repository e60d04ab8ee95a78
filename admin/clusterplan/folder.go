package clusterplan

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"uuid"

	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/workers/webhook"
	"github.com/ballastdb/ballast/workers/workersfile"
)

// Folder describes what one host runs. It lists the files, because a copy over an older copy may
// have others too.
type Folder struct {
	Name      string    `json:"name"`
	Host      string    `json:"host"`
	ClusterID ClusterID `json:"cluster_id"`
	// Peers is the key peers of the member, whose name is Name. Empty: the host has only workers.
	Peers   string         `json:"peers,omitempty"`
	Workers []PlacedWorker `json:"workers,omitempty"`
	// Files are the member's files in FilesFolder.
	Files []string `json:"files,omitempty"`
	// SharedKeys were copied into the member's configuration. The list shows a later deletion.
	SharedKeys []string `json:"shared_keys,omitempty"`

	listenHost string
}

// ClusterID is a cluster's id in a Folder. A host's agent may be of another release, and expects
// the id in gob's binary form, which uuid.UUID lacks.
type ClusterID struct{ uuid.UUID }

// MarshalBinary implements encoding.BinaryMarshaler.
func (id ClusterID) MarshalBinary() ([]byte, error) { return id.UUID[:], nil }

// UnmarshalBinary implements encoding.BinaryUnmarshaler.
func (id *ClusterID) UnmarshalBinary(b []byte) error {
	_, err := binary.Decode(b, binary.BigEndian, &id.UUID)
	return err
}

// PlacedWorker is a worker on one host. Its files are in workers/NAME.
type PlacedWorker struct {
	Name string `json:"name"`
	// Files go into its working directory.
	Files []string `json:"files"`
	// Writes is the archive's folder, if it uses one.
	Writes string `json:"writes,omitempty"`
}

const (
	// EnvironmentFile is the file of a worker that systemd reads.
	EnvironmentFile = "env"
	secretFile      = "secret"
	folderFile      = "host.json"
	// archivePort has the archiver's metrics.
	archivePort = "7451"
)

var certificateFiles = []string{"ca.crt", "worker.crt", "worker.key"}

// ReadFolder returns the description of a host's folder.
func ReadFolder(dir string) (f Folder, err error) {
	if err := readJSON(filepath.Join(dir, folderFile), &f); err != nil {
		return f, fmt.Errorf("expected a host's folder from ballast cluster plan; "+
			"if an older version made the plan, repeat that command: %w", err)
	}
	for _, w := range f.Workers {
		if workersfile.KindIndex(w.Name) < 0 || slices.ContainsFunc(w.Files, func(name string) bool { return !filepath.IsLocal(name) }) {
			return f, fmt.Errorf("%s has a worker %q that this program cannot install: use the version that made the plan", dir, w.Name)
		}
	}
	return f, nil
}

// folderOf returns the name of a host's folder.
func (p Plan) folderOf(host string) string {
	if i := slices.Index(p.Hosts, host); i >= 0 {
		return p.MemberName(p.Numbers[i])
	}
	return p.Name + "-at-" + strings.ReplaceAll(host, ":", "-")
}

// folders writes the folders of all hosts.
func (w *writer) folders(workers Workers) error {
	hosts, err := w.allHosts(workers)
	if err != nil {
		return err
	}
	for i, host := range hosts {
		f := Folder{Name: w.folderOf(host), Host: host, ClusterID: ClusterID{w.ClusterID}}
		if in(w.BehindNAT...)(host) {
			f.listenHost = "0.0.0.0"
		}
		if i < len(w.Hosts) {
			f.Peers = w.addresses(memberPort)
			if err := w.member(&f); err != nil {
				return err
			}
		}
		if !w.InPlace {
			if err := w.installable(&f, workers); err != nil {
				return err
			}
		}
		w.Folders = append(w.Folders, f)
	}
	return w.retireFolders()
}

// allHosts returns the members' hosts, and then those that have or had only workers. A host that
// has lost its workers needs a folder that stops them.
func (w *writer) allHosts(workers Workers) ([]string, error) {
	var others []string
	for _, worker := range workers {
		others = append(others, worker.Hosts...)
	}
	earlier, err := fs.Glob(os.DirFS(w.out), w.Name+"-at-*/"+folderFile)
	if err != nil {
		return nil, err
	}
	for _, name := range earlier {
		f, err := ReadFolder(w.path(filepath.Dir(name)))
		if err != nil {
			return nil, err
		}
		others = append(others, f.Host)
	}
	others = slices.DeleteFunc(others, func(host string) bool { return slices.Contains(w.Hosts, host) || w.formerIndex(host) >= 0 })
	slices.Sort(others)
	return slices.Concat(w.Hosts, slices.Compact(others)), nil
}

// installable adds a host's workers to its folder, and what ballast cluster install needs.
func (w *writer) installable(f *Folder, workers Workers) error {
	if f.Peers != "" {
		if err := w.shareFiles(f); err != nil {
			return err
		}
	}
	for _, k := range workerkind.Kinds {
		dir := filepath.Join(f.Name, "workers", k.Service)
		if !slices.Contains(hostsOf(workers, k.Service, w.Hosts), f.Host) {
			if err := os.RemoveAll(w.path(dir)); err != nil {
				return err
			}
			continue
		}
		placed, err := w.worker(dir, cmp.Or(f.listenHost, f.Host), k, workers[k.Service])
		if err != nil {
			return err
		}
		f.Workers = append(f.Workers, placed)
	}
	return errors.Join(w.put(filepath.Join(f.Name, "install.sh"), installScript, 0o755), w.putJSON(filepath.Join(f.Name, folderFile), f))
}

// worker writes a worker's files for one host. Its certificates have one name on all hosts, because
// a standby takes over what belongs to that name.
func (w *writer) worker(dir, host string, k workerkind.Kind, settings Worker) (placed PlacedWorker, err error) {
	files := map[string][]byte{}
	maps.Copy(files, settings.Files)
	if k.Signs {
		if files[secretFile], err = w.signingSecrets(k); err != nil {
			return placed, err
		}
	}
	placed = PlacedWorker{Name: k.Service, Files: slices.Concat(certificateFiles, slices.Sorted(maps.Keys(files)))}
	if k.Service == Archive || k.Service == TrialRestore {
		placed.Writes = settings.Folder()
	}
	files[EnvironmentFile] = w.environment(host, k, settings)
	for name, content := range files {
		if err := w.put(filepath.Join(dir, name), string(content), 0o600); err != nil {
			return placed, err
		}
	}
	return placed, w.certifyWorker(dir, k)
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

func (w *writer) environment(host string, k workerkind.Kind, settings Worker) []byte {
	flags := []string{k.Flags}
	if k.Service == Archive {
		flags = append(flags, "--status-address", net.JoinHostPort(host, archivePort))
	}
	env := map[string]string{
		"TARGET": settings.Target, "RUN_FLAGS": strings.Join(append(flags, strings.Fields(settings.Flags)...), " "),
		"BALLAST_ENDPOINTS": w.addresses(clientPort), "BALLAST_CA": "ca.crt", "BALLAST_CERT": "worker.crt", "BALLAST_KEY": "worker.key",
	}
	maps.Copy(env, settings.Env)
	text := []byte("# Written by ballast cluster plan. Make changes in the file that its --workers names.\n")
	for _, name := range slices.Sorted(maps.Keys(env)) {
		text = fmt.Appendf(text, "%s=%s\n", name, quote(env[name]))
	}
	return text
}
