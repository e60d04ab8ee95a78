package redisbook

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Server is a running Redis.
type Server struct {
	// OneNode reads only this server, even if it is a node of a Redis Cluster.
	OneNode bool

	scheme, address string
	database        int
	user, password  string
	clientName      string
	skipVerify      bool
	certificateName string // empty: the host of the address
	retries         int    // of a round trip whose connection failed
	timeout         time.Duration
}

// ErrURL means that a text is not the address of a Redis. The error never contains the text, which
// may have a password.
var ErrURL = errors.New("expected a URL such as redis://user:password@host:6379/0 (use rediss:// for TLS, or unix:// for a Unix socket). " +
	"Write special characters of a password as %2F, or give the password separately")

// defaultRetries applies if the URL has no max_retries, or 0.
const defaultRetries = 3

// ignoredParameters tune a pool of go-redis. They are accepted, so that an application's URL works
// as it is.
var ignoredParameters = strings.Fields(`protocol min_retry_backoff max_retry_backoff dial_timeout read_timeout write_timeout
	pool_fifo pool_size pool_timeout min_idle_conns max_idle_conns max_active_conns max_concurrent_dials
	pipeline_pool_size pipeline_read_buffer_size pipeline_write_buffer_size
	conn_max_idle_time idle_timeout conn_max_lifetime max_conn_age conn_max_lifetime_jitter`)

// ParseServer parses the URL of a server. A non-empty password overrides the URL's. fallback is
// used if there is neither. timeout applies to each call.
func ParseServer(text, password, fallback string, timeout time.Duration) (*Server, error) {
	u, err := url.Parse(text)
	if err != nil {
		return nil, ErrURL
	}
	inURL, _ := u.User.Password()
	s := &Server{scheme: u.Scheme, user: u.User.Username(), password: cmp.Or(password, inURL, fallback), timeout: timeout}
	s.scheme = strings.Replace(s.scheme, "valkey", "redis", 1)
	switch {
	case strings.Contains(s.scheme, "sentinel"):
		return nil, errors.New("a Sentinel has no balances. Give the primary's address, such as redis://host:6379")
	case s.scheme == "redis", s.scheme == "rediss":
		s.address = net.JoinHostPort(cmp.Or(u.Hostname(), "localhost"), cmp.Or(u.Port(), "6379"))
		s.database, err = strconv.Atoi(cmp.Or(strings.Trim(u.Path, "/"), "0"))
	case u.Scheme == "unix" && strings.TrimSpace(u.Path) != "":
		s.address = u.Path
	default:
		return nil, ErrURL
	}
	if err != nil || s.setParameters(u.Query()) != nil {
		return nil, ErrURL
	}
	s.retries = cmp.Or(s.retries, defaultRetries)
	return s, nil
}

// setParameters takes the last value of each parameter of a URL.
func (s *Server) setParameters(parameters url.Values) (err error) {
	for name, values := range parameters {
		switch value := values[len(values)-1]; name {
		case "db":
			s.database, err = strconv.Atoi(cmp.Or(value, strconv.Itoa(s.database)))
		case "max_retries":
			s.retries, err = strconv.Atoi(cmp.Or(value, "0"))
		case "skip_verify":
			s.skipVerify, err = strconv.ParseBool(cmp.Or(value, "false"))
		case "client_name":
			s.clientName = value
		default:
			if !slices.Contains(ignoredParameters, name) {
				err = ErrURL
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// String returns the address without its secrets.
func (s *Server) String() string {
	if s.scheme == "unix" {
		return "unix://" + s.address
	}
	return fmt.Sprintf("%s://%s/%d", s.scheme, s.address, s.database)
}

// Address returns the host and port, or the path of a socket.
func (s *Server) Address() string { return s.address }

// Database returns the number of the database.
func (s *Server) Database() int { return s.database }

// At returns the server at an address, with the same login and database.
func (s *Server) At(address string) *Server {
	other := *s
	other.address = address
	if s.scheme == "unix" && address != s.address {
		other.scheme = "redis"
	}
	return &other
}
