package main

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
)

// npmName is the name by which sdk/typescript/src/programs.ts finds the package.
func (r release) npmName() string {
	return fmt.Sprintf("ballastdb-%s-%s", r.system.npmOS, r.system.npmCPU)
}

func (r release) tarballName() string { return fmt.Sprintf("%s-%s.tgz", r.npmName(), r.version) }

// writeTarball writes the package for npm.
//
// The package declares no command, and the library's package has the command ballast instead. If
// several optional dependencies declare the same command, npm 10 removes it when it skips those of
// other systems.
func (r release) writeTarball(out io.Writer) error {
	manifest, err := json.MarshalIndent(map[string]any{
		"name":            r.npmName(),
		"version":         r.version,
		"description":     summary,
		"license":         "Apache-2.0",
		"os":              []string{r.system.npmOS},
		"cpu":             []string{r.system.npmCPU},
		"preferUnplugged": true, // Yarn cannot run a program from its zipped cache
	}, "", "  ")
	if err != nil {
		return err
	}
	files := slices.Concat([]file{{"package.json", 0o644, manifest}}, r.licenses, inFolder("bin", r.programs...))

	zipped := gzip.NewWriter(out)
	archive := tar.NewWriter(zipped)
	for _, f := range inFolder("package", files...) {
		if err := archive.WriteHeader(&tar.Header{Name: f.name, Mode: int64(f.mode), Size: int64(len(f.data))}); err != nil {
			return err
		}
		if _, err := archive.Write(f.data); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), zipped.Close())
}
