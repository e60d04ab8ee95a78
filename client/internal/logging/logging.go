// Package logging lets the client and the top-up worker log to slog.
package logging

import (
	"context"
	"io"
	"log/slog"

	"github.com/hashicorp/go-hclog"
)

// To returns a logger that passes every message on to l. If l is nil, that is slog's default logger
// at the time of the message.
func To(l *slog.Logger) hclog.Logger {
	logger := hclog.NewInterceptLogger(&hclog.LoggerOptions{Level: hclog.Off, Output: io.Discard})
	logger.RegisterSink(sink{l})
	return logger
}

type sink struct{ to *slog.Logger }

var levels = map[hclog.Level]slog.Level{
	hclog.Trace: slog.LevelDebug, hclog.Debug: slog.LevelDebug, hclog.Info: slog.LevelInfo,
	hclog.Warn: slog.LevelWarn, hclog.Error: slog.LevelError,
}

// Accept implements hclog.SinkAdapter.
func (s sink) Accept(_ string, level hclog.Level, message string, fields ...any) {
	if s.to == nil {
		s.to = slog.Default()
	}
	s.to.Log(context.Background(), levels[level], message, fields...)
}
