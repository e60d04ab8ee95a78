package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/ballastdb/ballast/internal/outbound"
	"github.com/ballastdb/ballast/internal/wait"
)

const (
	// s3IdleTimeout is how long a request may make no progress.
	s3IdleTimeout = 20 * time.Second
	// slowestRate is the lowest rate, in bytes per second, at which a transfer counts as progress.
	slowestRate = 128 << 10
	// downloadStep is how many bytes of a download are timed together.
	downloadStep = 1 << 20
	// s3AnswerTimeout limits the wait for an answer once an upload has been sent, however large.
	s3AnswerTimeout = 45 * time.Second
	// s3Tries is how often the library sends a request that fails in a way that may pass.
	s3Tries = 4
	// conflictPause is the pause before a write is sent again that met another one of its name.
	conflictPause = 100 * time.Millisecond
)

// s3 keeps objects in a bucket.
type s3 struct {
	client         minio.Core
	bucket, prefix string
	idleTimeout    time.Duration
	// unconditional is set once the store has said that it does not implement conditional writes.
	unconditional atomic.Bool
	// versioned is set once the store has given an object a version.
	versioned atomic.Bool
}

// openS3 opens BUCKET/PREFIX. The source of the keys and the region are always explicit, so that
// the library asks neither a metadata service nor the store for them by itself.
func openS3(location string, lookupEnv func(string) (string, bool)) (Store, error) {
	env := func(name string) string {
		value, _ := lookupEnv(name)
		return strings.TrimSpace(value)
	}
	keysFrom := staticCredentials
	if rest, asked := strings.CutSuffix(location, roleSuffix); asked {
		location = rest
		keysFrom = roleCredentials
	}
	bucket, prefix, _ := strings.Cut(location, "/")
	if err := s3utils.CheckValidBucketName(bucket); err != nil {
		return nil, fmt.Errorf("expected s3://BUCKET/PREFIX (access keys belong in environment variables): %w", err)
	}
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		prefix += "/"
	}
	keys, err := keysFrom(env)
	if err != nil {
		return nil, err
	}
	region := cmp.Or(env("AWS_REGION"), env("AWS_DEFAULT_REGION"))
	endpoint, err := s3Endpoint(cmp.Or(env("AWS_ENDPOINT_URL_S3"), env("AWS_ENDPOINT_URL")), region)
	if err != nil {
		return nil, err
	}
	secure := endpoint.Scheme == "https"
	transport, err := s3Transport(secure, env)
	if err != nil {
		return nil, err
	}
	client, err := minio.NewCore(endpoint.Host, &minio.Options{
		Creds: keys, Region: cmp.Or(region, s3utils.GetRegionFromURL(*endpoint), "us-east-1"),
		Secure: secure, Transport: transport, MaxRetries: s3Tries,
	})
	if err != nil {
		return nil, fmt.Errorf("AWS_ENDPOINT_URL: %w", err)
	}
	return &s3{client: *client, bucket: bucket, prefix: prefix, idleTimeout: s3IdleTimeout}, nil
}

func s3Endpoint(given, region string) (*url.URL, error) {
	if given == "" && region == "" {
		return nil, errors.New("S3 needs a region or an endpoint: set AWS_REGION for AWS, or AWS_ENDPOINT_URL for another store")
	}
	u, err := url.Parse(cmp.Or(given, "https://s3."+region+".amazonaws.com"))
	if err != nil || !isBareHTTPHost(u) {
		return nil, errors.New("AWS_ENDPOINT_URL: expected https://HOST or http://HOST, with a port if needed, and nothing else")
	}
	return u, nil
}

// isBareHTTPHost reports whether u is an HTTP or HTTPS address without a user or a path.
func isBareHTTPHost(u *url.URL) bool {
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	return isHTTP && u.Host != "" && u.User == nil && strings.Trim(u.Path, "/") == ""
}

func s3Transport(secure bool, env func(string) string) (*http.Transport, error) {
	transport, err := minio.DefaultTransport(secure)
	if err != nil {
		return nil, err
	}
	outbound.Configure(transport)
	transport.ResponseHeaderTimeout = s3AnswerTimeout
	if err := outbound.UseEnvironment(transport, env); err != nil {
		return nil, err
	}
	authorities := env("AWS_CA_BUNDLE")
	if !secure || authorities == "" {
		return transport, nil
	}
	pem, err := os.ReadFile(authorities)
	if err != nil {
		return nil, fmt.Errorf("AWS_CA_BUNDLE: %w", err)
	}
	transport.TLSClientConfig.RootCAs = x509.NewCertPool()
	if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("AWS_CA_BUNDLE: %s has no PEM certificate", authorities)
	}
	return transport, nil
}

var errSilent = errors.New("the store did not answer in time")

// request runs do, and cancels it if it takes too long. With allow, do starts the time anew, and
// says how many bytes it is about to transfer.
func (s *s3) request(ctx context.Context, verb, name string, do func(ctx context.Context, allow func(bytes int64)) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(s.idleTimeout, func() { cancel(errSilent) })
	defer timer.Stop()
	err := do(ctx, func(bytes int64) { timer.Reset(s.idleTimeout + time.Duration(bytes/slowestRate)*time.Second) })
	switch {
	case ctx.Err() != nil: // the library ends a listing without an error then
		err = context.Cause(ctx)
	case err == nil:
		return nil
	}
	switch answer := minio.ToErrorResponse(err); {
	case answer.Code == minio.NoSuchKey:
		return ErrNotFound
	case answer.StatusCode == http.StatusPreconditionFailed:
		return ErrExists
	case answer.Code == "InvalidObjectState":
		return ErrCold
	}
	return fmt.Errorf("%s s3://%s/%s%s: %w", verb, s.bucket, s.prefix, name, err)
}

// Create implements Store.
func (s *s3) Create(ctx context.Context, name string, data []byte) error {
	for try := 1; ; try++ {
		onlyNew := !s.unconditional.Load()
		err := s.put(ctx, name, data, onlyNew)
		switch answer, _ := errors.AsType[minio.ErrorResponse](err); {
		case answer.StatusCode == http.StatusNotImplemented && onlyNew:
			s.unconditional.Store(true)
		case answer.StatusCode == http.StatusConflict && try < s3Tries:
			if err := wait.For(ctx, time.Duration(try)*conflictPause); err != nil {
				return err
			}
		case answer.StatusCode == http.StatusForbidden && s.exists(ctx, name): // a write-once bucket says it this way
			return ErrExists
		default:
			return err
		}
	}
}

func (s *s3) exists(ctx context.Context, name string) bool {
	_, err := s.Get(ctx, name)
	return err == nil || errors.Is(err, ErrCold)
}

// Versioned reports whether a write has shown that the bucket keeps versions. Deleting an object
// then frees no space.
func (s *s3) Versioned() bool { return s.versioned.Load() }

// Replace implements Store.
func (s *s3) Replace(ctx context.Context, name string, data []byte) error {
	return s.put(ctx, name, data, false)
}

func (s *s3) put(ctx context.Context, name string, data []byte, onlyNew bool) error {
	// With the MD5, the store refuses an object that was damaged on the way.
	options := minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true, DisableContentSha256: true}
	if onlyNew {
		options.SetMatchETagExcept("*")
	}
	return s.request(ctx, "write", name, func(ctx context.Context, allow func(int64)) error {
		allow(int64(len(data)))
		written, err := s.client.Client.PutObject(ctx, s.bucket, s.prefix+name, bytes.NewReader(data), int64(len(data)), options)
		if written.VersionID != "" && written.VersionID != "null" {
			s.versioned.Store(true)
		}
		return err
	})
}

// Get implements Store.
func (s *s3) Get(ctx context.Context, name string) (data []byte, err error) {
	err = s.request(ctx, "read", name, func(ctx context.Context, allow func(int64)) error {
		body, info, _, err := s.client.GetObject(ctx, s.bucket, s.prefix+name, minio.GetObjectOptions{})
		if err != nil {
			return err
		}
		defer body.Close()
		if info.Size < 0 || info.Size > MaxObject {
			return fmt.Errorf("the object has %d bytes, expected at most %d", info.Size, MaxObject)
		}
		data = make([]byte, info.Size)
		for part := range slices.Chunk(data, downloadStep) {
			allow(int64(len(part)))
			if _, err := io.ReadFull(body, part); err != nil {
				return err
			}
		}
		return nil
	})
	return data, err
}

// List implements Store.
func (s *s3) List(ctx context.Context, folder, after string) ([]Object, error) {
	return s.list(ctx, folder+"/", after, true)
}

// Folders implements Store.
func (s *s3) Folders(ctx context.Context) (names []string, err error) {
	objects, err := s.list(ctx, "", "", false)
	for _, o := range objects {
		if name, isFolder := strings.CutSuffix(o.Name, "/"); isFolder {
			names = append(names, name)
		}
	}
	return names, err
}

func (s *s3) list(ctx context.Context, prefix, after string, recursive bool) (list []Object, err error) {
	err = s.request(ctx, "list", prefix, func(ctx context.Context, allow func(int64)) error {
		options := minio.ListObjectsOptions{Prefix: s.prefix + prefix, Recursive: recursive}
		if after != "" {
			options.StartAfter = s.prefix + after
		}
		// Every page is progress. In a bucket with versions, many in a row may be empty.
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotFirstResponseByte: func() { allow(0) }})
		for o := range s.client.ListObjectsIter(ctx, s.bucket, options) {
			if o.Err != nil {
				return o.Err
			}
			cold := o.StorageClass == "GLACIER" || o.StorageClass == "DEEP_ARCHIVE"
			list = append(list, Object{Name: strings.TrimPrefix(o.Key, s.prefix), Size: o.Size, Written: o.LastModified, Cold: cold})
		}
		return nil
	})
	return list, err
}

// Delete implements Store.
func (s *s3) Delete(ctx context.Context, name string) error {
	err := s.request(ctx, "delete", name, func(ctx context.Context, _ func(int64)) error {
		return s.client.RemoveObject(ctx, s.bucket, s.prefix+name, minio.RemoveObjectOptions{})
	})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}
