// Package s3test runs SeaweedFS, a real S3-compatible store, on loopback for tests.
package s3test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

const (
	// Bucket exists in every Server.
	Bucket      = "ballast"
	key, secret = "test-key", "test-secret"
	region      = "us-east-1"
)

// Server is a running store.
type Server struct {
	// Env has the settings with which it is reached, as NAME=value.
	Env []string

	// shell has the arguments of weed with which the store is configured.
	shell []string
}

// LookupEnv looks a setting up in Env.
func (s *Server) LookupEnv(name string) (string, bool) {
	for _, setting := range s.Env {
		if value, ok := strings.CutPrefix(setting, name+"="); ok {
			return value, true
		}
	}
	return "", false
}

// Start starts a store that ends with the test. It skips the test if weed is not on PATH.
func Start(t *testing.T) *Server {
	t.Helper()
	long.Test(t)
	weed, err := exec.LookPath("weed")
	if err != nil {
		t.Skip("weed is not on PATH: install SeaweedFS (micromamba create -p DIR -c conda-forge seaweedfs)")
	}
	dir := t.TempDir()
	identities := fmt.Sprintf(`{"identities": [{"name": "test", "credentials": [{"accessKey": %q, "secretKey": %q}],
		"actions": ["Admin", "Read", "List", "Write"]}]}`, key, secret)
	if err := os.WriteFile(filepath.Join(dir, "keys.json"), []byte(identities), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{
		"server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=1024",
		"-volume.max=32", "-volume.minFreeSpace=0", "-s3", "-s3.port.iceberg=0", "-s3.config=keys.json",
	}
	ports := freePorts(t, 8)
	for i, service := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, fmt.Sprintf("-%s.port=%d", service, ports[2*i]), fmt.Sprintf("-%s.port.grpc=%d", service, ports[2*i+1]))
	}
	log := filepath.Join(dir, "log")
	store, err := childproc.Start(childproc.Spec{
		Path: weed, Args: args, Dir: dir, LogFile: log, Env: []string{"HOME=" + dir, "TMPDIR=" + dir, "AWS_EC2_METADATA_DISABLED=true"},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		store.Kill() // its data is thrown away
		<-store.Exited()
		for _, port := range ports {
			sockets, _ := filepath.Glob(fmt.Sprintf("/tmp/seaweedfs-*-%d.sock", port)) // it ignores TMPDIR
			for _, socket := range sockets {
				_ = os.Remove(socket)
			}
		}
	})
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	if err := awaitWritable(t.Context(), address); err != nil {
		said, _ := os.ReadFile(log)
		t.Fatalf("%v\n%s", err, said)
	}
	return &Server{Env: []string{
		"AWS_ACCESS_KEY_ID=" + key, "AWS_SECRET_ACCESS_KEY=" + secret, "AWS_REGION=" + region, "AWS_ENDPOINT_URL=http://" + address,
	}, shell: []string{
		"shell", fmt.Sprintf("-master=127.0.0.1:%d.%d", ports[2], ports[3]), fmt.Sprintf("-filer=127.0.0.1:%d.%d", ports[6], ports[7]),
	}}
}

// AddKey adds a key that may do everything. The store accepts it a moment later.
func (s *Server) AddKey(t *testing.T, key, secret string) {
	t.Helper()
	s.configure(t, fmt.Sprintf("-user=%s -access_key=%[1]s -secret_key=%s -actions=Admin,Read,List,Write", key, secret))
}

// DeleteKey deletes a key that AddKey has added. The store rejects it a moment later.
func (s *Server) DeleteKey(t *testing.T, key string) {
	t.Helper()
	s.configure(t, "-delete -user="+key)
}

func (s *Server) configure(t *testing.T, flags string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "weed", s.shell...)
	cmd.Env, cmd.Stdin = []string{"HOME=" + t.TempDir()}, strings.NewReader("s3.configure -apply "+flags+"\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func awaitWritable(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	c, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(key, secret, ""), Region: region, MaxRetries: 1})
	if err != nil {
		return err
	}
	return testcluster.Until(ctx, "SeaweedFS takes an object", func(ctx context.Context) error {
		_ = c.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{}) // it may exist from an earlier try
		// The first object may pass at once, while the second waits up to 15 seconds for new
		// volumes.
		for _, name := range []string{"ready", "steady"} {
			if _, err := c.PutObject(ctx, Bucket, name, strings.NewReader("yes"), 3, minio.PutObjectOptions{}); err != nil {
				return err
			}
		}
		return nil
	})
}

func freePorts(t *testing.T, count int) (ports []int) {
	t.Helper()
	for range count {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		ports = append(ports, l.Addr().(*net.TCPAddr).Port)
	}
	return ports
}
