package hostinstall

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

// Facts compare a host with its folder.
type Facts struct {
	// Refusal says why the folder or the package must not be installed, or is empty.
	Refusal string
	// BehindNAT means that none of the host's interfaces has its planned address.
	BehindNAT bool
	// Revision is that of the plan which was last applied, or empty.
	Revision string
	// NewPackage is the version of this run's package, unless the host has that package.
	NewPackage string
	// Steps are what an installation would change.
	Steps []Step
	// Installed has the member's present configuration and certificates, and no key.
	Installed Source
	// NewFiles are the member's files that differ from the plan.
	NewFiles []string
	// NewWorkerFiles are the installed files of workers that differ, by their paths in the folder.
	NewWorkerFiles []string
	// Sections has the planned sections, and then those that would be removed.
	Sections []Section
	// Hostname is the name under which the host's workers report.
	Hostname string
	// OldPrograms are the units that do not run the package's program.
	OldPrograms []string
	// Running and HasData describe the member.
	Running, HasData bool
	// FilesChanged is the last change of a file that the member reads only at its start. A planned
	// change counts as made.
	FilesChanged time.Time
	// Restored is the Key of a restore that made the member's data, until that restore is complete.
	Restored, Report string
}

// Survey returns the facts. It fails if the host belongs to another cluster or member.
func (a *Agent) Survey(s Source, f *Facts) (err error) {
	in := &installation{system: reached{a.system}, root: a.root, source: s}
	if err := in.identify(a.ctx); err != nil {
		return err
	}
	f.BehindNAT = a.system.CheckAddress(a.ctx, s.Folder.Host) != nil
	var badFolder, badPackage error
	f.Steps, badFolder = Preview(a.ctx, in.system, a.root, s)
	f.NewPackage, badPackage = a.newPackage()
	if err := cmp.Or(badFolder, a.checkLoopback(s), badPackage); err != nil {
		f.Refusal = err.Error()
	}
	pid, err := a.mainPID(memberUnit) // a host that has left the plan may still run its member
	if err != nil {
		return err
	}
	f.Running = pid != "0"
	for _, u := range s.units() {
		pid, err := a.mainPID(u.name)
		if err != nil {
			return err
		}
		program, _ := os.Readlink("/proc/" + pid + "/exe") // empty if the unit does not run
		if pid != "0" && (f.NewPackage != "" || strings.HasSuffix(program, " (deleted)")) {
			f.OldPrograms = append(f.OldPrograms, u.name)
		}
		for _, file := range u.files {
			if text := textOf(a.at(file.path)); u.name != memberUnit && text != "" && text != string(file.content) {
				f.NewWorkerFiles = append(f.NewWorkerFiles, file.source)
			}
		}
	}
	if f.Sections, err = in.sections(a.ctx); err != nil {
		return err
	}
	f.Hostname, _ = os.Hostname() // the workers report no name then either
	f.Installed = Source{Folder: s.Folder, Files: map[string][]byte{}}
	for _, file := range member(s.Folder.Files).files {
		text := textOf(a.at(file.path))
		if file.mode&0o004 != 0 {
			f.Installed.Files[file.source] = []byte(text)
		}
		planned := string(s.Files[file.source])
		if file.path == memberConfig { // it may have been copied from a host
			planned = string(keyinfo.WithoutChecksum([]byte(planned)))
		}
		if !strings.HasSuffix(text, planned) { // the checksum and the peers come first
			f.NewFiles = append(f.NewFiles, file.source)
		}
	}
	f.HasData = in.hasData()
	if f.HasData {
		f.Restored, f.Report, _ = strings.Cut(textOf(a.at(RestoredFile)), "\n")
	}
	if !in.isBlank() {
		f.Revision = textOf(a.at(revisionFile))
	}
	f.FilesChanged = a.filesChanged(s)
	return nil
}

// checkLoopback is for plans of releases up to 0.7.0, which have no listen_host.
func (a *Agent) checkLoopback(s Source) error {
	config := s.Config()
	host, _, _ := net.SplitHostPort(config["member_address"])
	if config["listen_host"] != "" || host != s.Folder.Host || !strings.Contains(s.Folder.Peers, ",") {
		return nil
	}
	if found, err := net.DefaultResolver.LookupIP(a.ctx, "ip4", host); err != nil || !found[0].IsLoopback() {
		return nil
	}
	return fmt.Errorf(`this host maps its own name to a loopback address, where no other host would reach the member: `+
		`add listen_host = "0.0.0.0" to %s/%s in the plan`, s.Folder.Name, clusterplan.ConfigFile)
}

// textOf returns a file's content, or "" if there is none.
func textOf(path string) string {
	content, _ := os.ReadFile(path)
	return string(content)
}

func (a *Agent) filesChanged(s Source) (last time.Time) {
	for _, key := range keyinfo.StartFiles {
		path := s.Config()[key]
		if planned, ok := s.Files[strings.TrimPrefix(path, configDir)]; ok && string(planned) != textOf(a.at(path)) {
			return time.Now()
		}
		if info, err := os.Stat(a.at(path)); path != "" && err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last
}
