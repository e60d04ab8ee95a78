package clusterapply

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/rpc"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// With this variable, the test's program is an agent.
const agentVariable = "CLUSTERAPPLY_TEST_AGENT"

// stalled is an agent that answers only pings.
type stalled struct{}

func (stalled) Clock(hostinstall.None, *time.Time) error { return nil }

func (stalled) Stamp(string, *bool) error { select {} }

// Read ends the program with its input, although a call still hangs.
func (stalled) Read(p []byte) (int, error) {
	n, err := os.Stdin.Read(p)
	if err != nil {
		os.Exit(0)
	}
	return n, nil
}

func TestMain(m *testing.M) {
	switch os.Getenv(agentVariable) {
	case "real":
		_ = hostinstall.Serve(context.Background(), os.Stdin, os.Stdout, "")
	case "stalled":
		fmt.Print(hostinstall.Greeting)
		_ = rpc.RegisterName("Agent", stalled{})
		rpc.ServeConn(struct {
			io.Reader
			io.WriteCloser
		}{stalled{}, os.Stdout})
	default:
		m.Run()
	}
}

// bench is a host below a directory, and an ssh that leads there.
type bench struct {
	dialer
	t    *testing.T
	root string
	mu   sync.Mutex
	said string
}

// newBench returns a host on which ssh runs these lines. $command is what ssh was asked to run.
func newBench(t *testing.T, login string) *bench {
	t.Helper()
	long.Test(t)
	if runtime.GOOS != "linux" {
		t.Skip("hosts run Linux")
	}
	b := &bench{t: t, root: t.TempDir()}
	for _, dir := range []string{"bin", "run", "var/cache", "var/lib", "usr/bin"} {
		must(t, os.MkdirAll(filepath.Join(b.root, dir), 0o700))
	}
	b.program("bin/ssh", `while [ "$1" != -- ]; do shift; done; shift 2; command=$*; cd `+b.root+"\n"+login)
	b.program("bin/sudo", `shift; exec "$@"`)
	b.program("usr/bin/ballast", agentLine("real"))
	t.Setenv("PATH", b.root+"/bin:"+os.Getenv("PATH"))
	script := strings.NewReplacer(">/run/", ">"+b.root+"/run/",
		"in /var/cache /var/lib /usr/lib", "in "+b.root+"/var/cache "+b.root+"/var/lib",
		"$made/usr/bin/ballast c", "${made:-"+b.root+"}/usr/bin/ballast c", "-w 15", "-w 0", "/usr/sbin:", b.root+"/bin:").Replace(startAgent)
	b.dialer = dialer{script: script, silence: maxSilence, Say: func(text string) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.said += text
	}}
	return b
}

func agentLine(kind string) string {
	self, _ := os.Executable()
	return agentVariable + "=" + kind + " exec " + self
}

func (b *bench) program(name, text string) {
	b.t.Helper()
	must(b.t, os.WriteFile(filepath.Join(b.root, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700))
}

func (b *bench) connect() agent {
	b.t.Helper()
	a, err := b.dial(b.t.Context(), "a.test", true)
	must(b.t, err)
	b.t.Cleanup(a.Close)
	return a
}

func (b *bench) refusal() error { return failure(b.dial(b.t.Context(), "a.test", true)) }

// withPackage gives the run a package, and takes Ballast off the host.
func (b *bench) withPackage() {
	b.t.Helper()
	b.program("bin/dpkg-deb", `cat "$2"`)
	pack, err := exec.CommandContext(b.t.Context(), "tar", "-c", "-C", b.root, "./usr/bin").Output()
	must(b.t, errors.Join(err, os.Remove(b.root+"/usr/bin/ballast")))
	b.Package, b.pack = "$(a) 'b'.deb", pack
}

func (b *bench) files(pattern string) []string {
	names, _ := filepath.Glob(filepath.Join(b.root, pattern))
	return names
}

const plainLogin = `exec sh -c "$command"`

func TestAnyLoginShellWorks(t *testing.T) {
	long.Test(t)
	for _, shell := range []string{"sh", "bash", "tcsh"} {
		t.Run(shell, func(t *testing.T) {
			if _, err := exec.LookPath(shell); err != nil {
				t.Skipf("install %s", shell)
			}
			b := newBench(t, `echo Welcome; HOME=$PWD exec `+shell+` -c "$command"`)
			b.program(".tcshrc", "set dir = ~/bin\nset made = ~/bin")
			b.withPackage()
			must(t, failure(b.connect().Clock(t.Context())))
			if len(b.files("bin/ssh")) == 0 {
				t.Error("a folder of the user was deleted")
			}
		})
	}
}

func TestTheScriptRemovesOnlyWhatItHasMade(t *testing.T) {
	b := newBench(t, `made=$PWD/bin exec sh -c "$command"`)
	must(t, os.Mkdir(b.root+"/var/cache/ballast-apply", 0o700))
	b.connect().Close()
	b.withPackage()
	a := b.connect()
	if len(b.files("var/cache/*/ballast.deb")) != 1 {
		t.Error("the package is not on the host")
	}
	a.Close()
	b.pack = []byte("no package")
	wantText(t, b.refusal(), "the package cannot be unpacked")
	if left := b.files("var/*/*"); !slices.Equal(left, []string{b.root + "/var/cache/ballast-apply"}) || len(b.files("bin/ssh")) == 0 {
		t.Errorf("the host has %q and %q", left, b.files("*"))
	}
}

func TestAFolderThatRunsNoProgramsIsAvoided(t *testing.T) {
	b := newBench(t, plainLogin)
	b.program("bin/install", `case $4 in */cache/*) : >$4 ;; *) exec /usr/bin/install "$@" ;; esac`)
	b.withPackage()
	b.connect()
	if len(b.files("var/lib/*/ballast.deb")) != 1 || len(b.files("var/cache/*")) > 0 {
		t.Errorf("the host has %q", b.files("var/*/*"))
	}
}

func TestAHostIsLocked(t *testing.T) {
	b := newBench(t, plainLogin)
	first := b.connect()
	if err := b.refusal(); !errors.Is(err, errLocked) {
		t.Errorf("the second run: %v", err)
	}
	first.Close()
	b.connect()
}

func TestWhatAHostSaysIsShown(t *testing.T) {
	for login, want := range map[string]string{
		`printf 'Please login as "ubuntu".\033\n'; exit 142`: "a.test: ssh ended without an answer\nPlease login as \"ubuntu\".\nCheck that ssh",
		`echo 'No route to host' >&2; exit 255`:              "No route to host",
		`rm usr/bin/ballast; ` + plainLogin:                  "name such a package with --package",
		`echo ballast agent 99; exec cat`:                    "the ballast command of the same release, or give --package",
	} {
		wantText(t, withAdvice(newBench(t, login).refusal()), want)
	}
}

func TestASilentHostCountsAsDown(t *testing.T) {
	for name, login := range map[string]string{"before the login": "exec sleep 500", "after the login": "echo; exec sleep 500"} {
		b := newBench(t, login)
		b.silence = 100 * time.Millisecond
		if name == "after the login" {
			b.Timeout = time.Hour
		}
		began := time.Now()
		wantText(t, b.refusal(), "counts as down")
		if time.Since(began) > maxLogin/2 {
			t.Errorf("%s: it took %v", name, time.Since(began))
		}
	}
}

func TestOnlySilenceCounts(t *testing.T) {
	const silence = time.Second
	b := newBench(t, `echo Visit the link. >&2; sleep 1.5; `+plainLogin)
	b.program("usr/bin/ballast", agentLine("stalled"))
	b.silence, b.Timeout = silence, time.Hour
	a := b.connect() // a prompt may take longer
	wantText(t, b.said, "a.test says: Visit the link.")
	began := time.Now()
	wantText(t, a.Stamp(t.Context(), "x"), "counts as down")
	if took := time.Since(began); took < 2*silence {
		t.Errorf("a host that answered pings was given up after %v", took)
	}
}

func TestNoNameIsReadAsAnOption(t *testing.T) {
	args := dialer{SSHUser: "-v"}.arguments("a.test", false)
	if !slices.Equal(args[len(args)-5:], []string{"-l", "-v", "--", "a.test", "sh"}) || !slices.Contains(args, "BatchMode=yes") {
		t.Errorf("ssh gets %q", args)
	}
}

type statusServer struct {
	ballastv1.UnimplementedOperatorServiceServer
}

func (statusServer) Status(context.Context, *ballastv1.StatusRequest) (*ballastv1.StatusResponse, error) {
	return &ballastv1.StatusResponse{Name: strings.Repeat("n", 1<<20)}, nil
}

// Only the second host reaches the member, which is its own and is behind NAT.
func TestCallsGoThroughAnyHost(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	server := grpc.NewServer()
	ballastv1.RegisterOperatorServiceServer(server, statusServer{})
	go server.Serve(listener) //nolint:errcheck // it ends with Stop
	defer server.Stop()
	_, port, _ := net.SplitHostPort(listener.Addr().String())

	first, second := newBench(t, plainLogin).connect(), newBench(t, plainLogin).connect()
	r := &Run{hosts: []*host{{}, {agent: first}, {agent: second, BehindNAT: true}}}
	r.hosts[2].source.Folder.Host = addressOf(2)
	c, err := client.New([]string{net.JoinHostPort(addressOf(2), port)}, r.throughHosts()...)
	must(t, err)
	defer c.Close()
	if answers := c.Operator().StatusOfAll(t.Context()); len(answers[0].Status.GetName()) != 1<<20 {
		t.Fatal(answers[0].Err)
	}
	wantText(t, failure(c.Operator().Status(t.Context(), net.JoinHostPort(addressOf(3), port))), "refused")
	r.hosts[2].Close()
	if r.hosts[2].agent.(*session).cmd.ProcessState.ExitCode() != 0 {
		t.Error("an open connection kept the agent from ending")
	}
}
