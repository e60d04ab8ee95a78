package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/doors/console"
	"github.com/ballastdb/ballast/doors/console/login"
	"github.com/ballastdb/ballast/doors/httpapi"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/fair"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/cluster"
)

// serveHTTP serves the HTTP API with JSON and the pages of the console. It does so by calls to this
// member's own client address, which names the leader.
func (ds *doors) serveHTTP(on net.Listener, watchTurns *fair.Pool) {
	cfg := httpapi.Config{Logger: ds.Logger.Named("http"), Connect: ds.doorClients(), Home: console.Path}
	cfg.Failed, cfg.IdleTimeout, cfg.Panics = ds.countHTTP, ds.Config.HTTPIdleTimeout, ds.Panics
	cfg.WatchTurns, cfg.Scales = watchTurns, ds.ownScale
	cfg.SilentMembers = func() int { return ds.monitoring.leadership.fitness.Verdict().Silent }
	cfg.Members = httpapi.Members{Pin: ds.pin(), Own: ds.Config.HTTPAddress, Others: ds.otherHTTPAddresses}
	if ds.TLS != nil {
		cfg.Caller = ds.shownToken
		on = ds.TLS.ListenHTTP(on, ds.Config.HTTPCertificate, ds.security.Guard.Refused)
	}
	server := httpapi.New(cfg)
	sessions := access.LeaderSessions{Tokens: ds.parts.tokens, Call: ds.callMember, Leader: func() raft.ServerAddress {
		address, _ := ds.raft.LeaderWithID()
		return address
	}}
	pages := console.Config{
		Client: server.Client, Caller: cfg.Caller, Clock: ds.timeOfDay,
		Member: ds.dir.Identity().Name, Links: &ds.links, TakeLink: ds.takeLink, ExpiringTokens: ds.expiringTokens, Members: ds.members,
	}
	if ds.TLS != nil {
		pages.Certificate, pages.Describe = ds.certificateAt, ds.parts.tokens.Describe
		pages.EndSession = sessions.End
	}
	if ds.Config.Login.Issuer != "" {
		company := login.New(login.Config(ds.Config.Login), sessions, ds.Logger.Named("login"))
		company.Now = ds.timeOfDay
		pages.Login = company
	}
	server.Handle(console.Path, console.New(pages))
	server.Handle("GET "+access.PageReady, http.HandlerFunc(ds.answerReady))
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := server.Serve(on); err != nil {
			ds.failed <- fmt.Errorf("serve HTTP at %s: %w", on.Addr(), err)
		}
	}()
	ds.front.answering.pushClose("stop answering HTTP", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), streamsEnd)
		defer cancel()
		err := server.Close(ctx)
		<-done
		return err
	})
}

// otherHTTPAddresses returns where the other voters serve HTTP.
func (ds *doors) otherHTTPAddresses() []string {
	if !ds.starting.Ended() {
		return nil
	}
	return ds.monitoring.leadership.fitness.HTTPAddresses()
}

// members returns the names, roles and client addresses in this member's newest configuration.
func (ds *doors) members() (list []*ballastv1.Member) {
	if !ds.starting.Ended() {
		return nil
	}
	configuration, _, err := cluster.Latest(ds.raft)
	if err != nil {
		return nil
	}
	for _, s := range configuration.Servers {
		m := &ballastv1.Member{Id: string(s.ID), Name: cluster.Name(s.ID), ClientAddress: cluster.KnownMember(ds.machine, s).ClientAddress}
		if s.Suffrage == raft.Voter {
			m.Role = ballastv1.Role_ROLE_VOTER
		}
		list = append(list, m)
	}
	return list
}

// expiringTokens returns the tokens that this member's metrics report.
func (ds *doors) expiringTokens() (list []*ballastv1.Token) {
	if !ds.starting.Ended() {
		return nil
	}
	ending := ds.monitoring.endingTokens()
	for _, name := range slices.Sorted(maps.Keys(ending)) {
		if token, exists := ds.machine.TokenNamed(name); exists {
			list = append(list, &ballastv1.Token{Name: name, Expires: token.Expires, EndsSoon: ending[name]})
		}
	}
	return list
}

// answerReady is for load balancers. It gives no reasons, because this port may be public.
func (ds *doors) answerReady(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	if len(ds.front.notReady()) > 0 {
		http.Error(w, "not ready", http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ready")
}

// httpCertificateConditions reports that the HTTP port's own certificate ends.
func (p *process) httpCertificateConditions() []conditions.Condition {
	if p.Config.HTTPCertificate == nil {
		return nil
	}
	c := p.Config.HTTPCertificate.FirstToEnd()
	const publicRenewal = 30 * 24 * time.Hour // public authorities renew about this long before the end
	if left := c.NotAfter.Sub(p.timeOfDay()); left < min(tlsauth.WarningPeriod(c.NotAfter.Sub(c.NotBefore)), publicRenewal) {
		return []conditions.Condition{conditions.HTTPCertificateEnding.New("the certificate of its HTTP port %s", conditions.Expiry(left))}
	}
	return nil
}

// shownToken returns the secret in a request, or an error if it is refused.
func (ds *doors) shownToken(r *http.Request) (string, error) {
	secret, shown := access.BearerSecret(r.Header.Get("Authorization"))
	if !shown || secret == "" {
		return "", errors.New("expected a header \"Authorization: Bearer TOKEN\": ballast token create makes one")
	}
	return secret, ds.parts.tokens.Check(r.Context(), secret)
}
