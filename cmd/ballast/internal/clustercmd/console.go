package clustercmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/user"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// consoleView is a link to the console in JSON.
type consoleView struct {
	Link string `json:"link"`
	// Token is the token that the link signs in with, and Expires is when it expires. Both are
	// empty without TLS, because there is no sign-in.
	Token   string `json:"token,omitempty"`
	Expires string `json:"expires,omitempty"`
}

// consoleFlags say whom a link is for.
type consoleFlags struct{ role, user, site string }

func (f *consoleFlags) writes() bool { return f.role == "writer" }

// check also fills in the user of a writer's link.
func (f *consoleFlags) check() error {
	if f.role != "reader" && !f.writes() {
		return cli.Usagef("--role must be reader or writer, not %q", f.role)
	}
	if f.site != "" {
		site, err := url.Parse(f.site)
		if err != nil || !slices.Contains([]string{"https://" + site.Host, "http://" + site.Host}, strings.TrimSuffix(f.site, "/")) {
			return cli.Usagef("--url %q: expected an address without a path, such as https://console.example.com", f.site)
		}
	}
	if f.user == "" && !f.writes() {
		return nil
	}
	if f.user == "" {
		if login, err := user.Current(); err == nil {
			f.user = login.Username
		}
	}
	f.user = strings.ToLower(f.user)
	if err := callername.CheckUser(f.user); err != nil {
		return cli.Usagef("%q cannot be recorded as the user: %v. Give a valid name with --user", f.user, err)
	}
	return nil
}

// NewConsoleCommand returns "ballast console".
func NewConsoleCommand(a *cli.App) *cobra.Command {
	var flags consoleFlags
	cmd := &cobra.Command{
		Use:   "console",
		Short: "Print a link to the console for your browser",
		Long: "Print a link that opens the console in a browser: customers, books and members. The link works once, " +
			"within 10 minutes, and signs the browser in for 8 hours.\n\nA reader can only look. A writer can also refund, release a hold, " +
			"give goodwill credit, write off debt, and suspend or freeze an account. Each action is recorded with the user's name and a reason.",
		Example: "  ballast console\n  ballast console --role writer --user anna",
		Args:    cli.Args(),
	}
	cmd.Flags().StringVar(&flags.role, "role", "reader", "what the browser may do: reader or writer")
	cmd.Flags().StringVar(&flags.user, "user", "", "the `name` under which actions are recorded; default: your login name")
	cmd.Flags().StringVar(&flags.site, "url", "", "the `address` of a load balancer, for the link; default: that of a member")
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
		if err := flags.check(); err != nil {
			return err
		}
		host, err := consoleHost(ctx, c)
		if err != nil {
			return err
		}
		view, err := consoleLink(ctx, a, c, host, flags)
		if err != nil {
			return err
		}
		if flags.site != "" {
			_, path, _ := strings.Cut(view.Link, "://"+host)
			view.Link = strings.TrimSuffix(flags.site, "/") + path
		}
		if a.Format == render.Table {
			fmt.Fprintln(a.Out, view.Link)
			if flags.writes() {
				a.Note("Actions are recorded under the name %s.", flags.user)
			}
			if view.Token != "" {
				a.Note("Open it within 10 minutes: it works once. To end the session early: ballast token revoke %s", view.Token)
			} else if flags.writes() {
				a.Note("Open it within 10 minutes: it works once.")
			}
			return nil
		}
		g := &render.Grid{Columns: []render.Column{{Name: "link"}, {Name: "token"}, {Name: "expires"}}}
		g.Add(view.Link, view.Token, view.Expires)
		return a.Write(g, view)
	})
	return cmd
}

// consoleHost finds a member that serves HTTP.
func consoleHost(ctx context.Context, c *client.Client) (string, error) {
	answers := c.Operator().StatusOfAll(ctx)
	slices.SortStableFunc(answers, byFitForConsole)
	err := error(cli.CodeError{Code: cli.ExitUnavailable, Err: errors.New("no member answers")})
	for _, m := range answers {
		if m.Status == nil {
			continue
		}
		found, failed := c.Operator().Examine(ctx, m.Endpoint)
		if failed != nil {
			err = cli.OperatorError(failed)
			continue
		}
		for _, v := range found.GetConfiguration() {
			if v.GetKey() == "http_address" && v.GetValue() != "" {
				return reachable(v.GetValue(), m.Endpoint), nil
			}
		}
		err = errors.New("no member answers HTTP: set http_address in one member's configuration and restart that member")
	}
	return "", err
}

// byFitForConsole puts upgraded members first, because their console knows every kind of entry.
// Then it prefers followers.
func byFitForConsole(x, y client.MemberStatus) int {
	return cmp.Or(cmp.Compare(y.Status.GetNewestClusterVersion(), x.Status.GetNewestClusterVersion()), cmp.Compare(ledBy(x), ledBy(y)))
}

func ledBy(m client.MemberStatus) int {
	if m.Status.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER {
		return 1
	}
	return 0
}

// reachable returns a usable address: if a member listens on all its addresses, it takes the one at
// which the member answered.
func reachable(address, endpoint string) string {
	host, port, err := net.SplitHostPort(address)
	known, _, failed := net.SplitHostPort(endpoint)
	isWildcard := host == "" || net.ParseIP(host).IsUnspecified()
	if err != nil || failed != nil || !isWildcard {
		return address
	}
	return net.JoinHostPort(known, port)
}

// consoleLink makes a token, and a member turns it into a link. If that fails, the token is useless
// and is revoked. Without TLS there are no tokens, and only a writer signs in.
func consoleLink(ctx context.Context, a *cli.App, c *client.Client, host string, flags consoleFlags) (*consoleView, error) {
	if a.CA == "" && !flags.writes() {
		return &consoleView{Link: "http://" + host + "/console/"}, nil
	}
	if a.CA == "" {
		path, err := askForLink(ctx, &http.Transport{}, "http://"+host, "", flags.user)
		if err != nil {
			return nil, fmt.Errorf("%s did not create a sign-in link: %w", host, err)
		}
		return &consoleView{Link: "http://" + host + path}, nil
	}
	authority, err := pki.ReadFile(a.CA)
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(authority)
	if err := findLeader(ctx, c); err != nil {
		return nil, err
	}
	name := callername.NewSessionToken(flags.user)
	terms := client.TokenTerms{Name: name, Role: flags.role, Expires: time.Now().Add(callername.SessionTime)}
	secret, made, err := c.Operator().CreateToken(ctx, terms)
	if err != nil {
		return nil, cli.OperatorError(err)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted, MinVersion: tls.VersionTLS13}}
	path, err := askForLink(ctx, transport, "https://"+host, string(secret), "")
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s did not create a sign-in link: %w", host, err),
			c.Operator().RevokeToken(context.WithoutCancel(ctx), name))
	}
	return &consoleView{Link: "https://" + host + path, Token: name, Expires: viewToken(made).Expires}, nil
}

// askForLink exchanges a token, or without TLS the name of a writer, for the path of a link.
func askForLink(ctx context.Context, transport *http.Transport, member, secret, writer string) (string, error) {
	defer transport.CloseIdleConnections()
	form := strings.NewReader(url.Values{"user": {writer}}.Encode())
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, member+"/console/links", form)
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if secret != "" {
		request.Header.Set("Authorization", "Bearer "+secret)
	}
	response, err := (&http.Client{Transport: transport}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 4<<10))
	if err != nil {
		return "", err
	}
	var link struct{ Path string }
	if err := json.Unmarshal(text, &link); response.StatusCode != http.StatusOK || err != nil || link.Path == "" {
		return "", fmt.Errorf("%s: %s", response.Status, bytes.TrimSpace(text))
	}
	return link.Path, nil
}
