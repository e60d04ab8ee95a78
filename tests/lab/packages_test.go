//go:build lab

package lab

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// The two packages of a run: the program that is tested, twice, under two versions. The second is
// built with the tag nextversion, and so applies one more cluster version (fsm/version_next.go).
const (
	firstVersion  = "9.0.0~lab1"
	secondVersion = "9.0.0~lab2"
	secondTags    = "nextversion"
)

// The release that upgradeTests start from: the previous one.
const releasedVersion, releasedCommit, releasedClusterVersion = "0.14.0", "1d61376c", 13

var upgradeTests = []string{"TestApplyUpgrade", "TestBalancerAndUpgrade", "TestByHandUpgrade"}

// packagesVariable names a directory with the packages, made before from the same tree.
const packagesVariable = "BALLAST_LAB_PACKAGES"

// Names of what prepare leaves in a run's directory.
const (
	rootfsLink = "rootfs"
	packageDir = "packages"
	programDir = "programs"
)

// module is the top of the source tree, seen from the directory that tests run in.
const module = "../.."

// prepare does what needs the machine's network and time: the tree of a host, and the packages.
func prepare(ctx context.Context, run string) error {
	tree, err := rootfs(ctx, filepath.Join(module, ".cache/lab"))
	if err != nil {
		return err
	}
	if tree, err = filepath.Abs(tree); err != nil {
		return err
	}
	if err := os.Symlink(tree, filepath.Join(run, rootfsLink)); err != nil {
		return err
	}
	dir := filepath.Join(run, packageDir)
	if ready := os.Getenv(packagesVariable); ready != "" {
		if err := os.Symlink(ready, dir); err != nil {
			return err
		}
		return unpack(ctx, dir, run)
	}
	for version, tags := range map[string]string{firstVersion: "", secondVersion: secondTags} {
		pack := exec.CommandContext(ctx, "deploy/package.sh", version, runtime.GOARCH)
		pack.Dir, pack.Env = module, append(os.Environ(), "PACKAGERS=deb", "DIST="+dir, "GOFLAGS="+os.Getenv("GOFLAGS")+" -tags="+tags)
		if out, err := pack.CombinedOutput(); err != nil {
			return fmt.Errorf("deploy/package.sh %s: %w\n%s", version, err, tail(string(out)))
		}
	}
	if err := packRelease(run, dir); err != nil {
		return err
	}
	return unpack(ctx, dir, run)
}

// packRelease builds the released package, if a test that needs it will run.
func packRelease(run, dir string) error {
	flag.Parse()
	pattern, _, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	if runs, err := regexp.Compile(pattern); err != nil || !slices.ContainsFunc(upgradeTests, runs.MatchString) {
		return err
	}
	return sh(`cd %s; git clone --quiet --shared . %[2]s; ln -s "$PWD/.cache" %[2]s/; cd %[2]s; git checkout --quiet %s
PACKAGERS=deb DIST=%s deploy/package.sh %s %s`,
		module, filepath.Join(run, "released"), releasedCommit, dir, releasedVersion, runtime.GOARCH)
}

// unpack gives the workstation the programs of the first package.
func unpack(ctx context.Context, dir, run string) error {
	return exec.CommandContext(ctx, "dpkg-deb", "-x", filepath.Join(dir, packageName(firstVersion)), filepath.Join(run, programDir)).Run()
}

func packageName(version string) string {
	return fmt.Sprintf("ballast_%s_%s.deb", version, runtime.GOARCH)
}
