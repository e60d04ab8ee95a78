package archiver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/internal/quantity"
)

// ErrEncrypted: the archive is encrypted, and the Archiver has no keys.
var ErrEncrypted = errors.New("the archive is encrypted, and this archiver would add unencrypted data to it")

var errOnlyOthers = errors.New("the target has only other clusters, and --continue-only adds none: " +
	"if this cluster is no drill, remove that flag (in the chart, set recovery=false)")

// encrypted returns the error that names the remembered keys. The archiver does not take them by
// itself, because a program that can write to the store could then make it encrypt for any key.
func encrypted(recipients []string) error {
	flags := "--encrypt-to"
	if len(recipients) > 0 {
		flags += " " + strings.Join(recipients, ",")
	}
	return fmt.Errorf("%w: add %s, or use another target", ErrEncrypted, flags)
}

// newSettings returns this archiver's settings, or nil if its history has them already. A retention
// that it was not given comes from the cluster's newest settings, also across a restore.
func (s *session) newSettings(ctx context.Context) (*archive.Settings, error) {
	histories, err := archive.Histories(ctx, s.cfg.Store)
	if err != nil {
		return nil, err
	}
	// Once this cluster is in the target, another cluster's keys must not stop its archiver.
	histories = archive.Prefer(histories, s.archive.History.Cluster)
	if s.cfg.ContinueOnly && len(histories) > 0 && histories[0].Cluster != s.archive.History.Cluster {
		return nil, errOnlyOthers
	}
	var own, newest archive.Settings
	for _, historie := range slices.Backward(histories) { // newest first, because its keys are the ones to name
		other := &archive.Archive{Store: s.cfg.Store, History: historie}
		stored, err := other.Settings(ctx)
		if err != nil {
			return nil, err
		}
		if err := s.checkClear(ctx, other, stored); err != nil {
			return nil, err
		}
		if other.History == s.archive.History {
			own = stored
		}
		if other.History.Cluster == s.archive.History.Cluster && stored.Number > newest.Number {
			newest = stored
		}
	}
	wanted := archive.Settings{Number: newest.Number + 1, Keep: s.cfg.Keep, Recipients: s.cfg.Keys.Recipients()}
	switch {
	case wanted.Keep != nil:
	case newest.Keep != nil:
		wanted.Keep = newest.Keep
		s.cfg.Logger.Info("the archive remembers its retention", "keep", quantity.Duration(*wanted.Keep))
	default:
		s.cfg.Logger.Warn("the archive has no retention, so it grows for ever; set a retention with --keep (the archive remembers the setting)")
	}
	if wanted.Same(own) && wanted.Same(newest) {
		return nil, nil
	}
	return &wanted, nil
}

// storeSettings stores the result of newSettings.
func (s *session) storeSettings(ctx context.Context, wanted *archive.Settings) error {
	if wanted == nil {
		return nil
	}
	return s.archive.WriteSettings(ctx, *wanted)
}

// checkClear returns ErrEncrypted if this archiver has no keys and a history in its target has.
func (s *session) checkClear(ctx context.Context, other *archive.Archive, stored archive.Settings) error {
	if s.cfg.Keys.Fingerprint() != "" {
		return nil
	}
	if len(stored.Recipients) > 0 {
		return encrypted(stored.Recipients)
	}
	if stored.Keep != nil { // they are stored and readable, so they would name the keys
		return nil
	}
	catalog, err := other.Catalog(ctx)
	if err != nil {
		return err
	}
	found, err := catalog.Encrypted(ctx)
	if found {
		return encrypted(nil)
	}
	return err
}

// expire applies the retention that the archive remembers. It reads that each time, so that an
// archiver that runs follows a change.
func (s *session) expire(ctx context.Context, catalog *archive.Catalog) error {
	stored, err := s.archive.Settings(ctx)
	if err != nil {
		return err
	}
	if stored.Keep == nil && s.cfg.Keep != nil { // the object is lost or cold
		wanted, err := s.newSettings(ctx)
		if err != nil {
			return err
		}
		if err := s.storeSettings(ctx, wanted); err != nil {
			return err
		}
		stored.Keep = s.cfg.Keep
	}
	if stored.Keep == nil || *stored.Keep == 0 {
		return nil
	}
	if bucket, ok := s.cfg.Store.(interface{ Versioned() bool }); ok && bucket.Versioned() {
		s.saidVersioned.Do(func() {
			s.cfg.Logger.Warn("the bucket keeps versions, so --keep frees space only if a lifecycle rule removes noncurrent versions")
		})
	}
	return Expire(ctx, catalog, *stored.Keep)
}
