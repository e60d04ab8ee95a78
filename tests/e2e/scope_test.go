package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// scopes is a cluster whose narrow callers use a follower.
type scopes struct {
	forwarding
	ctx context.Context
	// made has pairs of a word in scopeCases and what it stands for.
	made []string
}

// door sends operations as one group with this id, and returns the answer. That is "" if the door
// does not have one of them.
type door func(id string, group []scopeCase) string

// Every kind of operation by a charger and by a session's token, at every door, alone and in a
// group.
func TestScopesAtEveryDoor(t *testing.T) {
	t.Parallel()
	kinds := new(ballastv1.Operation).ProtoReflect().Descriptor().Oneofs().ByName("kind").Fields()
	for i := range kinds.Len() {
		if !slices.ContainsFunc(scopeCases, func(c scopeCase) bool { return c.kind == string(kinds.Get(i).Name()) }) {
			t.Errorf("scopeCases has no %s", kinds.Get(i).Name())
		}
	}
	s := &scopes{}
	s.web = openWebOn(t, testcluster.Start(t, testcluster.Options{TLS: true, HTTP: true, Redis: true}))
	program := ballastProgram(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*patience)
	defer cancel()
	s.ctx = ctx
	gateway := s.token(ctx, "gateway", "charger")
	tenant := s.token(ctx, "tenant", "charger", "units")
	session := s.token(ctx, callername.NewSessionToken("anna"), "writer")
	s.prepare()
	certified := dial(t, s.cluster, tlsauth.Charger)
	s.tryAll("a charger's token", chargers, s.doorsOf(gateway))
	s.tryAll("a charger of one ledger", chargers, map[string]door{"Go": s.library(s.as(tenant))})
	s.tryAll("a charger's certificate", chargers, map[string]door{
		"Go": s.library(certified), "gRPC": s.unary(s.stock(tlsauth.Charger)), "stream": s.stream(s.stock(tlsauth.Charger)),
	})
	s.tryAll("a session", staff, s.doorsOf(session))
	s.checkReservedHolds(certified)
	s.checkCommands(program)
	s.checkWorker()

	_, err := certified.Debit(ctx, "ann", 1, client.WithReference(limits.StandbyReference))
	wantRefused(t, err, codes.PermissionDenied, "role writer")
	for _, token := range []client.Token{gateway, session} {
		s.want(ctx, s.follower, token, 200, "GET", "/v1/accounts/ann", "", "available")
		s.want(ctx, s.follower, token, 403, "GET", "/v1/feed", "", "")
		s.want(ctx, s.follower, token, 403, "POST", "/v1/ledgers/units/codes", `{"code": 1, "name": "one"}`, "")
		s.want(ctx, s.follower, token, 403, "POST", "/v1/top-ups/lease", `{}`, "")
	}
}

// do makes an entry. Its id in capitals then stands for its sequence number.
func (s *scopes) do(id string, op *ballastv1.Operation) {
	op.Id = id
	results, err := s.operator.Submit(s.ctx, op)
	must(s.t, err)
	must(s.t, client.AsRefusal(op, results[0]))
	s.made = append(s.made, strings.ToUpper(id), fmt.Sprint(results[0].GetSequence()))
}

func (s *scopes) prepare() {
	s.do("units", client.NewCreateLedger("units", "units", 0))
	s.do("ann", client.NewCreateAccount("ann", "units", client.Limits{}))
	s.do("bob", client.NewCreateAccount("bob", "units", client.Limits{}))
	s.do("funded", client.NewCredit("ann", 100_000))
	s.do("charged", client.NewDebit("ann", 1000))
	s.do("lowered", client.NewDebit("ann", 1000, client.AsOpeningBalance()))
	s.do("moved", client.NewTransfer("ann", "bob", 1000))
	s.do("held", client.NewHold("ann", 2000, client.HoldTerms{Timeout: time.Hour, InParts: true}))
	s.do("sold", client.NewCapture("held", 1000, client.WithPayee("bob")))
	s.do("paid", client.NewPayout("ann", 10))
	s.do("disputed", client.NewChargeback(client.Dispute{Payment: "funded"}, client.WithDisputed(10)))
	s.do("granted", client.NewCreateGrant("bob", 10, client.GrantTerms{}))
	s.do("dan", client.NewCreateAccount("dan", "units", client.Limits{}))
	s.do("owed", client.NewCharge("dan", 1000))
	s.do("forgiven", client.NewWriteOff("dan", 10))
	s.do("cem", client.NewCreateAccount("cem", "units", client.Limits{}))
	s.do("policy", client.NewSetTopUpPolicy("cem", client.TopUpPolicy{Threshold: 10, Amount: 50}))
	for topUp, err := range s.operator.ListTopUps(s.ctx, false) {
		must(s.t, err)
		s.made = append(s.made, "TOP-UP", topUp.GetId())
	}
	must(s.t, s.cluster.WaitEqual(s.ctx))
	leader, err := s.cluster.WaitLeader(s.ctx)
	must(s.t, err)
	s.leader = leader
	s.follower = s.cluster.Member(leader.Number%3 + 1)
}

var isDenial = regexp.MustCompile(`role writer|needs the role reader|console session|token is limited to`)

// tryAll checks the answers, and what the cluster has under their ids. A group begins with an
// operation that the caller may submit.
func (s *scopes) tryAll(name string, caller who, doors map[string]door) {
	allowed := scopeCases[slices.IndexFunc(scopeCases, func(c scopeCase) bool { return c.may&caller != 0 })]
	for doorName, send := range doors {
		counts := map[bool]int{}
		for _, c := range scopeCases {
			for _, group := range [][]scopeCase{{c}, {allowed, c}} {
				id := client.NewID()
				filled := s.filledIn(group)
				for i := range filled {
					filled[i].fields = strings.ReplaceAll(filled[i].fields, "JOB", "job-"+id)
				}
				answer := send(id, filled)
				if strings.Contains(c.fields, "JOB") { // the charge of a hold has a derived id
					id = "job-" + id + "/charge"
				}
				if answer == "" {
					continue
				}
				known, err := s.operator.Operation(s.ctx, id)
				must(s.t, err)
				may := c.may&caller != 0
				counts[may]++
				if may != (known.GetEntry() != nil) || may != known.GetKnown() || may == isDenial.MatchString(answer) {
					s.t.Errorf("%s by %s, %d operations, %v: got %s, and the id has %v", name, doorName, len(group), c, answer, known.GetResult())
				}
			}
		}
		s.t.Logf("%s by %s: %d applied, %d denied", name, doorName, counts[true], counts[false])
	}
}

func (s *scopes) filledIn(group []scopeCase) []scopeCase {
	for i := range group {
		c := &group[i]
		hold := client.NewID()
		if strings.Contains(c.fields, "FRESH") {
			_, err := s.operator.Submit(s.ctx, client.NewHold("ann", 1, client.HoldTerms{Timeout: time.Hour}, client.ID(hold)))
			must(s.t, err)
		}
		c.fields = strings.NewReplacer(append([]string{"FRESH", hold}, s.made...)...).Replace(c.fields)
		c.redis = strings.ReplaceAll(c.redis, "FRESH", hold)
	}
	return group
}

func (s *scopes) as(token client.Token) *client.Client {
	return dialWith(s.t, s.cluster, client.WithToken(s.ca, token))
}

func (s *scopes) doorsOf(token client.Token) map[string]door {
	conn := s.stock(tlsauth.NoRole, grpc.WithPerRPCCredentials(token))
	return map[string]door{
		"Go": s.library(s.as(token)), "gRPC": s.unary(conn), "stream": s.stream(conn),
		"HTTP": s.overHTTP(token, false), "batch": s.overHTTP(token, true), "Redis": s.overRedis(token),
	}
}

func (s *scopes) operations(id string, group []scopeCase) (ops []*ballastv1.Operation) {
	wire := strings.NewReplacer(`"1h"`, "3600000000000", "succeeded", "TOP_UP_OUTCOME_SUCCEEDED")
	for _, c := range group {
		op := &ballastv1.Operation{}
		must(s.t, protojson.Unmarshal(fmt.Appendf(nil, `{%q:{%s}}`, c.kind, wire.Replace(c.fields)), op))
		op.Id = client.NewID()
		op.IssuedAt = time.Now().UnixNano() // the fast path of streams needs it
		op.Reference = "scopes"
		ops = append(ops, op)
	}
	ops[0].Id = id
	return client.Group(ops...)
}

func (s *scopes) library(c *client.Client) door {
	return func(id string, group []scopeCase) string {
		return fmt.Sprint(c.Submit(s.ctx, s.operations(id, group)...))
	}
}

// repeated sends a request until it is decided, because a busy machine may cause an election.
func (s *scopes) repeated(send func() (answer any, err error)) (text string) {
	must(s.t, testcluster.Until(s.ctx, "the request is decided", func(context.Context) error {
		answer, err := send()
		text = fmt.Sprint(answer, err)
		if isDenial.MatchString(text) {
			return nil
		}
		return err
	}))
	return text
}

func (s *scopes) unary(conn *grpc.ClientConn) door {
	return func(id string, group []scopeCase) string {
		request := &ballastv1.SubmitRequest{Operations: s.operations(id, group)}
		return s.repeated(func() (any, error) { return ballastv1.NewMoneyServiceClient(conn).Submit(s.ctx, request) })
	}
}

func (s *scopes) stream(conn *grpc.ClientConn) door {
	return func(id string, group []scopeCase) string {
		request := &ballastv1.SubmitStreamRequest{Operations: s.operations(id, group)}
		return s.repeated(func() (any, error) {
			ctx, cancel := context.WithCancel(s.ctx)
			defer cancel()
			stream, err := ballastv1.NewMoneyServiceClient(conn).SubmitStream(ctx)
			if err != nil {
				return nil, err
			}
			sent := stream.Send(request)
			answer, err := stream.Recv()
			if answer.GetResponse() == nil {
				return nil, errors.Join(sent, err, errors.New(answer.String()))
			}
			return answer, nil
		})
	}
}

// httpRequest returns the path and the body for operations.
func httpRequest(group []scopeCase) (path, body string) {
	c := group[0]
	if len(group) > 1 {
		return "/v1/groups", fmt.Sprintf(`{"operations":[{%q:{%s}},{%q:{%s}}]}`, c.kind, c.fields, group[1].kind, group[1].fields)
	}
	if inBraces.MatchString(c.route) { // the first field belongs into the path
		c.route = inBraces.ReplaceAllString(c.route, strings.Split(c.fields, `"`)[3])
		_, c.fields, _ = strings.Cut(c.fields, ",")
	}
	return "/v1/" + c.route, "{" + c.fields + "}"
}

func (s *scopes) overHTTP(token client.Token, inBatch bool) door {
	return func(key string, group []scopeCase) string {
		if group[len(group)-1].route == "" {
			return ""
		}
		path, body := httpRequest(group)
		if inBatch {
			body = fmt.Sprintf(`{"requests":[{"path":%q,"key":%q,"body":%s}]}`, path, key, body)
			path, key = "/v1/batch", ""
		}
		status, answer := s.ask(s.ctx, s.follower, token, "POST", path, body, key)
		if !inBatch && isDenial.MatchString(answer) && status != http.StatusForbidden {
			s.t.Errorf("a denial has the status %d", status)
		}
		return answer
	}
}

func (s *scopes) overRedis(token client.Token) door {
	conn, err := tls.Dial("tcp", s.follower.RedisAddress, s.http.Transport.(*http.Transport).TLSClientConfig)
	must(s.t, err)
	s.t.Cleanup(func() { must(s.t, conn.Close()) })
	redis := resptest.Over(conn)
	do := func(command, id string) string {
		answer, err := redis.Do(strings.Fields(strings.ReplaceAll(command, "KEY", id))...)
		must(s.t, err)
		return answer
	}
	do("AUTH KEY", string(token))
	return func(id string, group []scopeCase) string {
		switch {
		case group[len(group)-1].redis == "":
			return ""
		case len(group) == 1:
			return do(group[0].redis, id)
		}
		return do("MULTI", "") + do(group[0].redis, id) + do(group[1].redis, client.NewID()) + do("EXEC", "")
	}
}

// checkReservedHolds checks the hold of a payout, whose money the bank may have sent already.
func (s *scopes) checkReservedHolds(charger *client.Client) {
	terms := client.HoldTerms{Timeout: time.Hour}
	s.do("reserved", client.NewHold("ann", 5, terms, client.WithNoGrants()))
	_, err := charger.Submit(s.ctx, client.NewHold("ann", 5, terms, client.WithNoGrants(), client.ID("own")))
	must(s.t, err)
	results, err := charger.Submit(s.ctx,
		client.NewVoidHold("reserved"), client.NewCaptureAll("reserved"), client.NewExtendHold("reserved", time.Hour),
		client.NewCharge("ann", 5, client.WithHold("reserved")))
	must(s.t, err)
	for _, result := range results {
		if !errors.Is(client.AsRefusal(nil, result), client.ErrHoldReserved) {
			s.t.Errorf("a charger names a reserved hold, and gets %v", result)
		}
	}
	_, err = charger.VoidHold(s.ctx, "own")
	must(s.t, err)
	s.do("released", client.NewVoidHold("reserved"))
}

// checkCommands checks that a charger may read what the command line reads for a charge.
func (s *scopes) checkCommands(program string) {
	files, err := s.cluster.Issue(tlsauth.Charger, "till")
	must(s.t, err)
	line := &secured{t: s.t, cluster: s.cluster, program: program, files: files}
	for command, may := range map[string]bool{
		"balance ann": true, "debit ann 1": true, "hold create ann 1": true, "hold capture held 1": true, "refund charged 1": true,
		"credit ann 1": false, "payout ann 1": false,
	} {
		out, said, code := line.ballast(strings.Fields(command)...)
		if may != (code == 0) || may == isDenial.MatchString(said) {
			s.t.Errorf("ballast %s: exit %d: %s%s", command, code, out, said)
		}
	}
}
