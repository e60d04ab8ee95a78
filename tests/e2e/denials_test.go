package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestDeniedCallsAreRecorded(t *testing.T) {
	t.Parallel()
	p, ctx := openPorts(t, 3)
	leader, err := p.cluster.WaitLeader(ctx)
	must(t, err)
	p.member = leader
	follower := p.cluster.Members[(slices.Index(p.cluster.Members, leader)+1)%3]
	logged := func(text string) int {
		log, err := os.ReadFile(leader.LogPath())
		must(t, err)
		return len(regexp.MustCompile("a call was refused.*"+text).FindAll(log, -1))
	}
	conn := p.grpc(leader.ClientAddress, p.showing())

	shop := p.token(ctx, "shop", "writer")
	for range 200 {
		_, err := ballastv1.NewTokenServiceClient(conn).CreateToken(bearing(ctx, shop), &ballastv1.CreateTokenRequest{})
		if status.Code(err) != codes.PermissionDenied {
			t.Fatal(err)
		}
		_ = ledgersAt(bearing(ctx, "ballast_revoked"), conn)
	}
	must(t, testcluster.Until(ctx, "the audit log has the denial once", func(context.Context) error {
		out, _, _ := p.line.ballast("audit")
		if len(regexp.MustCompile(`writer token:shop .*CreateToken +PermissionDenied`).FindAllString(out, -1)) != 1 {
			return errors.New(out)
		}
		return nil
	}))

	// Each caller is denied another ledger in another way.
	submitAt := func(m *testcluster.Member, token client.Token) {
		stream, err := ballastv1.NewMoneyServiceClient(p.grpc(m.ClientAddress, p.showing())).SubmitStream(bearing(ctx, token))
		if err == nil && stream.Send(&ballastv1.SubmitStreamRequest{Operations: creditOf("in-eur").GetOperations()}) == nil {
			_, _ = stream.Recv() // a follower may not know the token yet
		}
	}
	for series, call := range map[string]func(client.Token){
		"client denied token:unary": func(token client.Token) {
			_, _ = ballastv1.NewMoneyServiceClient(conn).Submit(bearing(ctx, token), creditOf("in-eur"))
		},
		"client denied token:stream":    func(token client.Token) { submitAt(leader, token) },
		"client denied token:forwarded": func(token client.Token) { submitAt(follower, token) },
		"http denied token:web": func(token client.Token) {
			p.ask(ctx, leader, token, "POST", "/v1/credits", `{"account": "in-eur", "amount": "1"}`, client.NewID())
		},
		"redis denied token:cache": func(token client.Token) {
			p.redis(p.showing(), patience, "AUTH "+string(token), "GET in-eur")
		},
	} {
		_, name, _ := strings.Cut(series, ":")
		token := p.token(ctx, name, "writer", "usd")
		p.counts(ctx, series, func() { call(token) })
		call(token)
		if n := logged("token:" + name); n != 1 {
			t.Errorf("%s: %d lines in the log", series, n)
		}
	}
	ending, _, err := p.operator.Operator().CreateToken(ctx,
		client.TokenTerms{Name: "old", Role: "reader", Expires: time.Now().Add(2 * time.Second)})
	must(t, err)
	p.counts(ctx, "client token_refused token:old", func() { _ = ledgersAt(bearing(ctx, ending), conn) })
	if got := fmt.Sprint(logged("unknown token"), logged("token old expired"), logged("token:shop"), logged("in-eur")); got != "1 1 1 0" {
		t.Errorf("lines for an unknown token, an expired token, a role and an account: %s", got)
	}
}
