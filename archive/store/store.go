// Package store keeps named objects in a folder or in an S3-compatible bucket. It knows nothing of
// what is in them.
package store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// MaxObject is the largest object in bytes.
const MaxObject = 1 << 30

// Errors.
var (
	// ErrNotFound: no object has this name.
	ErrNotFound = errors.New("it is missing")
	// ErrExists: Create found an object with this name.
	ErrExists = errors.New("it exists already")
	// ErrCold: the object must be brought back from a cold storage class before it can be read.
	ErrCold = errors.New("the object is in a cold storage class: restore it from cold storage first (aws s3api restore-object)")
)

// Object is an entry of a listing.
type Object struct {
	// Name has parts separated by slashes.
	Name string
	// Size is in bytes. Written is by the store's clock.
	Size    int64
	Written time.Time
	// Cold means that it is in a storage class from which Get fails, unless it was brought back.
	Cold bool
}

// Store keeps objects. An object is complete or absent, and durable once its write has returned.
// Several goroutines may use a Store.
type Store interface {
	// Create writes a new object, or returns ErrExists. Some stores replace the old one instead:
	// see Conditional.
	Create(ctx context.Context, name string, data []byte) error
	// Replace writes an object whether it exists or not.
	Replace(ctx context.Context, name string, data []byte) error
	// Get reads an object, or returns ErrNotFound or ErrCold.
	Get(ctx context.Context, name string) ([]byte, error)
	// List returns the objects below a folder whose names sort after a text, in any order.
	List(ctx context.Context, folder, after string) ([]Object, error)
	// Folders returns the names of the folders at the top.
	Folders(ctx context.Context) ([]string, error)
	// Delete removes an object, if it exists.
	Delete(ctx context.Context, name string) error
}

// Open returns the store at a target: s3://BUCKET/PREFIX, or the path of a folder that exists.
// lookupEnv supplies the settings for S3.
func Open(target string, lookupEnv func(string) (string, bool)) (Store, error) {
	scheme, rest, isURL := strings.Cut(target, "://")
	switch {
	case !isURL:
		return openFolder(target)
	case scheme == "s3":
		return openS3(rest, lookupEnv)
	}
	return nil, fmt.Errorf("expected a folder or s3://BUCKET/PREFIX, found %.20s://: for a store other than AWS, set AWS_ENDPOINT_URL", scheme)
}

// Conditional reports whether the store refuses to create an object that exists. It leaves a small
// object with this name behind.
func Conditional(ctx context.Context, s Store, name string) (bool, error) {
	for range 2 {
		err := s.Create(ctx, name, []byte("Ballast writes this object to test conditional writes.\n"))
		if errors.Is(err, ErrExists) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
	}
	return false, nil
}
