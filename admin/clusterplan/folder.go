package clusterplan

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"uuid"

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
	// HostCertificate means that the workers share one certificate.
	HostCertificate bool `json:"host_certificate,omitempty"`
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

const folderFile = "host.json"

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
		if err := w.installable(&f, workers); err != nil {
			return err
		}
		w.Folders = append(w.Folders, f)
	}
	if w.InPlace {
		return w.writeRunScript()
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
	if err := w.workers(f, workers); err != nil || w.InPlace {
		return err
	}
	if f.Peers != "" {
		if err := w.shareFiles(f); err != nil {
			return err
		}
	}
	return errors.Join(w.put(filepath.Join(f.Name, "install.sh"), installScript, 0o755), w.putJSON(filepath.Join(f.Name, folderFile), f))
}
