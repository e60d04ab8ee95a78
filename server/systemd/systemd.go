// Package systemd reports the state of the service to the service manager: starting and making
// progress, ready, what it waits for, alive, stopping. The protocol is sd_notify(3). Outside a unit
// of Type=notify, it sends nothing.
package systemd

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/hashicorp/go-hclog"
)

const (
	// While a start makes progress, it asks for extendBy more time every extendEvery.
	extendEvery = 5 * time.Second
	extendBy    = 60 * time.Second
	// statusEvery is how often the STATUS line is checked. It is sent if it has changed.
	statusEvery = time.Second
	// maxStatus is the longest STATUS line in bytes.
	maxStatus = 512
)

// Manager is the service manager. Its methods do nothing on a nil Manager.
type Manager struct {
	send     func(state string) error
	watchdog time.Duration // the longest time without a message; 0: no watchdog
	logger   hclog.Logger
	ready    atomic.Bool // Ready was called, so the watchdog runs
}

// FromEnvironment returns the manager that started this process, or nil if none listens.
func FromEnvironment(logger hclog.Logger) *Manager {
	if os.Getenv("NOTIFY_SOCKET") == "" {
		return nil
	}
	watchdog, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		logger.Warn("the service manager's watchdog settings are invalid, so this member sends no watchdog notifications", "error", err)
		watchdog = 0
	}
	send := func(state string) error {
		_, err := daemon.SdNotify(false, state)
		return err
	}
	return &Manager{send: send, watchdog: watchdog, logger: logger}
}

func (m *Manager) notify(state string) {
	if err := m.send(state); err != nil {
		m.logger.Warn("the service manager could not be notified", "state", state, "error", err)
	}
}

// Starting reports the progress of the start until ctx ends. It asks for more time as long as
// progress changes. If the start stands still, the manager stops it after TimeoutStartSec. For
// a member that starts again within its process, progress also answers the watchdog.
func (m *Manager) Starting(ctx context.Context, progress func() string) {
	if m == nil {
		return
	}
	m.starting(ctx, progress, time.Tick(extendEvery))
}

func (m *Manager) starting(ctx context.Context, progress func() string, tick <-chan time.Time) {
	last := ""
	for {
		if now := progress(); now != last {
			last = now
			m.notify(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d\n%s", extendBy.Microseconds(), statusLine(now)))
			if m.ready.Load() {
				m.notify(daemon.SdNotifyWatchdog)
			}
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
	}
}

// Ready reports that the service has loaded everything and listens.
func (m *Manager) Ready() {
	if m != nil {
		m.ready.Store(true)
		m.notify(daemon.SdNotifyReady)
	}
}

// Stopping reports that a graceful stop has started.
func (m *Manager) Stopping() {
	if m != nil {
		m.notify(daemon.SdNotifyStopping + "\nSTATUS=stopping: leadership is handed over, calls in flight are answered")
	}
}

// Watch keeps the STATUS line current and answers the watchdog until ctx ends. It calls alive three
// times within the manager's limit, and each call may take a third of it. If alive fails or takes
// longer, the manager gets no message and kills the process.
func (m *Manager) Watch(ctx context.Context, status func() string, alive func(context.Context) error) {
	if m == nil {
		return
	}
	var pings <-chan time.Time
	if m.watchdog > 0 {
		pings = time.Tick(m.watchdog / 3)
	}
	m.watch(ctx, status, alive, time.Tick(statusEvery), pings)
}

func (m *Manager) watch(ctx context.Context, status func() string, alive func(context.Context) error, looks, pings <-chan time.Time) {
	last := ""
	for {
		if now := status(); now != last {
			last = now
			m.notify(statusLine(now))
		}
		select {
		case <-looks:
		case <-pings:
			m.ping(ctx, alive)
		case <-ctx.Done():
			return
		}
	}
}

func (m *Manager) ping(ctx context.Context, alive func(context.Context) error) {
	limited, cancel := context.WithTimeout(ctx, m.watchdog/3)
	defer cancel()
	switch err := alive(limited); {
	case err == nil:
		m.notify(daemon.SdNotifyWatchdog)
	case ctx.Err() == nil:
		m.logger.Error("this member failed its own liveness check, so it does not notify the service manager's watchdog", "error", err)
	}
}

// statusLine returns a STATUS assignment, on one line and of limited length.
func statusLine(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > maxStatus {
		text = strings.ToValidUTF8(text[:maxStatus], "")
	}
	return "STATUS=" + text
}
