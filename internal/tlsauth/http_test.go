package tlsauth_test

import (
	"crypto/tls"
	"net"
	"os"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/chaintest"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// consoleFiles makes a certificate for the host console.test.
func (i *issuer) consoleFiles() tlsauth.Files {
	request := i.request(tlsauth.Member, "console")
	request.Hosts = []string{"console.test"}
	return i.issueFor(request, time.Now())
}

// shownFor returns the first host name in the certificate that a listener shows for a name.
func (i *issuer) shownFor(on net.Listener, name string) string {
	i.t.Helper()
	served := make(chan struct{})
	go func() {
		defer close(served)
		if conn, err := on.Accept(); err == nil {
			_ = conn.(*tls.Conn).HandshakeContext(i.t.Context()) // the caller reports a failure
			_ = conn.Close()
		}
	}()
	dialer := tls.Dialer{Config: &tls.Config{ServerName: name, InsecureSkipVerify: true}}
	conn, err := dialer.DialContext(i.t.Context(), "tcp", on.Addr().String())
	i.must(err)
	defer conn.Close()
	<-served
	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0].DNSNames[0]
}

func TestTheHTTPPortShowsTheCertificateWithTheDialledName(t *testing.T) {
	i := newIssuer(t)
	files := i.consoleFiles()
	own, err := tlsauth.OpenHTTP(files.Certificate, files.Key)
	i.must(err)
	plain, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	i.must(err)
	on := i.store(tlsauth.Member, "n1").ListenHTTP(plain, own, func(net.Conn, error) {})
	defer on.Close()

	i.must(os.WriteFile(files.Certificate, []byte("half written"), 0o600))
	if changed, err := own.Reload(); changed || err == nil {
		t.Errorf("a damaged file was loaded: %v, %v", changed, err)
	}
	for name, want := range map[string]string{
		"console.test": "console.test", "other.test": "console.test", "localhost": "localhost", "127.0.0.1": "localhost",
	} {
		if got := i.shownFor(on, name); got != want {
			t.Errorf("a caller of %s gets the certificate of %s, want %s", name, got, want)
		}
	}
}

func TestTheHTTPCertificateExpiresWithItsChain(t *testing.T) {
	for days, middle := range map[int][]time.Time{1: {inDays(1)}, 335: {inDays(1), inDays(800)}} {
		i := newIssuer(t)
		files := i.consoleFiles()
		chaintest.Reissue(t, files, middle...)
		own, err := tlsauth.OpenHTTP(files.Certificate, files.Key)
		i.must(err)
		if got := own.FirstToEnd().NotAfter; got.Sub(inDays(days)).Abs() > time.Hour {
			t.Errorf("the certificate expires on %s, want in %d days", got, days)
		}
	}
}
