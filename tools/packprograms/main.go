// Packprograms packs ballast and ballastd for npm and for pip, so that a project installs them
// like its other tools. The packages have no install script, and depend on nothing.
//
//	packprograms -version 1.2.3 -os linux -arch amd64 -from STAGE -to dist
//
// STAGE has bin/ballast, bin/ballastd, LICENSE and THIRD-PARTY. The same files give the same bytes.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

const summary = "The programs ballast and ballastd, for tests and development"

// system has the names that npm and pip have for a system.
type system struct {
	npmOS, npmCPU string
	// wheelTags are platform tags. The programs are static, so they need no C library.
	wheelTags []string
}

// systems are by GOOS/GOARCH. Go 1.27 needs macOS 13.
var systems = map[string]system{
	"linux/amd64":  {"linux", "x64", []string{"manylinux_2_17_x86_64", "musllinux_1_1_x86_64"}},
	"linux/arm64":  {"linux", "arm64", []string{"manylinux_2_17_aarch64", "musllinux_1_1_aarch64"}},
	"darwin/amd64": {"darwin", "x64", []string{"macosx_13_0_x86_64"}},
	"darwin/arm64": {"darwin", "arm64", []string{"macosx_13_0_arm64"}},
}

// file is a file of a package.
type file struct {
	name string
	mode os.FileMode
	data []byte
}

// release is what both packages are made of.
type release struct {
	version            string
	system             system
	programs, licenses []file
}

func main() {
	version := flag.String("version", "", "the release, such as 1.2.3 or 1.2.3-rc.1")
	goos := flag.String("os", "", "linux or darwin")
	goarch := flag.String("arch", "", "amd64 or arm64")
	from := flag.String("from", "", "the folder with the programs and their licenses")
	to := flag.String("to", "dist", "the folder for the packages")
	flag.Parse()
	if err := pack(*version, *goos+"/"+*goarch, *from, *to); err != nil {
		fmt.Fprintln(os.Stderr, "packprograms:", err)
		os.Exit(1)
	}
}

func pack(version, target, from, to string) (err error) {
	r := release{version: version, system: systems[target]}
	if r.system.npmOS == "" {
		return fmt.Errorf("there are no packages for %s: choose linux or darwin, and amd64 or arm64", target)
	}
	if r.programs, err = readFiles(filepath.Join(from, "bin"), 0o755, "ballast", "ballastd"); err != nil {
		return err
	}
	if r.licenses, err = readFiles(from, 0o644, "LICENSE", "THIRD-PARTY"); err != nil {
		return err
	}
	wheel, err := newWheel(r)
	if err != nil {
		return err
	}
	if err := create(filepath.Join(to, wheel.fileName()), wheel.write); err != nil {
		return err
	}
	return create(filepath.Join(to, r.tarballName()), r.writeTarball)
}

func readFiles(folder string, mode os.FileMode, names ...string) (files []file, _ error) {
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join(folder, name))
		if err != nil {
			return nil, err
		}
		files = append(files, file{name, mode, data})
	}
	return files, nil
}

// inFolder returns files with their names below a folder.
func inFolder(folder string, files ...file) (moved []file) {
	for _, f := range files {
		f.name = folder + "/" + f.name
		moved = append(moved, f)
	}
	return moved
}

func create(path string, write func(io.Writer) error) error {
	out, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(write(out), out.Close())
}
