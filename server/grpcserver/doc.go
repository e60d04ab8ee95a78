// Package grpcserver has what the gRPC servers for clients and for operators share: limits,
// keepalive, the health service, the answers of a member that is still starting, and passing calls
// on to the leader.
//
// A panic in a handler fails only its call: see package panics.
package grpcserver
