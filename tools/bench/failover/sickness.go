package failover

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// sickness is a lasting fault. It comes from outside the process, so every system gets the same.
type sickness struct {
	name  string
	begin infection
}

// infection makes a process sick until cure is called. It may keep files in dir.
type infection func(ctx context.Context, pid int, dir string) (cure func() error, err error)

func sicknesses() []sickness {
	const lose = " @sick numgen random mod 100 < 30 drop"
	return []sickness{
		{"sync_300ms", slowSyncs(300 * time.Millisecond)},
		{"sync_3s", slowSyncs(3 * time.Second)},
		{"starved", stops(270*time.Millisecond, 30*time.Millisecond)},
		{"frozen", stops(time.Hour, 0)},
		{"deaf", firewall("--listening", "ip daddr . tcp dport @sick drop")},
		{"lossy", firewall("--all", "ip daddr . tcp dport"+lose+"; ip saddr . tcp sport"+lose)},
	}
}

// slowSyncs delays every sync with strace, which slows the other system calls a little, too.
func slowSyncs(delay time.Duration) infection {
	return func(ctx context.Context, pid int, dir string) (func() error, error) {
		const calls = "fsync,fdatasync"
		log := filepath.Join(dir, "strace.log")
		strace, err := childproc.Start(childproc.Spec{Path: "strace", LogFile: log, Args: []string{
			"-f", "-o", "/dev/null", "-p", strconv.Itoa(pid), "-e", "trace=" + calls,
			"-e", fmt.Sprintf("inject=%s:delay_enter=%d", calls, delay.Microseconds()),
		}})
		if err != nil {
			return nil, err
		}
		cure := func() error {
			strace.Stop(time.Second)
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		err = testcluster.Until(ctx, "strace is attached", func(context.Context) error {
			if said := childproc.Tail(log); !strings.Contains(said, "attached") {
				return fmt.Errorf("it says %q", said)
			}
			return nil
		})
		if err != nil {
			return nil, errors.Join(err, cure())
		}
		return cure, nil
	}
}

// stops lets a process stand and run in turns, as a limit on its processor time does.
func stops(stands, runs time.Duration) infection {
	return func(ctx context.Context, pid int, _ string) (func() error, error) {
		return driver.Repeat(ctx, runs, func(ctx context.Context) error {
			err := syscall.Kill(pid, syscall.SIGSTOP)
			_ = wait.For(ctx, stands) // the cure ends it early
			return errors.Join(err, syscall.Kill(pid, syscall.SIGCONT))
		}), nil
	}
}

// firewall applies rules of nft, in which @sick has the process's sockets. sockets is the flag by
// which ss selects them. New ones are added four times a second.
func firewall(sockets, rules string) infection {
	return func(ctx context.Context, pid int, _ string) (func() error, error) {
		lasting := context.WithoutCancel(ctx)
		nft := func(script string) error {
			_, err := output(lasting, "nft", script)
			return err
		}
		collect := func(context.Context) error {
			list, err := output(lasting, "ss", "-4tnpH", sockets)
			if err != nil {
				return err
			}
			var own []string
			for line := range strings.Lines(list) {
				if strings.Contains(line, fmt.Sprintf(",pid=%d,", pid)) {
					own = append(own, strings.Replace(strings.Fields(line)[3], ":", " . ", 1))
				}
			}
			return nft("add element ip bench sick { " + strings.Join(own, ", ") + " }")
		}
		err := nft("table ip bench { set sick { type ipv4_addr . inet_service; }; " +
			"chain input { type filter hook input priority 0; " + rules + "; }; }")
		if err = errors.Join(err, collect(ctx)); err != nil {
			return nil, err
		}
		end := driver.Repeat(ctx, 250*time.Millisecond, collect)
		return func() error { return errors.Join(end(), nft("delete table ip bench")) }, nil
	}
}

// ownNetwork brings loopback up. It refuses a network that is in use, because faults change its
// firewall.
func ownNetwork(ctx context.Context) error {
	interfaces, err := net.Interfaces()
	if err != nil {
		return err
	}
	if slices.ContainsFunc(interfaces, func(i net.Interface) bool { return i.Flags&net.FlagUp != 0 }) {
		return errors.New("this changes the firewall, so it needs a network of its own: start it with unshare -rn")
	}
	_, err = output(ctx, "ip", "link", "set", "lo", "up")
	return err
}

func output(ctx context.Context, program string, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, program, args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", program, err, out)
	}
	return string(out), nil
}
