package hostinstall

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// packagers has the commands for each kind of package, and the files that its manager locks. The
// queries print "installed VERSION".
var packagers = map[string]struct{ installed, offered, install, locks []string }{
	".deb": {
		installed: []string{"dpkg-query", "--show", "--showformat", "${db:Status-Status} ${Version}", "ballast"},
		offered:   []string{"dpkg-deb", "--show", "--showformat", "installed ${Version}"},
		install:   []string{"dpkg", "--install", "--force-confold"},
		locks:     []string{"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock"},
	},
	".rpm": {
		installed: []string{"rpm", "--query", "--queryformat", "installed %{VERSION}", "ballast"},
		offered:   []string{"rpm", "--query", "--queryformat", "installed %{VERSION}", "--package"},
		install:   []string{"rpm", "--upgrade", "--replacepkgs", "--replacefiles"},
		locks:     []string{"/var/lib/rpm/.rpm.lock"},
	},
}

// newPackage refuses an older package, which may come from an old command in the shell's history.
func (a *Agent) newPackage() (string, error) {
	packager, given := packagers[filepath.Ext(a.packageFile)]
	if !given {
		return "", nil
	}
	installed, _ := a.run(packager.installed...) // it fails if there is none
	offered, err := a.run(append(packager.offered, a.packageFile)...)
	if err != nil || offered == installed && a.hasProgram("ballast") && a.hasProgram("ballastd") {
		return "", err
	}
	_, has, _ := strings.Cut(installed, " ")
	_, version, _ := strings.Cut(offered, " ")
	if _, err := a.run("sh", "-c", `printf '%s\n' "$@" | sort --version-sort --check=quiet`, "sh", has, version); err != nil {
		return "", fmt.Errorf("the host has Ballast %s, and the package has the older version %s: give the newer package. "+
			"To go back a release, run ballast cluster upgrade --to %[2]s", has, version)
	}
	return version, nil
}

// hasProgram compares an installed program with its copy from the package, which is unpacked
// beside the package.
func (a *Agent) hasProgram(name string) bool {
	return sumOf(a.at("/usr/bin/"+name)) == sumOf(filepath.Join(filepath.Dir(a.packageFile), "usr/bin", name))
}

// sumOf returns a file's checksum, or "" if the file cannot be read.
func sumOf(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return ""
	}
	return string(sum.Sum(nil))
}

// InstallPackage installs the package, which restarts nothing. busy means that another program
// holds the package manager's lock, so the call must be repeated.
func (a *Agent) InstallPackage(_ None, busy *bool) error {
	packager := packagers[filepath.Ext(a.packageFile)]
	*busy = slices.ContainsFunc(packager.locks, a.isLocked)
	if *busy {
		return nil
	}
	_, err := a.run(append(packager.install, a.packageFile)...)
	*busy = err != nil && slices.ContainsFunc(packager.locks, a.isLocked)
	if *busy {
		return nil
	}
	return err
}

func (a *Agent) isLocked(path string) bool {
	file, err := os.Open(a.at(path))
	if err != nil {
		return false
	}
	defer file.Close()
	lock := syscall.Flock_t{Type: syscall.F_WRLCK}
	return syscall.FcntlFlock(file.Fd(), syscall.F_GETLK, &lock) == nil && lock.Type != syscall.F_UNLCK
}
