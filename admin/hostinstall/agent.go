package hostinstall

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/rpc"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/wait"
)

const (
	// Greeting is the agent's first line. The number rises if older programs would misread a call.
	Greeting = "ballast agent 3\n"
	// MaxSilence is how long an agent keeps its host locked without a call of Clock.
	MaxSilence = 2 * time.Minute
	// MemberUnit is the member's unit.
	MemberUnit = memberUnit

	revisionFile = configDir + "revision"
	dialTimeout  = 5 * time.Second
	steadyFor    = 5 * time.Second
)

// Agent does a host's part of ballast cluster apply. Its exported methods are called by net/rpc.
type Agent struct {
	ctx    context.Context
	system System
	root   string
	// packageFile is the .deb or .rpm that came with this run, or empty.
	packageFile string
	silence     *time.Timer
	listeners   []net.Listener
	restoring   *restoration
	tunnels     tunnels
}

// None stands for no argument or no result.
type None bool

// Serve answers calls until in ends. A call that has begun is finished even if the caller is gone,
// so the host stays locked until then.
func Serve(ctx context.Context, in io.Reader, out io.Writer, packageFile string) error {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE, syscall.SIGHUP)
	a := &Agent{ctx: ctx, system: Local{}, root: "/", packageFile: packageFile}
	calls, feed := io.Pipe()
	end := func() {
		_ = feed.Close() // it cannot fail
		a.tunnels.close()
	}
	go func() { // a read cannot be interrupted, so after a silence it ends with the program
		_, _ = io.Copy(feed, in) // an error means that the caller is gone
		end()
	}()
	a.silence = time.AfterFunc(MaxSilence, end)
	defer a.silence.Stop()
	server := rpc.NewServer()
	if err := server.Register(a); err != nil {
		return err
	}
	fmt.Fprint(out, Greeting)
	server.ServeConn(struct {
		io.ReadCloser
		io.Writer
	}{calls, out})
	if a.restoring != nil {
		return a.FinishRestore(false, new(string))
	}
	return nil
}

// reached is a host that SSH has reached at its planned address. Behind NAT, none of its interfaces
// has that address.
type reached struct{ System }

// CheckAddress implements System.
func (r reached) CheckAddress(ctx context.Context, host string) error {
	if err := r.System.CheckAddress(ctx, host); !errors.Is(err, syscall.EADDRNOTAVAIL) {
		return err
	}
	return nil
}

func (a *Agent) run(command ...string) (string, error) { return a.system.Run(a.ctx, command...) }

func (a *Agent) at(path string) string { return filepath.Join(a.root, path) }

// Clock returns the host's time.
func (a *Agent) Clock(_ None, now *time.Time) error {
	a.silence.Reset(MaxSilence)
	*now = time.Now()
	return nil
}

// Listen opens these ports in place of the earlier ones, so that other hosts can try them.
func (a *Agent) Listen(ports []string, _ *None) error {
	for _, l := range a.listeners {
		_ = l.Close() // it has served nothing
	}
	a.listeners = nil
	for _, port := range ports {
		l, err := new(net.ListenConfig).Listen(a.ctx, "tcp", ":"+port)
		if err != nil {
			return fmt.Errorf("the member needs port %s, so stop the program that uses it: %w", port, err)
		}
		a.listeners = append(a.listeners, l)
	}
	return nil
}

// Probe is a test of the way to a port.
type Probe struct {
	Address string
	// Open means that a program listens there, so only a firewall would refuse the connection.
	Open bool
}

// Try returns an error if the way is blocked.
func (p Probe) Try(ctx context.Context) error {
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", p.Address)
	switch {
	case err == nil:
		return conn.Close()
	case errors.Is(err, syscall.ECONNREFUSED) && !p.Open:
		return nil
	}
	return fmt.Errorf("cannot reach %s: check the name, and open the port in the firewall: %w", p.Address, err)
}

// Dial tries a probe from this host.
func (a *Agent) Dial(p Probe, _ *None) error { return p.Try(a.ctx) }

// Stamp records the revision of the plan.
func (a *Agent) Stamp(revision string, _ *None) error {
	if err := os.MkdirAll(a.at(configDir), 0o750); err != nil {
		return err
	}
	return durable.WriteFile(a.at(revisionFile), []byte(revision), 0o600)
}

// Install installs a folder.
func (a *Agent) Install(u Update, _ *None) error {
	_, err := Install(a.ctx, reached{a.system}, a.root, u)
	return err
}

// Amend installs some files of the source's first unit. Running workers that get a new name are
// restarted, because a process keeps the name in its first certificate.
func (a *Agent) Amend(s Source, _ *None) error {
	u := s.units()[0]
	before := a.namesOfWorkers(u)
	if err := amend(a.ctx, reached{a.system}, a.root, s); err != nil {
		return err
	}
	if a.namesOfWorkers(u) != before {
		_, err := a.run("systemctl", "try-restart", "--no-block", u.name) // a withdrawal must not wait for a slow worker
		return err
	}
	_, _ = a.run("systemctl", "reload", memberUnit) // a stopped member reads the files when it starts
	return nil
}

// namesOfWorkers returns the names in the workers' installed certificates.
func (a *Agent) namesOfWorkers(u unit) (names string) {
	for _, f := range u.files {
		if f.isWorkerCertificate() {
			names += namesIn([]byte(textOf(a.at(f.path))))
		}
	}
	return names
}

// Retire stops the workers and the member of a host that has left the cluster. Its data stays.
func (a *Agent) Retire(s Source, _ *None) error {
	if err := a.Install(Update{Source: s}, nil); err != nil { // it refuses another member's host
		return err
	}
	_, err := a.run("systemctl", "disable", "--now", memberUnit)
	return err
}

// CheckSteady returns an error unless a unit keeps one process for a while.
func (a *Agent) CheckSteady(unit string, _ *None) error {
	before, err := a.mainPID(unit)
	if err := errors.Join(err, wait.For(a.ctx, steadyFor)); err != nil {
		return err
	}
	if after, err := a.mainPID(unit); err != nil || after == before && after != "0" {
		return err
	}
	var log string
	err = a.Log(unit, &log)
	return errors.Join(fmt.Errorf("%s does not stay up. Its log ends with:\n%s", unit, log), err)
}

func (a *Agent) mainPID(unit string) (string, error) {
	return a.run("systemctl", "show", unit, "--value", "--property", "MainPID")
}

// Log returns the end of a unit's log.
func (a *Agent) Log(unit string, lines *string) (err error) {
	*lines, err = a.run("journalctl", "--no-pager", "--output", "cat", "--lines", "8", "--unit", unit)
	return err
}
