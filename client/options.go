package client

import (
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/ballastdb/ballast/client/internal/logging"
)

// Defaults and bounds of a Client.
const (
	// DefaultTimeout bounds a call whose context has no deadline.
	DefaultTimeout = 5 * time.Second
	// DefaultHoldTimeout is how long a hold lasts unless its terms say otherwise.
	DefaultHoldTimeout = 15 * time.Minute
	// maxEndpoints is how many endpoints New accepts.
	maxEndpoints = 64
)

// Option configures a Client.
type Option func(*config)

type config struct {
	timeout     time.Duration
	logger      hclog.Logger
	hook        Hook
	charges     chargeConfig
	dialOptions []grpc.DialOption
	// credentials were given after credentialsAt of the dialOptions. The last ones count.
	credentials   credentials.TransportCredentials
	credentialsAt int
	caller        credentials.PerRPCCredentials // sent with each call, or nil
	now           func() time.Time
	// withoutFallbacks: the client runs no scout.
	withoutFallbacks bool
	// err is the first error of an option.
	err error
}

// WithTimeout bounds calls whose context has no deadline. Default: DefaultTimeout.
func WithTimeout(d time.Duration) Option { return func(c *config) { c.timeout = d } }

// WithSlog sets the client's logger. Default: slog.Default. The client logs warnings and errors
// about holds and charges that it handles in the background, and all else at debug level.
func WithSlog(l *slog.Logger) Option { return WithLogger(logging.To(l)) }

// WithLogger is WithSlog for go-hclog.
func WithLogger(l hclog.Logger) Option { return func(c *config) { c.logger = l } }

// WithTransportCredentials secures the connections. By default they are not secured, which members
// accept on loopback only.
func WithTransportCredentials(creds credentials.TransportCredentials) Option {
	return func(c *config) {
		c.credentials = creds
		c.credentialsAt = len(c.dialOptions)
	}
}

// WithDialOptions adds gRPC dial options. Behind a proxy, a grpc.WithContextDialer can translate
// the addresses of leader hints.
func WithDialOptions(options ...grpc.DialOption) Option {
	return func(c *config) { c.dialOptions = append(c.dialOptions, options...) }
}

// WithoutFallbacks keeps the client from learning the cluster's other members, and from turning to
// them while none of its endpoints answers. It still follows a member's hint to the leader.
// Give such a client all members' addresses: it takes its cluster for gone if none of those answers
// and most of them belong to another cluster.
func WithoutFallbacks() Option { return func(c *config) { c.withoutFallbacks = true } }

// WithClock replaces the clock for new ids. Default: time.Now. Deadlines do not use it.
func WithClock(now func() time.Time) Option { return func(c *config) { c.now = now } }

func newConfig(options []Option) (*config, error) {
	c := &config{timeout: DefaultTimeout, now: time.Now}
	c.charges = chargeConfig{dir: os.Getenv("BALLAST_CHARGES_DIR"), maxPending: DefaultMaxPending}
	for _, option := range options {
		option(c)
	}
	if c.err != nil {
		return nil, c.err
	}
	if c.credentials == nil {
		c.credentials = insecure.NewCredentials()
	}
	if c.logger == nil {
		c.logger = logging.To(nil)
	}
	if c.timeout <= 0 {
		return nil, fmt.Errorf("%w: timeout %v, expected more than 0", ErrInvalid, c.timeout)
	}
	if err := c.charges.check(); err != nil {
		return nil, err
	}
	return c, nil
}

// checkEndpoints requires 1 to 64 addresses of the form host:port and removes duplicates.
func checkEndpoints(endpoints []string) ([]string, error) {
	var distinct []string
	for endpoint := range strings.SplitSeq(strings.Join(endpoints, ","), ",") {
		endpoint = strings.TrimSpace(endpoint)
		if endpoint == "" || slices.Contains(distinct, endpoint) {
			continue
		}
		host, port, err := net.SplitHostPort(endpoint)
		if err != nil || host == "" || port == "" {
			return nil, fmt.Errorf("%w: endpoint %q, expected host:port", ErrInvalid, endpoint)
		}
		distinct = append(distinct, endpoint)
	}
	if len(distinct) == 0 || len(distinct) > maxEndpoints {
		return nil, fmt.Errorf("%w: %d endpoints, expected 1 to %d", ErrInvalid, len(distinct), maxEndpoints)
	}
	return distinct, nil
}
