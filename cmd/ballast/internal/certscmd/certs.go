// Package certscmd has the commands of ballast certs, which need no running cluster.
package certscmd

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// authorityName is the base name of the certificate authority's files.
const authorityName = "ca"

// day is the unit for the validity of certificates on the command line.
const day = 24 * time.Hour

// days checks a number of days and converts it.
func days(flag string, n int) (time.Duration, error) {
	if n < 1 || n > 30*365 {
		return 0, cli.Usagef("--%s %d: expected 1 to %d days", flag, n, 30*365)
	}
	return time.Duration(n) * day, nil
}

// loadAuthority reads the certificate authority in a directory.
func loadAuthority(dir string) (*pki.Authority, error) {
	if dir == "" {
		return nil, cli.Usagef("--ca-dir is missing: give the directory that ballast certs ca created")
	}
	certificate, key := pki.Paths(dir, authorityName)
	pair, err := pki.Read(certificate, key)
	if err != nil {
		return nil, fmt.Errorf("the authority in %s: %w", dir, err)
	}
	authority, err := pki.LoadAuthority(pair)
	if err != nil {
		return nil, fmt.Errorf("the authority in %s: %w", dir, err)
	}
	return authority, nil
}

// makeDirectory makes a directory for keys, unless it exists.
func makeDirectory(path string) error { return os.MkdirAll(path, 0o700) }

// certificateView is a certificate in JSON.
type certificateView struct {
	File string `json:"file"`
	// Identity is its URI.
	Identity    string    `json:"identity"`
	Hosts       []string  `json:"hosts"`
	NotBefore   time.Time `json:"not_before"`
	NotAfter    time.Time `json:"not_after"`
	DaysLeft    int       `json:"days_left"`
	State       string    `json:"state"`
	Serial      string    `json:"serial"`
	Issuer      string    `json:"issuer"`
	Fingerprint string    `json:"sha256"`
	// Authority is its name if it is a certificate authority.
	Authority string `json:"authority,omitempty"`
	// EndsWith names the authority whose end is NotAfter, if there is one.
	EndsWith string `json:"ends_with,omitempty"`
}

// viewCertificate describes a certificate. others may include the authorities on which it depends.
func viewCertificate(file string, c *x509.Certificate, now time.Time, others ...*x509.Certificate) certificateView {
	sum := sha256.Sum256(c.Raw)
	link := tlsauth.ChainOf(append([]*x509.Certificate{c}, others...)).FirstToEnd()
	v := certificateView{
		File: file, Hosts: pki.Hosts(c), NotBefore: c.NotBefore.UTC(), NotAfter: link.NotAfter.UTC(), State: "in force",
		DaysLeft: int(link.NotAfter.Sub(now) / day), Serial: c.SerialNumber.Text(16), Issuer: c.Issuer.CommonName,
		Fingerprint: hex.EncodeToString(sum[:]), Identity: pki.Identity(c),
	}
	if c.IsCA {
		v.Authority = c.Subject.CommonName
	}
	if link != c {
		v.EndsWith = link.Subject.String()
	}
	switch {
	case now.After(link.NotAfter):
		v.State = "expired"
	case now.Before(c.NotBefore):
		v.State = "not yet in force"
	case link.NotAfter.Sub(now) < tlsauth.WarningPeriod(link.NotAfter.Sub(link.NotBefore)):
		v.State = "ends soon: renew it"
	}
	return v
}

// writeCertificates shows certificates.
func writeCertificates(a *cli.App, views []certificateView) error {
	g := &render.Grid{Columns: []render.Column{
		{Name: "file", Drop: 2},
		{Name: "identity", Show: identityCell},
		{Name: "hosts", Drop: 3},
		{Name: "ends", Zone: "UTC"},
		{Name: "days_left", Right: true},
		{Name: "state"},
		{Name: "serial", Drop: 1},
	}}
	for _, v := range views {
		ends := v.NotAfter.UTC().Format("2006-01-02")
		if v.Identity == "" && v.Authority != "" {
			v.Identity = "authority " + v.Authority
		}
		g.Add(v.File, v.Identity, strings.Join(v.Hosts, " "), ends, fmt.Sprint(v.DaysLeft), v.State, v.Serial)
	}
	return a.Write(g, map[string]any{"certificates": views})
}

// identityCell omits the cluster, which is the same for all certificates.
func identityCell(uri string) string {
	_, who, found := strings.Cut(strings.TrimPrefix(uri, "ballast://"), "/")
	if !found {
		return uri
	}
	return who
}

// writeFile shows the first certificate in a file.
func writeFile(a *cli.App, path string) error {
	views, err := viewFile(path, "", time.Now())
	if err != nil {
		return err
	}
	return writeCertificates(a, views[:1])
}

func readCertificates(path string) ([]*x509.Certificate, error) {
	text, err := pki.ReadFile(path)
	if err != nil {
		return nil, err
	}
	list, err := pki.ParseCertificates(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return list, nil
}

// viewFile reads all certificates in a file. The file ca may have further links of their chains.
func viewFile(path, ca string, now time.Time) ([]certificateView, error) {
	list, err := readCertificates(path)
	if err != nil {
		return nil, err
	}
	trusted, _ := readCertificates(ca) // it is optional, and BALLAST_CA may be set for other commands
	var views []certificateView
	for _, c := range list {
		views = append(views, viewCertificate(path, c, now, slices.Concat(list, trusted)...))
	}
	return views, nil
}

// NewCertsCommand returns "ballast certs" with its verbs.
func NewCertsCommand(a *cli.App) *cobra.Command {
	return cli.Noun("certs", "Create, renew and show certificates", newCertsCACommand(a), newCertsIssueCommand(a), newCertsRenewCommand(a),
		newCertsEnsureCommand(a), newCertsShowCommand(a), newCertsHandOverCommand(a))
}

func newCertsCACommand(a *cli.App) *cobra.Command {
	var dir, cluster string
	var life int
	cmd := &cobra.Command{
		Use:   "ca --ca-dir DIR --cluster-id UUID",
		Short: "Create a certificate authority for a cluster",
		Long: "Create a certificate authority: DIR/ca.crt for every member and client, and DIR/ca.key. The key can issue any " +
			"certificate: keep it away from members and clients.",
		Example: "  ballast certs ca --ca-dir ca --cluster-id $(uuidgen)",
		Args:    cli.Args(),
	}
	cmd.RunE = func(*cobra.Command, []string) error {
		if dir == "" {
			return cli.Usagef("--ca-dir is missing: give the directory for the authority's files")
		}
		id, err := uuid.Parse(cluster)
		if err != nil || id == uuid.Nil() {
			return cli.Usagef("--cluster-id %q: expected a UUID that is not zero: use the same UUID as for ballastd init", cluster)
		}
		duration, err := days("days", life)
		if err != nil {
			return err
		}
		authority, err := pki.NewAuthority(id, duration, time.Now())
		if err != nil {
			return err
		}
		if err := makeDirectory(dir); err != nil {
			return err
		}
		if err := pki.Write(dir, authorityName, authority.Pair()); err != nil {
			return err
		}
		certificate, key := pki.Paths(dir, authorityName)
		a.Note("made %s (give it to every member and client) and %s (keep it here, and secret)", certificate, key)
		return writeFile(a, certificate)
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "ca-dir", "", "`directory` for the authority")
	flags.StringVar(&cluster, "cluster-id", "", "`UUID` of the cluster")
	cli.DaysVar(flags, &life, int(pki.DefaultAuthorityLife/day), "how many days the authority is valid")
	return cmd
}

// issueFlags say who gets a certificate.
type issueFlags struct {
	authority, out, member, client, role string
	hosts                                []string
	life                                 int
}

func newCertsIssueCommand(a *cli.App) *cobra.Command {
	var f issueFlags
	cmd := &cobra.Command{
		Use:   "issue --ca-dir DIR --out DIR (--member NAME | --client NAME)",
		Short: "Issue a certificate for a member or a client",
		Long: "Issue a certificate and its key. A member's certificate names the hosts at which others reach it. A client's has a " +
			"role: reader (balances, statements, status), writer (also moves money), operator (also changes the cluster), " +
			"charger (only charges and refunds), worker (for ballast workers run) or archiver (only for the archiver).",
		Example: "  ballast certs issue --ca-dir ca --out node-1 --member node-1 --host 10.0.0.1\n" +
			"  ballast certs issue --ca-dir ca --out billing --client billing --role writer",
		Args: cli.Args(),
	}
	cmd.RunE = func(*cobra.Command, []string) error {
		request, err := f.request()
		if err != nil {
			return err
		}
		return issueCertificate(a, f, request)
	}
	flags := cmd.Flags()
	flags.StringVar(&f.authority, "ca-dir", "", "`directory` of the authority")
	flags.StringVar(&f.out, "out", "", "`directory` for the certificate and its key")
	flags.StringVar(&f.member, "member", "", "`name` of the member")
	flags.StringArrayVar(&f.hosts, "host", nil, "`host` name or IP address of the member; can be repeated")
	flags.StringVar(&f.client, "client", "", "`name` of the client, for logs")
	flags.StringVar(&f.role, "role", "", "`role` of the client: reader, charger, writer, operator, worker or archiver")
	cli.DaysVar(flags, &f.life, int(pki.DefaultLife/day), "how many days it is valid")
	return cmd
}

// request returns what the flags ask for, without the cluster.
func (f issueFlags) request() (r pki.Request, err error) {
	if f.out == "" {
		return r, cli.Usagef("--out is missing: give the directory for the certificate and its key")
	}
	if r.Life, err = days("days", f.life); err != nil {
		return r, err
	}
	switch {
	case (f.member == "") == (f.client == ""):
		return r, cli.Usagef("give either --member NAME or --client NAME")
	case f.member != "" && f.role != "":
		return r, cli.Usagef("--role %s: only clients have a role", f.role)
	case f.member != "" && len(f.hosts) == 0:
		return r, cli.Usagef("--host is missing: give the host name or IP address at which others reach the member")
	case f.client != "" && len(f.hosts) > 0:
		return r, cli.Usagef("--host %s: only a member's certificate has a host", f.hosts[0])
	}
	r.Hosts = f.hosts
	r.Identity = tlsauth.Identity{Role: tlsauth.Member, Name: f.member}
	if f.client != "" {
		role, err := tlsauth.ParseRole(f.role)
		if err != nil || role == tlsauth.Member {
			return r, cli.Usagef("--role %q: expected reader, charger, writer, operator, worker or archiver", f.role)
		}
		r.Identity = tlsauth.Identity{Role: role, Name: f.client}
	}
	if err := tlsauth.CheckName(r.Identity.Name); err != nil {
		return r, cli.Usagef("%v", err)
	}
	return r, nil
}

func issueCertificate(a *cli.App, f issueFlags, r pki.Request) error {
	authority, err := loadAuthority(f.authority)
	if err != nil {
		return err
	}
	if r.Identity.Cluster, err = authority.Cluster(); err != nil {
		return err
	}
	pair, err := authority.Issue(r, time.Now())
	if err != nil {
		return err
	}
	if err := makeDirectory(f.out); err != nil {
		return err
	}
	if err := pki.Write(f.out, r.Identity.Name, pair); err != nil {
		return err
	}
	certificate, key := pki.Paths(f.out, r.Identity.Name)
	a.Note("made %s and %s", certificate, key)
	if err := clusterplan.RecordIssued(f.authority, r.Identity); err != nil {
		a.Note("warning: the plan has no record of this certificate: %v", err)
	}
	noteShortened(a, authority, r.Life)
	return writeFile(a, certificate)
}

// noteShortened explains why a new certificate ends earlier than was asked for.
func noteShortened(a *cli.App, authority *pki.Authority, life time.Duration) {
	if ends := authority.Certificate().NotAfter; time.Until(ends) < life {
		a.Note("it expires on %s, together with the certificate authority", ends.UTC().Format("2006-01-02"))
	}
}

func newCertsRenewCommand(a *cli.App) *cobra.Command {
	var dir, key string
	var life int
	cmd := &cobra.Command{
		Use:     "renew --ca-dir DIR CERTIFICATE.crt",
		Short:   "Renew a certificate",
		Long:    "Renew a certificate for the same name, hosts and key. Members and Go clients load the new file by themselves.",
		Example: "  ballast certs renew --ca-dir ca node-1/node-1.crt",
		Args:    cli.Args("CERTIFICATE"),
	}
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		duration, err := days("days", life)
		if err != nil {
			return err
		}
		authority, err := loadAuthority(dir)
		if err != nil {
			return err
		}
		if key == "" {
			base, found := strings.CutSuffix(args[0], ".crt")
			if !found {
				return cli.Usagef("cannot find the private key for %s: give --private-key", args[0])
			}
			key = base + ".key"
		}
		old, err := pki.Read(args[0], key)
		if err != nil {
			return err
		}
		pair, err := authority.Renew(old, duration, time.Now())
		if err != nil {
			return fmt.Errorf("%s: %w", args[0], err)
		}
		if err := pki.Replace(args[0], pair); err != nil {
			return err
		}
		a.Note("renewed %s", args[0])
		noteShortened(a, authority, duration)
		return writeFile(a, args[0])
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "ca-dir", "", "`directory` of the authority")
	flags.StringVar(&key, "private-key", "", "`file` of the key (default: CERTIFICATE.key)")
	cli.DaysVar(flags, &life, int(pki.DefaultLife/day), "how many days the new one is valid")
	return cmd
}

func newCertsShowCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show FILE...",
		Short: "Show whose certificates these are, and when they expire",
		Long: "Show whose certificates these are, for which hosts, and when they expire. Exits with 1 if one has expired or is not valid" +
			" yet.",
		Example: "  ballast certs show /etc/ballast/*.crt",
		Args:    cli.Args("FILE..."),
	}
	cmd.RunE = func(_ *cobra.Command, files []string) error {
		now := time.Now()
		var views []certificateView
		for _, file := range files {
			list, err := viewFile(file, a.CA, now)
			if err != nil {
				return err
			}
			if authority := list[0].EndsWith; authority != "" {
				a.Note("%s expires with its authority %q.", file, authority)
			}
			views = append(views, list...)
		}
		if err := writeCertificates(a, views); err != nil {
			return err
		}
		for _, v := range views {
			if now.Before(v.NotBefore) || now.After(v.NotAfter) {
				return cli.CodeError{Code: cli.ExitFailed}
			}
		}
		return nil
	}
	return cmd
}
