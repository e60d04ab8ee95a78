package main

import (
	"context"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/config/keyinfo"
	"github.com/ballastdb/ballast/server/node"
)

// certificatePoll is how often the certificate files and the withdrawn certificates are read.
// Polling also works on the symbolic links that Kubernetes swaps.
const certificatePoll = 5 * time.Second

// reloader handles SIGHUP and renewed certificates. If anything fails, nothing changes.
type reloader struct {
	logger       hclog.Logger
	load         func() (*config.Loaded, error)
	certificates *tlsauth.Store           // nil: no TLS
	http         *tlsauth.HTTPCertificate // nil: the HTTP port has the member's

	mu      sync.Mutex
	running []config.Value // the member's present values; only the reloader uses this slice
}

// onHangup reloads at every SIGHUP until stop is called. stop waits for a running reload.
func (r *reloader) onHangup() (stop func()) {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	var running sync.WaitGroup
	running.Go(func() {
		for range hangups {
			r.reload()
		}
	})
	return func() {
		signal.Stop(hangups)
		close(hangups)
		running.Wait()
	}
}

// watchCertificates loads renewed and withdrawn certificates until stop is called.
func (r *reloader) watchCertificates(ctx context.Context) (stop func()) {
	if r.certificates == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	ticker := time.NewTicker(certificatePoll)
	var running sync.WaitGroup
	running.Go(func() { r.certificates.Watch(ctx, ticker.C, r.logCertificates) })
	running.Go(func() { r.watchWithdrawn(ctx) })
	return func() {
		cancel()
		ticker.Stop()
		running.Wait()
	}
}

// watchWithdrawn applies the configuration's withdrawn certificates until ctx ends.
func (r *reloader) watchWithdrawn(ctx context.Context) {
	logged := ""
	for wait.For(ctx, wait.UntilTick(certificatePoll)) == nil {
		r.mu.Lock()
		r.reloadHTTP()
		loaded, err := r.load() // under the lock, so that an older list never replaces that of a SIGHUP
		if err == nil {
			logged = ""
			r.withdraw(loaded)
		} else if err.Error() != logged {
			logged = err.Error()
			r.logger.Error("the configuration is refused, so the withdrawn certificates stay as they are", "error", err)
		}
		r.mu.Unlock()
	}
}

// withdraw applies the withdrawn certificates if they have changed. The caller holds the mutex.
func (r *reloader) withdraw(loaded *config.Loaded) {
	i := slices.IndexFunc(loaded.Values, func(v config.Value) bool { return v.Key == config.WithdrawnKey })
	was, is := r.running[i], loaded.Values[i]
	if is.Text == was.Text || r.certificates == nil || !loaded.TLS() { // an emptied file reinstates nobody
		return
	}
	r.running[i] = is
	closed := r.certificates.Withdraw(loaded.Withdrawn)
	r.logger.Warn("the withdrawn certificates have changed", "was", was.Text, "is", is.Text, "closed_connections", closed)
}

// reloadHTTP loads a renewed certificate of the HTTP port. It logs no error, because the
// configuration is refused for the same reason.
func (r *reloader) reloadHTTP() {
	if r.http == nil {
		return
	}
	if changed, _ := r.http.Reload(); changed {
		r.logger.Info("the certificate of the HTTP port was reloaded", "ends", r.http.FirstToEnd().NotAfter.UTC().Format(time.RFC3339))
	}
}

// reload reads everything again and logs what it did.
func (r *reloader) reload() {
	r.logger.Info("reloading: SIGHUP was received")
	configuration, certificates := r.reloadConfig(), r.reloadCertificates()
	if !configuration || !certificates {
		r.logger.Error("the reload is incomplete: fix the errors logged above, then reload again")
		return
	}
	r.logger.Info("reloaded")
}

func (r *reloader) reloadConfig() (ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reloadHTTP()
	loaded, err := r.load()
	if err != nil {
		r.logger.Error("the configuration is refused, so no setting was reloaded; the member keeps running with its old settings, "+
			"but would fail to restart with this configuration",
			"error", err)
		return false
	}
	r.withdraw(loaded)
	for i, v := range loaded.Values {
		was := r.running[i]
		switch {
		case v.Text == was.Text:
		case v.Key == keyinfo.LogLevel:
			r.running[i] = v
			// Log the change at the lower of both levels. Otherwise it might not appear, and look
			// as if nothing had happened.
			level := hclog.LevelFromString(v.Text)
			r.logger.SetLevel(min(level, hclog.LevelFromString(was.Text)))
			r.logger.Warn("log level changed", "was", was.Text, "is", v.Text, "origin", v.Origin)
			r.logger.SetLevel(level)
		default:
			r.logger.Warn("a changed value takes effect only when the member is started again", "key", v.Key,
				"running", was.Text, "configured", v.Text, "origin", v.Origin)
		}
	}
	return true
}

func (r *reloader) reloadCertificates() (ok bool) {
	if r.certificates == nil {
		return true
	}
	changed, err := r.certificates.Reload()
	if err == nil && !changed {
		r.logger.Info("the certificates have not changed")
	} else {
		r.logCertificates(err)
	}
	return err == nil
}

// logCertificates logs that new certificate files are in use, or why they were refused.
func (r *reloader) logCertificates(refused error) {
	if refused != nil {
		r.logger.Error("the certificates were not reloaded", "error", refused)
		return
	}
	r.logger.Info("the certificates were reloaded: new connections use them")
	node.LogCertificate(r.logger, r.certificates)
}

// configured returns the present values, and the configuration after a restart, or why a restart
// would be refused.
func (r *reloader) configured() (running []config.Value, next *config.Loaded, refused error) {
	r.mu.Lock()
	running = slices.Clone(r.running)
	r.mu.Unlock()
	if next, refused = r.load(); refused != nil {
		return running, nil, refused
	}
	return running, next, nil
}
