package clusterplan

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestASecondRunScriptRefusesToStart(t *testing.T) {
	out, bin := t.TempDir(), t.TempDir()
	_, err := Write(Options{Out: out, Now: time.Now(), InPlace: true, Hosts: []string{"127.0.0.11"}})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(bin, "ballastd"), []byte("#!/bin/sh\necho started\nexec sleep 60\n"), 0o700))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	// start returns the first line that a new copy of the script prints.
	start := func() (line string, stop func()) {
		ctx, cancel := context.WithCancel(t.Context())
		cmd := exec.CommandContext(ctx, "sh", filepath.Join(out, RunScript))
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
		printed, err := cmd.StdoutPipe()
		must(t, err)
		cmd.Stderr = cmd.Stdout
		must(t, cmd.Start())
		line, _ = bufio.NewReader(printed).ReadString('\n')
		return line, func() { cancel(); _ = cmd.Wait() }
	}
	first, stopFirst := start()
	second, stopSecond := start()
	stopSecond()
	stopFirst()
	third, stopThird := start()
	stopThird()
	if first != "started\n" || !strings.Contains(second, "is running already") || third != "started\n" {
		t.Errorf("the first copy says %q, the second %q, and one after their end %q", first, second, third)
	}
}

func TestPlanningAgainRenewsAPlanInPlace(t *testing.T) {
	out := t.TempDir()
	_, err := Write(Options{Out: out, Now: time.Now(), InPlace: true, Workers: Workers{Archive: {Target: "/srv/archive"}}})
	must(t, err)
	before := files(t, out)
	_, err = Write(Options{Out: out, Now: time.Now().Add(30 * day), Renew: true})
	must(t, err)
	renewed := 0
	for name, content := range files(t, out) {
		if filepath.Ext(name) != ".crt" || filepath.Base(name) == "ca.crt" {
			continue
		}
		if renewed++; content == before[name] {
			t.Errorf("%s was not renewed", name)
		}
	}
	if renewed < len(loopbackHosts) {
		t.Errorf("the plan has only %d certificates", renewed)
	}
}
