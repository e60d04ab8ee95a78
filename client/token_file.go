package client

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// WithTokenFile is WithToken for a secret in a file. The client reads the file every second, so the
// secret can be replaced while calls go on. While the file is missing or empty, the client keeps
// the last secret.
func WithTokenFile(ca, path string) Option {
	return func(c *config) {
		WithToken(ca, "")(c)
		file := &tokenFile{path: path}
		if err := file.read(); err != nil {
			c.err = fmt.Errorf("%w: %w", ErrInvalid, err)
		}
		c.caller = file
	}
}

// tokenFile is a token that may change.
type tokenFile struct {
	path string

	mu    sync.Mutex
	token Token
	// current ends when token is replaced.
	current context.Context
	replace context.CancelFunc
}

// GetRequestMetadata implements credentials.PerRPCCredentials.
func (f *tokenFile) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.token.GetRequestMetadata(ctx)
}

// RequireTransportSecurity implements credentials.PerRPCCredentials.
func (*tokenFile) RequireTransportSecurity() bool { return true }

func (f *tokenFile) read() error {
	text, err := os.ReadFile(f.path)
	if err != nil {
		return err
	}
	secret := strings.TrimSpace(string(text))
	if secret == "" || strings.ContainsFunc(secret, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return fmt.Errorf("%s must contain a token and nothing else", f.path)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if Token(secret) == f.token {
		return nil
	}
	if f.replace != nil {
		f.replace()
	}
	f.token = Token(secret)
	f.current, f.replace = context.WithCancel(context.Background())
	return nil
}

// follow reads the file until ctx ends.
func (f *tokenFile) follow(ctx context.Context, logger hclog.Logger) {
	failed := false
	for wait.For(ctx, time.Second) == nil {
		err := f.read()
		if err != nil && !failed {
			logger.Warn("the token's file cannot be used, so the last token stays in use", "error", err)
		}
		failed = err != nil
	}
}

// endWithToken makes a new token call end, if the method is an endless stream. Such a stream would
// otherwise fail when its token expires. The client resumes it as after a lost connection. The
// result replaces end.
func (f *tokenFile) endWithToken(method string, end func()) func() {
	if method != ballastv1.MoneyService_SubmitStream_FullMethodName && method != ballastv1.MoneyService_Watch_FullMethodName {
		return end
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	stop := context.AfterFunc(f.current, end)
	return func() {
		stop()
		end()
	}
}
