package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/loopback"
	"github.com/ballastdb/ballast/internal/outbound"
)

// MaxConcurrency is the most requests that may be in flight to one endpoint.
const MaxConcurrency = 100

// maxAnswer is how much of an answer is read, in bytes.
const maxAnswer = 64 << 10

// Endpoint is a URL that gets signed requests.
type Endpoint struct {
	url     *url.URL
	secrets *Secrets
	http    *http.Client
	// authorization is the value of the header Authorization, or empty.
	authorization secretFile[string]
}

// NewEndpoint checks a URL. Plain HTTP is accepted only for loopback, unless allowHTTP is set. No
// error repeats the URL, because its path or query may be confidential.
func NewEndpoint(address string, secrets *Secrets, allowHTTP bool) (*Endpoint, error) {
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http":
		return nil, errors.New("expected a URL such as https://billing.example.com/ballast")
	case u.User != nil:
		return nil, errors.New("the URL has a user name or password: leave them out, and give --authorization-file if a gateway needs them")
	case u.Scheme == "http" && !allowHTTP && !loopback.Is(u.Hostname()):
		return nil, errors.New("plain HTTP can be read and changed in transit: use https, or add --allow-http if you trust the network")
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	outbound.Configure(transport)
	transport.MaxIdleConnsPerHost = MaxConcurrency
	noRedirects := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &Endpoint{url: u, secrets: secrets, http: &http.Client{Transport: transport, CheckRedirect: noRedirects}}, nil
}

// UseEnvironment takes the proxy and the trusted authorities from getenv. Call it before the first
// request.
func (e *Endpoint) UseEnvironment(getenv func(string) string) error {
	return outbound.UseEnvironment(e.http.Transport.(*http.Transport), getenv)
}

// AuthorizeWith adds the header Authorization to each request, with the value that the file has
// then. Call it before the first request.
func (e *Endpoint) AuthorizeWith(file string, logger hclog.Logger) error {
	return e.authorization.open(file, parseAuthorization, logger)
}

func parseAuthorization(text string) (string, error) {
	value := strings.TrimSpace(strings.TrimPrefix(text, "\ufeff"))
	hasName := strings.HasPrefix(strings.ToLower(value), "authorization:")
	if value == "" || hasName || strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r > '~' }) {
		return "", errors.New(`expected only the header's value, in one line of ASCII, such as "Bearer TOKEN"`)
	}
	return value, nil
}

// DialWith makes the endpoint connect through dial, and never through a proxy. Call it before the
// first request.
func (e *Endpoint) DialWith(dial func(ctx context.Context, network, address string) (net.Conn, error)) {
	e.http.Transport = &http.Transport{DialContext: dial, MaxIdleConnsPerHost: MaxConcurrency}
}

// Close closes the idle connections.
func (e *Endpoint) Close() { e.http.CloseIdleConnections() }

// answer is what an endpoint answered.
type answer struct {
	// status is the HTTP status, or 0 if there was no answer.
	status     int
	body       []byte
	retryAfter time.Duration
	// err says why there is no answer, or why its body is incomplete.
	err error
}

func (a *answer) accepted() bool { return a.status/100 == 2 }

// unavailable reports whether the answer says that the receiver takes no events at all.
func (a *answer) unavailable() bool {
	switch a.status {
	case http.StatusUnauthorized, http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return true
	}
	return a.broken() || a.status/100 == 3 || a.retryAfter > 0
}

// broken reports whether the receiver has crashed or hangs, which one event can cause too.
func (a *answer) broken() bool {
	return a.status == 0 || a.status == http.StatusBadGateway || a.status == http.StatusGatewayTimeout
}

// problem describes an answer that is not the expected one. It leaves out the body, which is not
// ours to log.
func (a *answer) problem() error {
	advice := ""
	switch {
	case a.status == 0:
		return fmt.Errorf("the receiver did not answer: %w", a.err)
	case a.status == http.StatusUnauthorized:
		advice = ": check that both sides have the same secret and the right time, and what a gateway needs in --authorization-file"
	case a.status/100 == 3:
		advice = ": redirects are not followed, so give the final URL"
	}
	return fmt.Errorf("the receiver answered %d %s%s", a.status, http.StatusText(a.status), advice)
}

// post sends one signed request to the URL, or to a path below it.
func (e *Endpoint) post(ctx context.Context, path, id string, body []byte) answer {
	target := e.url
	if path != "" {
		target = target.JoinPath(path)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String(), bytes.NewReader(body))
	if err != nil {
		return answer{err: withoutURL(err)}
	}
	timestamp := strconv.FormatInt(time.Now().Unix(), 10)
	request.Header = http.Header{
		"Content-Type": {"application/json"}, "User-Agent": {"Ballast"},
		"Webhook-Id": {id}, "Webhook-Timestamp": {timestamp}, "Webhook-Signature": {e.secrets.sign(id, timestamp, body)},
	}
	if value := e.authorization.current(); value != "" {
		request.Header.Set("Authorization", value)
	}
	response, err := e.http.Do(request)
	if err != nil {
		return answer{err: withoutURL(err)}
	}
	defer func() { _ = response.Body.Close() }() // it was only read
	a := answer{status: response.StatusCode, retryAfter: retryAfter(response.Header.Get("Retry-After"))}
	a.body, a.err = io.ReadAll(http.MaxBytesReader(nil, response.Body, maxAnswer))
	return a
}

func withoutURL(err error) error {
	if withURL, is := errors.AsType[*url.Error](err); is {
		return withURL.Err
	}
	return err
}

// retryAfter reads the header Retry-After, which has seconds or a date.
func retryAfter(header string) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(header); err == nil {
		return max(time.Until(at), 0)
	}
	return 0
}
