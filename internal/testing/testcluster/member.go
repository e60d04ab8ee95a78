package testcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Member is one ballastd of a Cluster: a data directory, addresses and, while it runs, a process.
// Use its methods from one goroutine at a time.
type Member struct {
	// Number counts from 1; Name is the member's name.
	Number int
	Name   string
	// Dir holds its configuration, log and faults file. Its data directory is data, below.
	Dir string
	// ClientAddress, MemberAddress and OperatorAddress are host:port. So are HTTPAddress and
	// RedisAddress, with Options.HTTP and Options.Redis.
	ClientAddress, MemberAddress, OperatorAddress, HTTPAddress, RedisAddress string
	// TLS has the member's certificate files, in a cluster with TLS.
	TLS tlsauth.Files

	cluster *Cluster
	binary  string // of its own; empty: the cluster's
	process *process
	conn    *grpc.ClientConn
	faults  faults.Faults
}

// DataDir is the member's data directory.
func (m *Member) DataDir() string { return filepath.Join(m.Dir, "data") }

// LogPath is the file to which every run of the process appends its output.
func (m *Member) LogPath() string { return filepath.Join(m.Dir, "ballastd.log") }

func (m *Member) configPath() string { return filepath.Join(m.Dir, "ballastd.toml") }
func (m *Member) faultsPath() string { return filepath.Join(m.Dir, "faults.json") }

// init makes the member's directories, configuration and data directory.
func (m *Member) init(ctx context.Context) error {
	if err := os.MkdirAll(m.Dir, 0o700); err != nil {
		return err
	}
	var file strings.Builder
	for _, kv := range [][2]string{
		{"data_dir", m.DataDir()},
		{"client_address", m.ClientAddress},
		{"member_address", m.MemberAddress},
		{"operator_address", m.OperatorAddress},
	} {
		fmt.Fprintf(&file, "%s = %q\n", kv[0], kv[1])
	}
	if m.cluster.options.HTTP {
		fmt.Fprintf(&file, "http_address = %q\n", m.HTTPAddress)
	}
	if m.cluster.options.Redis {
		fmt.Fprintf(&file, "redis_address = %q\n", m.RedisAddress)
	}
	if err := m.secure(&file); err != nil {
		return err
	}
	if m.cluster.options.Config["disk_reserve"] == "" {
		// Allocating the usual 128 MiB in memory takes longer than most tests do.
		file.WriteString("disk_reserve = \"4MiB\"\n")
	}
	for key, value := range m.cluster.options.Config {
		fmt.Fprintf(&file, "%s = %q\n", key, value)
	}
	if err := os.WriteFile(m.configPath(), []byte(file.String()), 0o600); err != nil || m.cluster.options.Peers {
		return err
	}
	return m.initData(ctx)
}

func (m *Member) initData(ctx context.Context, more ...string) error {
	if kind := m.cluster.options.Config["log_store"]; kind != "" {
		more = append(more, "--log-store", kind)
	}
	cmd := exec.CommandContext(ctx, m.cluster.binary, append([]string{
		"init", "--data-dir", m.DataDir(), "--cluster-id", m.cluster.ID.String(), "--name", m.Name,
	}, more...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("ballastd init of %s: %w\n%s", m.Name, err, out)
	}
	return nil
}

// Wipe replaces the data directory of a stopped member with a new one of the same name, as after
// the loss of a disk.
func (m *Member) Wipe(ctx context.Context) error { return m.wipe(ctx) }

// WipeTo is Wipe for a cluster that was recovered to an epoch.
func (m *Member) WipeTo(ctx context.Context, epoch string) error {
	return m.wipe(ctx, "--recovery-epoch", epoch)
}

func (m *Member) wipe(ctx context.Context, more ...string) error {
	if err := m.loseData(); err != nil {
		return err
	}
	return m.initData(ctx, more...)
}

func (m *Member) loseData() error {
	if m.Running() {
		return fmt.Errorf("%s runs", m.Name)
	}
	return os.RemoveAll(m.DataDir())
}

// Program gives the member another build of ballastd, used from its next start: with these build
// tags and "faults".
func (m *Member) Program(ctx context.Context, tags ...string) error {
	// Each build gets a file of its own, because a running program cannot be overwritten.
	path := filepath.Join(m.Dir, "ballastd-"+strings.Join(append([]string{"plain"}, tags...), "-"))
	if err := os.RemoveAll(path); err != nil {
		return err
	}
	m.binary = path
	return binary(ctx, tags, false, path)
}

// SetProgram gives the member the ballastd at path, used from its next start.
func (m *Member) SetProgram(path string) { m.binary = path }

// Restore replaces the data directory of a member that has never run with one made from a backup.
// This member then starts the cluster, without Form.
func (m *Member) Restore(ctx context.Context, backup string, flags ...string) error {
	if err := os.RemoveAll(m.DataDir()); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, m.cluster.binary, "restore", backup, "--config", m.configPath(),
		"--cluster-id", m.cluster.ID.String(), "--name", m.Name)
	cmd.Args = append(cmd.Args, flags...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("ballastd restore of %s: %w\n%s", m.Name, err, out)
	}
	return nil
}

// Start starts the process, unless it runs. It does not wait until the member answers. If the
// member ended by itself and no test waited for that, Start returns an error. So does every other
// call that ends or signals the member, including Cluster.Close.
func (m *Member) Start() error {
	if m.Running() {
		return nil
	}
	if err := m.unexplained(); err != nil {
		return err
	}
	env := append([]string{
		faults.EnvFile + "=" + m.faultsPath(), "GORACE=halt_on_error=1",
	}, m.cluster.options.Env...)
	p, err := startProcess(m.LogPath(), cmp.Or(m.binary, m.cluster.binary), []string{"run", "--config", m.configPath()}, env)
	if err != nil {
		return err
	}
	m.process = p
	return nil
}

// unexplained returns an error if the member ended without a signal from the test or a call of
// Wait.
func (m *Member) unexplained() error {
	if m.process == nil {
		return nil
	}
	return m.tell(m.process.unexplained())
}

func (m *Member) tell(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w; its log is %s", m.Name, err, m.LogPath())
}

// Running reports whether the process was started and has not ended. A paused process still runs.
func (m *Member) Running() bool { return m.process != nil && m.process.running() }

// PID returns the process id, or that of the last run if the process has ended; 0 before the first
// run.
func (m *Member) PID() int {
	if m.process == nil {
		return 0
	}
	return m.process.PID()
}

// ExpectRemoval allows the running process to end with exit code 78, as a member does some seconds
// after it was removed from the cluster.
func (m *Member) ExpectRemoval() { m.process.removed = true }

// Kill ends the process with SIGKILL and waits until it is gone.
func (m *Member) Kill() error {
	if m.process == nil {
		return nil
	}
	return m.tell(m.process.kill())
}

// Pause stops the process with SIGSTOP, and waits until it has stopped. Resume continues it.
func (m *Member) Pause() error {
	if err := m.signal(syscall.SIGSTOP); err != nil || !m.Running() {
		return err
	}
	return m.tell(awaitStop(m.PID()))
}

// Resume continues a paused process.
func (m *Member) Resume() error { return m.signal(syscall.SIGCONT) }

// Terminate asks the process to stop gracefully, with SIGTERM. It does not wait; Wait does.
func (m *Member) Terminate() error { return m.signal(syscall.SIGTERM) }

// Hangup sends SIGHUP, which makes the member reload its log level and certificates.
func (m *Member) Hangup() error { return m.signal(syscall.SIGHUP) }

func (m *Member) signal(s syscall.Signal) error {
	if m.process == nil {
		return fmt.Errorf("%s was never started", m.Name)
	}
	return m.tell(m.process.signal(s))
}

// Wait waits until the process has ended and returns its exit code, which the caller judges; -1
// means that a signal ended it.
func (m *Member) Wait(ctx context.Context) (int, error) {
	if m.process == nil {
		return 0, fmt.Errorf("%s was never started", m.Name)
	}
	select {
	case <-m.process.Exited():
		m.process.noticed = true
		return m.process.ExitCode(), nil
	case <-ctx.Done():
		return 0, fmt.Errorf("%s still runs: %w", m.Name, ctx.Err())
	}
}

// Stop stops the process gracefully and expects exit code 0.
func (m *Member) Stop(ctx context.Context) error {
	if err := m.Terminate(); err != nil {
		return err
	}
	return m.Stopped(ctx)
}

// Stopped waits until a process that was asked to stop has ended properly: with exit code 0, or by
// the signal itself if that came before the process listened for it.
func (m *Member) Stopped(ctx context.Context) error {
	if m.process == nil {
		return fmt.Errorf("%s was never started", m.Name)
	}
	select {
	case <-m.process.Exited():
		return m.unexplained()
	case <-ctx.Done():
		return fmt.Errorf("%s still runs: %w", m.Name, ctx.Err())
	}
}

// SetFaults replaces the member's injected faults. They stay over restarts.
func (m *Member) SetFaults(f faults.Faults) error {
	m.faults = f
	err := faults.Write(m.faultsPath(), f)
	// A call takes less time than this, and would not notice the new faults yet.
	time.Sleep(faults.Delay)
	return err
}

// Faults returns the faults of the last SetFaults.
func (m *Member) Faults() faults.Faults { return m.faults }

// Operator returns a client for the member's operator service.
func (m *Member) Operator() ballastv1.OperatorServiceClient {
	return ballastv1.NewOperatorServiceClient(m.conn)
}

// Status asks the member for its status.
func (m *Member) Status(ctx context.Context) (*ballastv1.StatusResponse, error) {
	return m.Operator().Status(ctx, &ballastv1.StatusRequest{})
}

func (m *Member) connect() (err error) {
	m.conn, err = grpc.NewClient(m.OperatorAddress,
		grpc.WithTransportCredentials(m.cluster.operatorCredentials()), grpc.WithConnectParams(quickReconnect()))
	return err
}

// close ends the process and the connection.
func (m *Member) close() error {
	err := m.Kill()
	if !m.cluster.options.Planted {
		err = errors.Join(err, testcheck.NoPanic(m.LogPath()))
	}
	if m.conn != nil {
		err = errors.Join(err, m.conn.Close())
	}
	return err
}
