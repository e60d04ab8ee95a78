package main

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/grpctext"
)

// needsTLS reports whether a call without TLS reached a member that requires it: gRPC then misses
// the server's preface.
func needsTLS(err error) bool { return err != nil && strings.Contains(err.Error(), "server preface") }

// noSuchService explains a wrong port.
const noSuchService = "this is not a member's client address (or, to form a cluster, its operator address): it may be the address " +
	"for other members, or that of another program"

// inWords returns an error's text for people, without gRPC's own terms for connections and codes.
func inWords(err error) string {
	text := err.Error()
	var status *client.StatusError
	if errors.As(err, &status) {
		text = strings.ReplaceAll(text, status.Error(), statusInWords(status))
	}
	if errors.Is(err, context.DeadlineExceeded) {
		text = strings.ReplaceAll(text, context.DeadlineExceeded.Error(), "no answer in time")
	}
	return text
}

// statusInWords returns what a member answered, or what prevented the call. It omits the code's
// name if the message is clear enough.
func statusInWords(status *client.StatusError) string {
	text := grpctext.Plain(status.Message)
	switch {
	case status.Code == codes.Unimplemented && strings.Contains(text, "unknown service"):
		text = noSuchService
	case status.Code == codes.DeadlineExceeded:
		text = strings.ReplaceAll(text, context.DeadlineExceeded.Error(), "no answer in time")
	case status.Code == codes.Internal || status.Code == codes.Unknown:
		text = "internal error: " + text
	case text == "":
		text = status.Code.String()
	}
	switch status.Code {
	case codes.InvalidArgument, codes.NotFound, codes.AlreadyExists:
		// Any member would say the same.
		return text
	}
	if status.Endpoint == "" {
		return text
	}
	if misled := grpctext.Misled(status.Endpoint, text); misled != "" {
		text += ". " + misled
	}
	return status.Endpoint + ": " + text
}

// wordedError replaces the text of an error with one for people.
type wordedError struct {
	text string
	err  error
}

func (e wordedError) Error() string { return e.text }

func (e wordedError) Unwrap() error { return e.err }
