package main

import (
	"context"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func TestSignalsEndAScript(t *testing.T) {
	program := filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast")
	// If this test is a background job, its children must not inherit an ignored SIGINT.
	_, stop := signal.NotifyContext(t.Context(), os.Interrupt)
	defer stop()
	const debit = `"$0" debit ann 1.00 --id job-7 --timeout 2m`
	for _, c := range []struct {
		script     string
		signal     syscall.Signal
		ends, says string
	}{
		{debit + "; echo next", syscall.SIGINT, "signal: interrupt", "outcome of operation job-7 unknown"},
		{"exec " + debit, syscall.SIGTERM, "exit status 4", "outcome of operation job-7 unknown"},
		{"trap '' INT; exec " + debit, syscall.SIGINT, "exit status 4", "outcome of operation job-7 unknown"},
		{`exec "$0" status --watch`, syscall.SIGINT, "exit status 0", ""},
	} {
		f, s := start(t)
		waiting, arrived := context.WithCancel(t.Context())
		f.open("ann", 500, 0)
		f.mu.Lock()
		f.answerNothing, f.ignored = true, arrived
		if strings.Contains(c.script, "status") {
			f.looked = arrived
		}
		f.mu.Unlock()
		var said strings.Builder
		shell := exec.CommandContext(waiting, "bash", "-c", c.script, program)
		shell.Env = append(shell.Environ(), "BALLAST_ENDPOINTS="+s.endpoint)
		shell.Stdout, shell.Stderr = &said, &said
		shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, c.signal) } // as a terminal does
		testcheck.Must(t, shell.Start())
		_ = shell.Wait() // its state is compared
		if ends := shell.ProcessState.String(); ends != c.ends || !strings.Contains(said.String(), c.says) {
			t.Errorf("%s: %s, want %s and %q in: %s", c.script, ends, c.ends, c.says, &said)
		}
	}
}

func TestInterruptBeforeSendingSaysSo(t *testing.T) {
	_, s := start(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var said strings.Builder
	run(ctx, strings.Fields("debit ann 1.00 --id job-7 --endpoints "+s.endpoint), cli.Streams{Out: &said, Err: &said})
	if !strings.Contains(said.String(), "interrupted before operation job-7 was sent") {
		t.Error(said.String())
	}
}

func TestWhichCommandsRunUntilStopped(t *testing.T) {
	for want, lines := range map[bool]string{
		true: "dev --temp,-o json watch,cluster status --watch,archive run x,archive verify x --every 1h,certs ensure --every 1h," +
			"topup worker,redis move run,sink postgres,sink webhook,sink kafka,sink nats",
		false: "debit a 1,import x,status,watch --to-newest,watch --limit 1,archive run x --once,archive verify x," +
			"allowance set a 1 --every month,sink postgres --once,unknown,",
	} {
		for line := range strings.SplitSeq(lines, ",") {
			if runsUntilStopped(strings.Fields(line)) != want {
				t.Errorf("%q: want %v", line, want)
			}
		}
	}
}
