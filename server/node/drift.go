package node

import (
	"time"

	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
)

// drift compares the configuration with that of the last good run.
type drift struct {
	*stores

	drifted []config.Difference
}

// logDrift logs what is configured differently from the last good run. A wrong configuration file
// often shows only at a restart that was not meant to change anything. Failures here never prevent
// a start.
func (dr *drift) logDrift() error {
	if dr.Values == nil {
		return nil
	}
	if dr.drifted = dr.reloads.drifted; dr.drifted != nil {
		return nil
	}
	last, err := datadir.ReadLastRun(dr.dir.Root())
	if err != nil {
		dr.Logger.Warn("the configuration of the last good run cannot be read", "error", err)
		return nil
	}
	if last.At.IsZero() {
		return nil
	}
	dr.drifted = config.Drift(dr.Values, last.Config, dr.Planned)
	for _, d := range dr.drifted {
		dr.Logger.Warn("the configuration has changed since the last good run; "+
			"if that was intended, there is nothing to do; if it was a mistake, restore the old value and restart",
			"key", d.Key, "was", d.Was, "is", d.Text, "origin", d.Origin,
			"last_good_run", last.At.UTC().Format(time.RFC3339))
	}
	return nil
}

// keepValues stores the configuration for the next comparison. The member is up, so this is a good
// run.
func (dr *drift) keepValues() {
	if dr.Values == nil {
		return
	}
	dr.reloads.drifted = dr.drifted
	run := datadir.LastRun{At: time.Now().UTC().Truncate(time.Second), Config: config.ByKey(dr.Values)}
	if err := dr.dir.WriteLastRun(run); err != nil {
		dr.Logger.Warn("the configuration of this run could not be stored for comparison", "error", err)
	}
}

// keysOf returns the keys that differ.
func keysOf(list []config.Difference) (keys []string) {
	for _, d := range list {
		keys = append(keys, d.Key)
	}
	return keys
}
