package clusterapply

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/rpc"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/views/activity"
)

const (
	// startAgent locks the host and runs the agent. Its arguments are the package's extension and
	// size. The agent comes from that package, so that the checks need no installation. Hardened
	// hosts run no programs in some folders. While the package arrives and is unpacked, empty lines
	// show the progress.
	startAgent = `set -eu
fail() { echo "$1" >&2; exit 3; }
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
cd /
umask 077
exec 9>/run/ballast-apply.lock
flock -E 75 -w 15 9
made= package=
trap '[ -z "$made" ] || rm -rf "$made"' EXIT
trap 'exit 1' HUP PIPE TERM
if [ -n "$1" ]; then
	for parent in /var/cache /var/lib /usr/lib; do
		made=$(mktemp -d $parent/ballast-apply.XXXXXX) || continue
		install -m 0700 /dev/null $made/test && $made/test 2>/dev/null && break
		rm -rf "$made"
		made=
	done
	[ -n "$made" ] || fail "the package cannot be unpacked: allow writing and running programs in /var/cache, /var/lib or /usr/lib"
	package=$made/ballast$1
	(last=; while sleep 1 && kill -0 $$ && now=$(du -s $made); do [ "$now" = "$last" ] || echo; last=$now; done) 9>&- 2>/dev/null &
	echo "` + sendPackage + `"
	head -c "$2" >$package
	case $1 in
	.deb) dpkg-deb --fsys-tarfile $package | tar -x -C $made ./usr/bin ;;
	.rpm) rpm2cpio $package | cpio -id --quiet --no-absolute-filenames -D $made '*usr/bin/ballast*' ;;
	esac || fail "the package cannot be unpacked: give Ballast's package for this host's distribution"
	{ kill $! && wait; } 2>/dev/null || true
fi
umask 022
$made/usr/bin/ballast cluster agent "$package" ||
	fail "this command needs a recent Ballast for $(uname -m) on the host: name such a package with --package"`
	sendPackage = "ballast waits for the package"

	// The script's own exit codes.
	exitFailed = 3
	exitLocked = 75

	// maxSilence is how long a host may say nothing once ssh has logged in.
	maxSilence = 30 * time.Second
	// maxLogin leaves time for ssh's prompts. By default, sshd waits no longer either.
	maxLogin = 2 * time.Minute
	// leaveTimeout is how long an agent gets to unlock its host, before ssh is ended.
	leaveTimeout = 5 * time.Second
	// maxSaid is how many bytes of a host's words are kept.
	maxSaid = 4 << 10
)

var (
	errLocked = errors.New("another run of ballast cluster apply or restore is working on this host: wait until that run has ended")
	errSilent = errors.New("the host has been silent for too long, so it counts as down")
)

// dialer starts agents over ssh.
type dialer struct {
	Options
	script string
	// pack is the package's content.
	pack []byte
	// silence is maxSilence, except in tests.
	silence time.Duration
}

// session is the connection to one host's agent. The host is locked while it lasts.
type session struct {
	host    string
	silence time.Duration
	rpc     *rpc.Client
	cmd     *exec.Cmd
	ctx     context.Context
	end     context.CancelCauseFunc
	tasks   sync.WaitGroup
	// watchdog ends the session unless out has data in time.
	watchdog *time.Timer
	out      io.Reader
	said     transcript
}

// transcript keeps the end of what ssh and the host have said.
type transcript struct {
	mu   sync.Mutex
	text []byte
}

func (t *transcript) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text = append(t.text, p...)
	t.text = t.text[max(0, len(t.text)-maxSaid):]
	return len(p), nil
}

// String leaves out control characters, which a terminal would obey.
func (t *transcript) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.Join(strings.FieldsFunc(string(t.text), unicode.IsControl), "\n")
}

// arguments leaves keys, known hosts and jump hosts to the user's own configuration. The login
// shell gets only the word sh, which every shell understands. LocalCommand marks the prompts' end.
func (d dialer) arguments(host string, mayPrompt bool) []string {
	connect := "ConnectTimeout=20"
	if terminal, err := os.Open("/dev/tty"); err == nil && terminal.Close() == nil && mayPrompt {
		connect = "ConnectTimeout=60" // it includes the prompts of a jump host
	}
	args := []string{"-T", "-o", connect, "-o", "ServerAliveInterval=15", "-o", "PermitLocalCommand=yes", "-o", "LocalCommand=echo"}
	if !mayPrompt {
		args = append(args, "-o", "BatchMode=yes")
	}
	if d.SSHConfig != "" {
		args = append(args, "-F", d.SSHConfig)
	}
	if d.SSHUser != "" {
		args = append(args, "-l", d.SSHUser)
	}
	return append(args, "--", host, "sh")
}

// dial starts the agent on a host.
func (d dialer) dial(ctx context.Context, host string, mayPrompt bool) (agent, error) {
	s := &session{host: host, silence: d.silence}
	s.ctx, s.end = context.WithCancelCause(ctx)
	s.cmd = exec.CommandContext(s.ctx, "ssh", d.arguments(host, mayPrompt)...)
	in, inErr := s.cmd.StdinPipe()
	out, outErr := s.cmd.StdoutPipe()
	s.out = out
	s.cmd.Stderr = &s.said
	s.cmd.WaitDelay = leaveTimeout
	s.cmd.Cancel = func() error {
		if errors.Is(context.Cause(s.ctx), errSilent) {
			_ = s.cmd.Process.Kill() // it may have ended
		}
		return errors.Join(in.Close(), out.Close())
	}
	if err := cmp.Or(inErr, outErr, s.cmd.Start()); err != nil {
		s.end(nil)
		return nil, fmt.Errorf("cannot run ssh, so install OpenSSH's client: %w", err)
	}
	login := d.silence
	if mayPrompt {
		login = max(login, min(d.Timeout, maxLogin))
	}
	s.watchdog = time.AfterFunc(login, s.giveUp)
	lines := bufio.NewReader(s)
	if err := d.start(s, in, lines); err != nil {
		return nil, err
	}
	s.rpc = rpc.NewClient(struct {
		io.Reader
		io.WriteCloser
	}{lines, in})
	s.tasks.Go(func() {
		for wait.For(s.ctx, d.silence/6) == nil {
			_, _ = s.Clock(s.ctx) // the next real call reports a failure
		}
	})
	return s, nil
}

// start sends the script and the package, and waits for the agent's greeting. sh may read ahead, so
// the package is sent only when the script asks for it.
func (d dialer) start(s *session, in io.Writer, lines *bufio.Reader) error {
	// If a write fails, there is no greeting.
	_, _ = fmt.Fprintf(in, `set -- sh -c %s sh %s %d; if [ "$(id -u)" = 0 ]; then exec "$@"; else exec sudo -n "$@"; fi`+"\n",
		activity.ShellWord(d.script), activity.ShellWord(filepath.Ext(d.Package)), len(d.pack))
	defer d.echo(s)()
	for {
		switch line, err := lines.ReadString('\n'); {
		case strings.HasSuffix(line, hostinstall.Greeting):
			return nil
		case strings.HasSuffix(line, sendPackage+"\n"):
			s.tasks.Go(func() { _, _ = in.Write(d.pack) })
		case strings.Contains(line, "ballast agent "):
			s.Close()
			return fmt.Errorf("%s: this program does not fit the host's: run the ballast command of the same release, "+
				"or give --package with this program's release", s.host)
		default:
			_, _ = s.said.Write([]byte(line))
			if err != nil {
				return s.explain()
			}
		}
	}
}

// echo shows what a slow login says, such as a link for signing in, until stop is called.
func (d dialer) echo(s *session) (stop func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	var task sync.WaitGroup
	task.Go(func() {
		for shown := ""; wait.For(ctx, d.silence/6) == nil; {
			if said := s.said.String(); said != shown {
				d.Say(s.host + " says: " + strings.TrimSpace(strings.TrimPrefix(said, shown)))
				shown = said
			}
		}
	})
	return func() {
		cancel()
		task.Wait()
	}
}

// explain closes a session whose agent has not started, and says why.
func (s *session) explain() error {
	s.Close()
	switch s.cmd.ProcessState.ExitCode() {
	case exitLocked:
		return fmt.Errorf("%s: %w", s.host, errLocked)
	case exitFailed:
		return fmt.Errorf("%s: %s", s.host, &s.said)
	}
	return loginError{s.failure("ssh ended without an answer")}
}

// loginError means that ssh did not get as far as starting the agent.
type loginError struct{ error }

const sshAdvice = "\nCheck that ssh knows the host's key, and logs in as root, or as a user with sudo without a password (--ssh-user). " +
	"If the host is lost, replace it with ballast cluster plan --hosts"

// withAdvice is for a run's final error. Warnings give no advice.
func withAdvice(err error) error {
	if errors.As(err, new(loginError)) {
		return fmt.Errorf("%w%s", err, sshAdvice)
	}
	return err
}

// failure says why the session has ended, and what the host has said.
func (s *session) failure(otherwise string) error {
	if errors.Is(context.Cause(s.ctx), errSilent) {
		otherwise = errSilent.Error()
	}
	return errors.New(strings.TrimSpace(fmt.Sprintf("%s: %s\n%s", s.host, otherwise, &s.said)))
}

// Read returns the host's output, and restarts the watchdog.
func (s *session) Read(p []byte) (int, error) {
	n, err := s.out.Read(p)
	if n > 0 {
		s.watchdog.Reset(s.silence)
	}
	return n, err
}

func (s *session) giveUp() { s.end(errSilent) }

// Close implements agent.
func (s *session) Close() {
	s.end(nil)
	_ = s.cmd.Wait() // calls report their own failures
	s.tasks.Wait()
	s.watchdog.Stop()
}
