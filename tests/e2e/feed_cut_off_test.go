package e2e

import (
	"bufio"
	"net/http"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A member that is cut off lets its readers go, and starts none at an old entry.
func TestFeedEndsAtAMemberThatIsCutOff(t *testing.T) {
	b := openBank(t, testcluster.Options{HTTP: true})
	m := b.followers()[0]
	request, err := http.NewRequestWithContext(b.ctx(), http.MethodGet, "http://"+m.HTTPAddress+"/v1/feed?from_now=true&heartbeat=100ms", nil)
	must(t, err)
	request.Close = true
	answer, err := http.DefaultClient.Do(request)
	must(t, err)
	defer answer.Body.Close()
	lines := bufio.NewScanner(answer.Body)
	if !lines.Scan() || answer.StatusCode != http.StatusOK {
		t.Fatalf("the feed did not begin: %s %s, %v", answer.Status, lines.Text(), lines.Err())
	}

	must(t, b.cluster.Isolate(m))
	b.credit(1)
	for beats := 0; lines.Scan(); beats++ {
		if beats == 150 {
			t.Fatal("the member still sends heartbeats")
		}
	}

	conn, err := grpc.NewClient(m.ClientAddress, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	defer conn.Close()
	watch, err := ballastv1.NewMoneyServiceClient(conn).Watch(b.ctx(), &ballastv1.WatchRequest{FromNow: true})
	must(t, err)
	if first, err := watch.Recv(); status.Code(err) != codes.Unavailable {
		t.Errorf("a watch from now began with %v, %v", first, err)
	}
}
