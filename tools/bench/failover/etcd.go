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

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// etcd is three members of etcd with its defaults. Writes go only to the two healthy ones, so its
// figures include no time for a client to leave the sick one.
type etcd struct {
	program string
	client  http.Client
}

func (e *etcd) admit(ctx context.Context, t *driver.Turn) (int, *probe, error) {
	e.client = http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: maxUnderWay}}
	base, err := childproc.FreePorts(6)
	if err != nil {
		return 0, nil, err
	}
	url := func(i int) string { return fmt.Sprintf("http://127.0.0.1:%d", base+i) }
	var members []*childproc.Process
	t.Cleanup(func() error {
		for _, m := range members {
			m.Kill()
			<-m.Exited()
		}
		e.client.CloseIdleConnections()
		return nil
	})
	for i, name := range []string{"a", "b", "c"} {
		member, err := childproc.Start(childproc.Spec{
			Path: e.program, Env: append(os.Environ(), childproc.Share(3)...), LogFile: filepath.Join(t.Dir, name+".log"),
			Args: []string{
				"--name", name, "--data-dir", filepath.Join(t.Dir, name), "--listen-client-urls", url(i), "--advertise-client-urls", url(i),
				"--listen-peer-urls", url(3 + i), "--initial-advertise-peer-urls", url(3 + i),
				"--initial-cluster", fmt.Sprintf("a=%s,b=%s,c=%s", url(3), url(4), url(5)),
			},
		})
		if err != nil {
			return 0, nil, err
		}
		members = append(members, member)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	leader := -1
	err = testcluster.Until(ctx, "etcd has a leader", func(ctx context.Context) error {
		for i := range members {
			status, err := e.call(ctx, url(i)+"/v3/maintenance/status", "{}")
			if err != nil {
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
	if err != nil {
		return 0, nil, err
	}
	writes := startWrites(ctx, t, func(ctx context.Context, i int) error {
		_, err := e.call(ctx, url((leader+1+i%2)%3)+"/v3/kv/put", `{"key":"YQ==","value":"MQ=="}`)
		return err
	})
	return members[leader].PID(), writes, nil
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
