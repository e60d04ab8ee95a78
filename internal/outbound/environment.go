package outbound

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"

	"golang.org/x/net/http/httpproxy"
)

// The standard library reads the variables for proxies and trusted authorities once for the whole
// process. The functions here take them from getenv, so that each worker of a process has its own.

// Proxy returns the proxy for each request, as HTTPS_PROXY, HTTP_PROXY and NO_PROXY choose it.
func Proxy(getenv func(string) string) func(*http.Request) (*url.URL, error) {
	either := func(upper, lower string) string {
		if own := getenv(lower); own != os.Getenv(lower) && getenv(upper) == os.Getenv(upper) {
			return own // the process's variable must not hide the worker's other spelling
		}
		return cmp.Or(getenv(upper), getenv(lower))
	}
	config := httpproxy.Config{
		HTTPProxy: either("HTTP_PROXY", "http_proxy"), HTTPSProxy: either("HTTPS_PROXY", "https_proxy"), NoProxy: either("NO_PROXY", "no_proxy"),
	}
	choose := config.ProxyFunc()
	return func(r *http.Request) (*url.URL, error) { return choose(r.URL) }
}

// Roots returns the authorities that SSL_CERT_FILE and SSL_CERT_DIR name, or nil if they are the
// process's own. As in crypto/x509, only both variables together replace the machine's authorities.
func Roots(getenv func(string) string) (*x509.CertPool, error) {
	file, folders := getenv("SSL_CERT_FILE"), getenv("SSL_CERT_DIR")
	if file == os.Getenv("SSL_CERT_FILE") && folders == os.Getenv("SSL_CERT_DIR") {
		return nil, nil
	}
	roots := x509.NewCertPool()
	if file == "" || folders == "" {
		machine, _ := x509.SystemCertPool() // a container may have none
		roots = cmp.Or(machine, roots)
	}
	if file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("SSL_CERT_FILE: %w", err)
		}
		if !roots.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("SSL_CERT_FILE: %s has no certificate in PEM", file)
		}
	}
	for _, folder := range filepath.SplitList(folders) {
		entries, err := os.ReadDir(folder)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("SSL_CERT_DIR: %w", err)
		}
		for _, entry := range entries {
			text, _ := os.ReadFile(filepath.Join(folder, entry.Name())) // the folder may have anything
			roots.AppendCertsFromPEM(text)
		}
	}
	return roots, nil
}

// UseEnvironment gives a transport the Proxy and the Roots of getenv.
func UseEnvironment(transport *http.Transport, getenv func(string) string) error {
	transport.Proxy = Proxy(getenv)
	roots, err := Roots(getenv)
	if roots != nil {
		transport.TLSClientConfig = cmp.Or(transport.TLSClientConfig, &tls.Config{MinVersion: tls.VersionTLS12})
		transport.TLSClientConfig.RootCAs = roots
	}
	return err
}
