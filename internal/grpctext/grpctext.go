// Package grpctext turns gRPC's connection errors and codes into plain language.
package grpctext

import (
	"regexp"
	"strings"

	"google.golang.org/grpc/status"
)

var (
	// dialing matches the text that gRPC puts before the reason of a failed connection.
	dialing = regexp.MustCompile(`(?:last )?connection error: desc = "(?:transport: )?(?:Error while dialing: |error while dialing: ` +
		`)?((?:[^"\\]|\\.)*)"`)
	// awaited matches gRPC's text for a connection that was not ready in time.
	awaited = regexp.MustCompile(`(?:received context error )?while waiting for (?:new LB policy update|connections to become ready)`)
	// silent matches gRPC's text for a server that accepted the connection, but sent nothing in
	// time. gRPC then closes the connection itself.
	silent = regexp.MustCompile(`error reading server preface: [\w-]+ tcp \S+ (?:use of closed network connection|i/o timeout)`)
	// nested matches a status inside the text of another one.
	nested = regexp.MustCompile(`rpc error: code = \w+ desc = `)
)

// Plain returns a status message without gRPC's own terms.
func Plain(message string) string {
	text := dialing.ReplaceAllStringFunc(message, func(quoted string) string {
		return strings.ReplaceAll(dialing.ReplaceAllString(quoted, "cannot connect: $1"), `\"`, `"`)
	})
	text = silent.ReplaceAllString(text, "timed out")
	return awaited.ReplaceAllString(nested.ReplaceAllString(text, ""), "no connection")
}

// Of does the same for an error, whatever it wraps.
func Of(err error) string { return Plain(status.Convert(err).Message()) }
