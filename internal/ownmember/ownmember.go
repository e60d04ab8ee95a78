// Package ownmember lets a door read from its own member, which takes no round trip between
// members.
package ownmember

import "context"

type key struct{}

// Only returns a context in which the Go client sends a stale read once, to its first endpoint.
func Only(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// IsOnly reports whether a context comes from Only.
func IsOnly(ctx context.Context) bool { return ctx.Value(key{}) != nil }
