package hostinstall

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/pki"
)

const (
	memberUnit   = "ballastd"
	configDir    = "/etc/ballast/"
	memberUser   = "ballast"
	memberConfig = "/etc/ballast/ballastd.toml"
	memberKey    = "/etc/ballast/tls/member.key"
	memberData   = "/var/lib/ballast/data"

	// WorkersUnit runs all workers of a host. Its user has the same name.
	WorkersUnit  = "ballast-workers"
	workersDir   = "/etc/" + WorkersUnit
	workersState = "/var/lib/" + WorkersUnit
	archiveUser  = "ballast-archive"
	unitsDir     = "/etc/systemd/system/"
)

// file is a file that the host must have. It belongs to root, so that no service can change it.
type file struct {
	path, group string
	mode        fs.FileMode
	// source is its origin in the folder, if it has one.
	source  string
	content []byte
}

// unit is a service with its files.
type unit struct {
	name string
	// dir is the directory that only this service may read. Empty: the package makes it.
	dir   string
	files []file
}

func digest(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }

// digest changes if the service must read its files again. A renewed certificate of the workers
// leaves it as it is.
func (u unit) digest() string {
	var all []byte
	for _, f := range u.files {
		if f.isWorkerCertificate() {
			f.content = []byte(namesIn(f.content))
		}
		all = fmt.Appendln(all, f.path, digest(f.content))
	}
	return digest(all)
}

func member(shared []string) unit {
	u := unit{name: memberUnit}
	for _, name := range shared { // before the configuration, whose check reads them
		source := filepath.Join(clusterplan.FilesFolder, filepath.Base(name))
		u.files = append(u.files, file{path: filepath.Join(configDir, source), group: memberUser, mode: 0o640, source: source})
	}
	for _, path := range []string{"/etc/ballast/tls/ca.crt", memberKey, "/etc/ballast/tls/member.crt", memberConfig} {
		f := file{path: path, group: memberUser, mode: 0o644, source: filepath.Base(path)}
		if filepath.Ext(path) == ".key" {
			f.mode = 0o640
		}
		u.files = append(u.files, f)
	}
	return u
}

// workers is the unit that runs all sections of a folder.
func workers(f clusterplan.Folder) unit {
	u := unit{name: WorkersUnit, dir: workersDir}
	for _, name := range f.WorkerFiles() {
		source := filepath.Join(clusterplan.WorkersFolder, name)
		u.files = append(u.files, file{path: filepath.Join(u.dir, name), group: u.name, mode: 0o640, source: source})
	}
	var folders []byte
	for _, w := range f.Workers {
		if w.Writes != "" { // the hyphen lets the other sections run while the folder is missing
			folders = fmt.Appendf(folders, "ReadWritePaths=-%s\n", w.Writes)
		}
	}
	if folders != nil {
		u.files = append(u.files, file{
			path: unitsDir + u.name + ".service.d/10-plan.conf", group: "root", mode: 0o644, content: append([]byte(asFolderOwner), folders...),
		})
	}
	return u
}

// asFolderOwner runs the workers as the owner of an archive in a folder. Several hosts share that
// folder, so its owner is a user to whom the operator gives the same id everywhere.
const asFolderOwner = `# Written by ballast cluster install.
[Service]
User=` + archiveUser + `
Group=` + archiveUser + `
SupplementaryGroups=` + WorkersUnit + "\n"

// isWorkerCertificate reports whether a file is one that the workers read again by themselves.
func (f file) isWorkerCertificate() bool { return filepath.Base(f.source) == "worker.crt" }

// namesIn returns the identity in a certificate. It is empty if there is none.
func namesIn(pem []byte) string {
	chain, err := pki.ParseCertificates(pem)
	if err != nil || len(chain) == 0 {
		return ""
	}
	return fmt.Sprint(chain[0].URIs)
}
