package main

import (
	"encoding/json"
	"fmt"
	"go/version"
	"os/exec"
	"path/filepath"
	"strings"
)

// editedGo is the release of Go for which the edits were written. In another release they may still
// compile, but miss a new source of chance.
const editedGo = "go1.27"

// toolchain describes the Go that builds the simulator.
type toolchain struct {
	Version     string `json:"GOVERSION"`
	Root        string `json:"GOROOT"`
	ModuleCache string `json:"GOMODCACHE"`
}

func installedGo() (toolchain, error) {
	var installed toolchain
	output, err := exec.Command("go", "env", "-json", "GOVERSION", "GOROOT", "GOMODCACHE").Output()
	if err != nil {
		return installed, err
	}
	err = json.Unmarshal(output, &installed)
	return installed, err
}

// checkInstalledGo says what exact repeats need, if the installed Go cannot give them.
func checkInstalledGo() error {
	installed, err := installedGo()
	if err != nil {
		return err
	}
	return installed.check()
}

func (t toolchain) check() error {
	const advice = "Install " + editedGo + " from https://go.dev/dl, and put it first on PATH"
	release, _, _ := strings.Cut(t.Version, " ") // experiments follow the number
	if version.Lang(release) != editedGo {
		return fmt.Errorf("exact repeats need %s, but this is %s. %s", editedGo, release, advice)
	}
	if strings.HasPrefix(t.Root, t.ModuleCache+string(filepath.Separator)) {
		return fmt.Errorf("exact repeats need edits of Go's source, which the go command refuses for a Go that it has downloaded. %s", advice)
	}
	return nil
}
