package tlsauth_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

// issueWith makes the files of node-1's certificate for some hosts.
func (i *issuer) issueWith(hosts ...string) tlsauth.Files {
	i.t.Helper()
	request := i.request(tlsauth.Member, "node-1")
	request.Hosts, request.Life = hosts, 100*time.Hour
	return i.issueFor(request, time.Now())
}

func (i *issuer) replace(files tlsauth.Files, hosts ...string) {
	i.t.Helper()
	renewed := i.issueWith(hosts...)
	i.must(errors.Join(os.Rename(renewed.Certificate, files.Certificate), os.Rename(renewed.Key, files.Key)))
}

func TestARenewalMustKeepTheOwnHosts(t *testing.T) {
	i := newIssuer(t)
	files := i.issueWith("10.0.0.1", "a.example")
	s := i.open(files)
	s.RequireHosts([]string{"10.0.0.1", "a.example", "never.example"})
	first := s.Certificate()

	i.replace(files, "a.example")
	_, err := s.Reload()
	if !errors.Is(err, tlsauth.ErrMissingHost) || !strings.Contains(err.Error(), "with --host 10.0.0.1;") || !s.Certificate().Equal(first) {
		t.Fatalf("without its IP address: %v", err)
	}
	i.replace(files, "10.0.0.1", "A.example")
	if changed, err := s.Reload(); !changed || err != nil {
		t.Fatalf("with all hosts that it had: %v, %v", changed, err)
	}
	if got := s.MissingNames(); !slices.Equal(got, []string{"never.example"}) {
		t.Errorf("it lacks %q", got)
	}
}

func TestAnExpiredCertificateIsNotKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := newIssuer(t)
		files := i.issueWith("10.0.0.1", "a.example")
		s := i.open(files)
		s.RequireHosts([]string{"10.0.0.1", "a.example"})
		time.Sleep(time.Until(s.Certificate().NotAfter) + time.Second)
		i.replace(files, "10.0.0.1")
		if changed, err := s.Reload(); !changed || err != nil {
			t.Fatalf("got %v, %v", changed, err)
		}
		if got := s.MissingNames(); !slices.Equal(got, []string{"a.example"}) {
			t.Errorf("it lacks %q", got)
		}
	})
}

func TestALostNameIsReportedForADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := newIssuer(t)
		files := i.issueWith("10.0.0.1", "bank.example", "old.example")
		s := i.open(files)
		http, err := tlsauth.OpenHTTP(files.Certificate, files.Key)
		i.must(err)
		after := func(hosts []string, want ...string) {
			t.Helper()
			i.replace(files, hosts...)
			_, err := s.Reload()
			_, httpErr := http.Reload()
			i.must(errors.Join(err, httpErr))
			if !slices.Equal(s.MissingNames(), want) || !slices.Equal(http.MissingNames(s), want) {
				t.Errorf("with %q, it lacks %q and for HTTP %q, want %q", hosts, s.MissingNames(), http.MissingNames(s), want)
			}
		}
		after([]string{"10.0.0.1"}, "bank.example", "old.example")
		time.Sleep(23 * time.Hour)
		after([]string{"10.0.0.1", "bank.example"}, "old.example")
		time.Sleep(time.Hour)
		after([]string{"10.0.0.1", "bank.example"})
	})
}
