package sdk

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// framework says how to serve one of the examples that meter a stream, with two workers.
type framework struct {
	name    string
	paths   []string
	command func(t *testing.T, address string) []string
}

var frameworks = []framework{
	{"FastAPI", []string{"/answer", "/blocking"}, func(t *testing.T, address string) []string {
		return uvicorn(python(t, "httptools", "fastapi", "uvicorn"), "counted_fastapi:app", address)
	}},
	{"Django", []string{"/answer"}, func(t *testing.T, address string) []string {
		return []string{
			python(t, "httptools", "django", "gunicorn"), "-m", "gunicorn", "counted_django:app", "--bind", address, "--workers", "2",
			"--threads", "8", "--preload", "--log-level", "warning", "--timeout", "120", "--graceful-timeout", "120", "--no-control-socket",
		}
	}},
	{"Django-ASGI", []string{"/answer"}, func(t *testing.T, address string) []string {
		return uvicorn(python(t, "httptools", "django", "uvicorn"), "counted_django_asgi:app", address)
	}},
	{"Express", []string{"/answer"}, func(t *testing.T, _ string) []string {
		if _, err := os.Stat(filepath.Join(typeScript(t), "node_modules/express")); err != nil {
			t.Skip("This needs: npm ci --prefix sdk/typescript")
		}
		return []string{"node", inRepository(t, "tests/sdk/testdata/counted_express.mjs")}
	}},
}

func uvicorn(python, app, address string) []string {
	_, port, _ := strings.Cut(address, ":")
	return []string{
		python, "-m", "uvicorn", app, "--port", port, "--workers", "2", "--log-level", "warning", "--timeout-worker-healthcheck", "40",
	}
}

// app is a running framework.
type app struct {
	t       *testing.T
	url     string // of the nginx in front of it
	process *os.Process
	exited  chan struct{}
	// log has a line for each word that the app handed to its server: the worker's pid, and the
	// customer.
	log string
}

func (f framework) start(t *testing.T, env ...string) *app {
	dependOn(t, "examples/streams-python", "tests/sdk/testdata")
	folder, address := t.TempDir(), freeAddress(t)
	args := f.command(t, address)
	a := &app{t: t, exited: make(chan struct{}), log: filepath.Join(folder, "deliveries")}
	a.url = startNginx(t, "location / { proxy_pass http://"+address+"; proxy_read_timeout 10m; }")
	write(t, folder, "deliveries", "")
	modules := []string{inRepository(t, "sdk/python/src"), inRepository(t, "examples/streams-python"), inRepository(t, "tests/sdk/testdata")}
	_, port, _ := strings.Cut(address, ":")
	command := exec.CommandContext(t.Context(), args[0], args[1:]...)
	command.Env = slices.Concat(os.Environ(), env,
		[]string{"DELIVERIES=" + a.log, "PORT=" + port, "PYTHONPATH=" + strings.Join(modules, ":"), "PYTHONDONTWRITEBYTECODE=1"})
	command.Dir, command.Stderr = folder, t.Output()
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGKILL) } // with its workers
	command.WaitDelay = patience
	must(t, command.Start())
	a.process = command.Process
	go func() {
		defer close(a.exited)
		_ = command.Wait() // a signal has ended it
	}()
	t.Cleanup(func() { <-a.exited })
	awaitListener(t, address)
	return a
}

// delivered returns how many words each customer was sent, and the worker that sent the last one.
func (a *app) delivered() (words map[string]int64, worker int) {
	text, err := os.ReadFile(a.log)
	must(a.t, err)
	words = map[string]int64{}
	for line := range strings.Lines(string(text)) {
		pid, customer, _ := strings.Cut(strings.TrimSpace(line), " ")
		words[customer]++
		worker, _ = strconv.Atoi(pid) // the line is written in one piece
	}
	return words, worker
}

// stopWorker sends SIGTERM to a worker that has streams, and waits until it has ended.
func (a *app) stopWorker() {
	_, worker := a.delivered()
	if worker == 0 {
		a.t.Fatal("no worker has delivered a word")
	}
	must(a.t, syscall.Kill(worker, syscall.SIGTERM))
	must(a.t, until(a.t, "the worker has ended", func(context.Context) error {
		// uvicorn leaves a zombie until its health check of that worker has timed out.
		if status, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", worker)); err == nil && !strings.Contains(string(status), ") Z ") {
			return fmt.Errorf("it runs: %s", status)
		}
		return nil
	}))
}

func (a *app) stop() {
	must(a.t, a.process.Signal(syscall.SIGTERM))
	select {
	case <-a.exited:
	case <-time.After(patience):
		a.t.Fatal("the app does not end after SIGTERM")
	}
}
