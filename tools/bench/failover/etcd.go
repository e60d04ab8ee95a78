package failover

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// etcd is three members of etcd with its defaults. Writes go only to the two healthy ones, so its
// figures include no time for a client to leave the sick one.
type etcd struct {
	members []*etcdMember
	client  http.Client
}

type etcdMember struct {
	*childproc.Process
	spec childproc.Spec
	url  string
}

func (m *etcdMember) Start() (err error) {
	m.Process, err = childproc.Start(m.spec)
	return err
}

func (m *etcdMember) Kill() error {
	if m.Process != nil {
		m.Process.Kill()
		<-m.Exited()
	}
	return nil
}

func etcdFlag(cmd *cobra.Command) *string {
	return cmd.Flags().String("etcd", "", "the `path` of etcd, to measure it too")
}

// startEtcd starts members that end with the run or turn.
func startEtcd(r *driver.Run, program string, certificate driver.Certificate) (*etcd, error) {
	transport := &http.Transport{MaxIdleConnsPerHost: maxUnderWay, TLSClientConfig: certificate.TLS, ForceAttemptHTTP2: true}
	e := &etcd{client: http.Client{Timeout: 5 * time.Second, Transport: transport}}
	r.Cleanup(func() error {
		e.client.CloseIdleConnections()
		return nil
	})
	base, err := childproc.FreePorts(6)
	if err != nil {
		return nil, err
	}
	url := func(i int) string { return certificate.URL(fmt.Sprintf("127.0.0.1:%d", base+i)) }
	for i, name := range []string{"a", "b", "c"} {
		m := &etcdMember{url: url(i), spec: childproc.Spec{
			Path: program, Env: append(os.Environ(), childproc.Share(3)...), LogFile: filepath.Join(r.Dir, name+".log"),
			Args: []string{
				"--name", name, "--data-dir", filepath.Join(r.Dir, name), "--listen-client-urls", url(i), "--advertise-client-urls", url(i),
				"--listen-peer-urls", url(3 + i), "--initial-advertise-peer-urls", url(3 + i),
				"--initial-cluster", fmt.Sprintf("a=%s,b=%s,c=%s", url(3), url(4), url(5)),
			},
		}}
		if c := certificate; c.TLS != nil {
			m.spec.Args = append(m.spec.Args, "--cert-file", c.Cert, "--key-file", c.Key,
				"--peer-cert-file", c.Cert, "--peer-key-file", c.Key, "--peer-trusted-ca-file", c.CA, "--peer-client-cert-auth")
		}
		if err := m.Start(); err != nil {
			return nil, err
		}
		r.Cleanup(m.Kill)
		e.members = append(e.members, m)
	}
	return e, nil
}

// leader waits until every member can write, and returns the index of the one that leads.
func (e *etcd) leader(ctx context.Context) (leader int, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	err = testcluster.Until(ctx, "etcd has a leader", func(ctx context.Context) error {
		leader = -1
		for i, m := range e.members {
			status, err := e.call(ctx, m.url+"/v3/maintenance/status", "{}")
			if err := errors.Join(err, e.put(ctx, i)); err != nil {
				return err
			}
			if status.Leader == status.Header.Member {
				leader = i
			}
		}
		if leader < 0 {
			return errors.New("no member leads")
		}
		return nil
	})
	return leader, err
}

// putBeside sends write number i to one of the members other than the sick one.
func (e *etcd) putBeside(ctx context.Context, sick, i int) error { return e.put(ctx, (sick+1+i%2)%3) }

func (e *etcd) put(ctx context.Context, member int) error {
	_, err := e.call(ctx, e.members[member].url+"/v3/kv/put", `{"key":"YQ==","value":"MQ=="}`)
	return err
}

type etcdAnswer struct {
	Leader string
	Header struct {
		Member string `json:"member_id"`
	}
}

func (e *etcd) call(ctx context.Context, url, body string) (answer etcdAnswer, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return answer, err
	}
	response, err := e.client.Do(request)
	if err != nil {
		return answer, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return answer, fmt.Errorf("%s: %s", url, response.Status)
	}
	err = json.NewDecoder(response.Body).Decode(&answer)
	return answer, err
}
