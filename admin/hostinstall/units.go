package hostinstall

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/ballastdb/ballast/admin/clusterplan"
)

const (
	memberUnit   = "ballastd"
	configDir    = "/etc/ballast/"
	memberUser   = "ballast"
	memberConfig = "/etc/ballast/ballastd.toml"
	memberKey    = "/etc/ballast/tls/member.key"
	memberData   = "/var/lib/ballast/data"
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

func (u unit) digest() string {
	var all []byte
	for _, f := range u.files {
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

func worker(from string, w clusterplan.PlacedWorker) unit {
	name := "ballast-" + w.Name
	u := unit{name: name, dir: "/etc/" + name}
	for _, base := range w.Files {
		u.files = append(u.files, file{path: filepath.Join(u.dir, base), group: name, mode: 0o640, source: filepath.Join(from, base)})
	}
	u.files = append(u.files, file{
		path: "/etc/ballast/" + w.Name + ".env", group: "root", mode: 0o600, source: filepath.Join(from, clusterplan.EnvironmentFile),
	})
	if settings := overrides(w); settings != "" {
		u.files = append(u.files, file{
			path: "/etc/systemd/system/" + name + ".service.d/10-plan.conf", group: "root", mode: 0o644,
			content: []byte("# Written by ballast cluster install.\n[Service]\n" + settings),
		})
	}
	return u
}

// overrides returns the settings in which a worker differs from the package's unit.
func overrides(w clusterplan.PlacedWorker) (settings string) {
	switch {
	case w.Name == clusterplan.Archive:
		// Set-ups by hand rely on the unit's user, which is the member's. StateDirectory must be
		// reset, or systemd would give the member's data to the new user.
		settings = "StateDirectory=\nUser=ballast-archive\nGroup=ballast-archive\nWorkingDirectory=/etc/ballast-archive\n"
	case w.Writes != "": // only the folder's owner can record a trial in it
		settings = "User=ballast-archive\n"
	}
	if w.Writes != "" {
		settings += "ReadWritePaths=" + w.Writes + "\n"
	}
	return settings
}
