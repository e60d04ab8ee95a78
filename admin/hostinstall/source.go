package hostinstall

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

// Source is a host's folder in memory, so that its secrets reach the host without a temporary file.
type Source struct {
	Folder clusterplan.Folder
	// Files has the contents by their paths in the folder.
	Files map[string][]byte
}

// Read reads a host's folder of a plan.
func Read(dir string) (s Source, err error) {
	if s.Folder, err = clusterplan.ReadFolder(dir); err != nil {
		return s, err
	}
	s.Files = map[string][]byte{}
	for _, u := range s.units() {
		for _, f := range u.files {
			if f.source == "" {
				continue
			}
			if s.Files[f.source], err = os.ReadFile(filepath.Join(dir, f.source)); err != nil {
				return s, fmt.Errorf("the folder is not complete, so copy it again: %w", err)
			}
		}
	}
	if _, err := clusterplan.ParseConfig(string(s.Files[clusterplan.ConfigFile])); err != nil {
		return s, fmt.Errorf("%s: %w", filepath.Join(dir, clusterplan.ConfigFile), err)
	}
	return s, nil
}

// SharedFile returns the path in a host's folder for the path of an installed file, if that file
// comes from the plan's shared files.
func SharedFile(path string) (name string, shared bool) {
	name = strings.TrimPrefix(path, configDir)
	return name, name != path && filepath.Dir(name) == clusterplan.FilesFolder
}

// Config returns the values of the member's configuration, as the host gets them.
func (s Source) Config() map[string]string {
	values, _ := clusterplan.ParseConfig(string(s.configText())) // Read has checked the text
	return values
}

// configText adds the peers. The plan's own file has none, so that it also serves ballastd init and
// a bootstrap.
func (s Source) configText() []byte {
	text := s.Files[clusterplan.ConfigFile]
	values, _ := clusterplan.ParseConfig(string(text))
	if _, found := values["peers"]; found {
		return text
	}
	return fmt.Appendf(nil, "peers  = %q\npermit = \"operator\"\n\n%s", s.Folder.Peers, text)
}

// units returns all that the folder asks for.
func (s Source) units() (units []unit) {
	if s.Folder.Peers != "" {
		units = append(units, member(s.Folder.Files))
	}
	if len(s.Folder.Workers) > 0 {
		units = append(units, workers(s.Folder))
	}
	for _, u := range units {
		for i, f := range u.files {
			switch {
			case f.path == memberConfig:
				u.files[i].content = keyinfo.WithChecksum(s.configText())
			case f.source != "":
				u.files[i].content = s.Files[f.source]
			}
		}
	}
	return units
}
