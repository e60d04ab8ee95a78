package main

import (
	"archive/zip"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"
)

// wheel is the package for pip, which installs its programs beside python. Python's packaging guide
// has the format, under "Binary distribution format".
type wheel struct {
	release
	// pythonVersion is the release as Python writes it, such as 1.2.3rc1.
	pythonVersion string
}

var (
	versionParts = regexp.MustCompile(`^(\d+\.\d+\.\d+)(?:-(alpha|beta|rc)\.(\d+))?$`)
	pythonStages = map[string]string{"alpha": "a", "beta": "b", "rc": "rc"}
)

// zipEpoch is the earliest time that a zip file can have.
var zipEpoch = time.Date(1980, time.January, 1, 0, 0, 0, 0, time.UTC)

func newWheel(r release) (wheel, error) {
	parts := versionParts.FindStringSubmatch(r.version)
	if parts == nil {
		return wheel{}, fmt.Errorf("a wheel cannot have the version %q: choose one like 1.2.3 or 1.2.3-rc.1", r.version)
	}
	return wheel{r, parts[1] + pythonStages[parts[2]] + parts[3]}, nil
}

func (w wheel) stem() string { return "ballastdb_bin-" + w.pythonVersion }

func (w wheel) fileName() string {
	return fmt.Sprintf("%s-py3-none-%s.whl", w.stem(), strings.Join(w.system.wheelTags, "."))
}

// files returns all files of the wheel. RECORD comes last, because it lists the others.
func (w wheel) files() []file {
	info := w.stem() + ".dist-info"
	metadata := fmt.Sprintf("Metadata-Version: 2.1\nName: ballastdb-bin\nVersion: %s\nSummary: %s\nLicense: Apache-2.0\n",
		w.pythonVersion, summary)
	layout := "Wheel-Version: 1.0\nGenerator: packprograms\nRoot-Is-Purelib: false\nTag: py3-none-" +
		strings.Join(w.system.wheelTags, "\nTag: py3-none-") + "\n"
	files := slices.Concat(
		inFolder(w.stem()+".data/scripts", w.programs...),
		inFolder(info, w.licenses...),
		inFolder(info, file{"METADATA", 0o644, []byte(metadata)}, file{"WHEEL", 0o644, []byte(layout)}),
	)
	var record []byte
	for _, f := range files {
		hash := sha256.Sum256(f.data)
		record = fmt.Appendf(record, "%s,sha256=%s,%d\n", f.name, base64.RawURLEncoding.EncodeToString(hash[:]), len(f.data))
	}
	record = fmt.Appendf(record, "%s/RECORD,,\n", info)
	return append(files, file{info + "/RECORD", 0o644, record})
}

func (w wheel) write(out io.Writer) error {
	archive := zip.NewWriter(out)
	for _, f := range w.files() {
		header := &zip.FileHeader{Name: f.name, Method: zip.Deflate, Modified: zipEpoch}
		header.SetMode(f.mode)
		member, err := archive.CreateHeader(header)
		if err != nil {
			return err
		}
		if _, err := member.Write(f.data); err != nil {
			return err
		}
	}
	return archive.Close()
}
