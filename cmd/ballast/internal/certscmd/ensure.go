package certscmd

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/autocerts"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/kube"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

const certsEnsureHelp = `Create the authority and the certificates that are missing. Renew a certificate if it is more than a day old, ` +
	`or if it lacks a host or has another role. With --every, later checks renew a certificate when a third of its life is left. ` +
	`Keys never change, and you can repeat the command at any time.

Each member and client gets ca.crt, tls.crt and tls.key: in the directory OUT/NAME or, with --ca-secret, in the Kubernetes ` +
	`Secret NAME-tls. The Helm chart and the Compose file run this command.`

// ensureFlags say which certificates must exist, and where.
type ensureFlags struct {
	authority, out, clientsOut, workersOut, secret, cluster string
	members, sharedHosts, clients                           []string
	life                                                    int
	every                                                   time.Duration
}

func newCertsEnsureCommand(a *cli.App) *cobra.Command {
	var f ensureFlags
	cmd := &cobra.Command{
		Use:   "ensure (--ca-dir DIR --out DIR | --ca-secret NAME)",
		Short: "Create missing certificates and renew old ones",
		Long:  certsEnsureHelp,
		Example: "  ballast certs ensure --ca-dir ca --out tls --shared-host ballast \\\n" +
			"    --member n1=10.0.0.1 --member n2=10.0.0.2 --client shop=writer",
		Args: cli.Args(),
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		plan, err := f.plan()
		if err != nil {
			return err
		}
		return ensureCertificates(cmd.Context(), a, plan, f.every)
	}
	flags := cmd.Flags()
	flags.StringVar(&f.authority, "ca-dir", "", "`directory` of the authority")
	flags.StringVar(&f.out, "out", "", "`directory` for the certificates")
	flags.StringVar(&f.clientsOut, "clients-out", "", "`directory` for those of clients (default: --out)")
	flags.StringVar(&f.workersOut, "workers-out", "", "`directory` for those of workers (default: as clients)")
	flags.StringVar(&f.secret, "ca-secret", "", "in a pod: `name` of the authority's Secret")
	flags.StringVar(&f.cluster, "cluster-id", "", "`UUID` of a new authority's cluster (default: random)")
	flags.StringArrayVar(&f.members, "member", nil, "a member, as `NAME=HOST`; can be repeated")
	flags.StringArrayVar(&f.sharedHosts, "shared-host", nil, "`host` name of all members; can be repeated")
	flags.StringArrayVar(&f.clients, "client", nil, "a client, as `NAME=ROLE`; can be repeated")
	cli.DaysVar(flags, &f.life, int(pki.DefaultLife/day), "how many days a new certificate is valid")
	durationflag.Var(flags, &f.every, "every", 0, "keep running, and check at this `interval`")
	return cmd
}

func (f ensureFlags) plan() (plan autocerts.Plan, err error) {
	inDirectories := f.authority != "" && f.out != "" && f.secret == ""
	inSecrets := f.secret != "" && f.authority+f.out+f.clientsOut+f.workersOut == ""
	if !inDirectories && !inSecrets {
		return plan, cli.Usagef("give either --ca-dir and --out, or --ca-secret")
	}
	if f.every != 0 && f.every < time.Second {
		return plan, cli.Usagef("--every %v: expected 1s or more", f.every)
	}
	if f.cluster != "" {
		if plan.Cluster, err = uuid.Parse(f.cluster); err != nil || plan.Cluster == uuid.Nil() {
			return plan, cli.Usagef("--cluster-id %q: expected a UUID that is not zero", f.cluster)
		}
	}
	requests, err := f.requests()
	if err != nil {
		return plan, err
	}
	place := f.directory
	plan.Authority = autocerts.Directory(f.authority)
	if inSecrets {
		api, err := kube.InCluster()
		if err != nil {
			return plan, err
		}
		place = func(who tlsauth.Identity) autocerts.Place {
			return autocerts.Secret{Client: api, Name: who.Name + "-tls"}
		}
		plan.Authority = autocerts.Secret{Client: api, Name: f.secret}
	}
	for _, r := range requests {
		plan.Certificates = append(plan.Certificates, autocerts.Certificate{Request: r, Place: place(r.Identity)})
	}
	return plan, nil
}

func (f ensureFlags) directory(who tlsauth.Identity) autocerts.Place {
	if who.Role == tlsauth.Member {
		return autocerts.Directory(filepath.Join(f.out, who.Name))
	}
	if who.Role == tlsauth.Worker && f.workersOut != "" {
		return autocerts.Directory(filepath.Join(f.workersOut, who.Name))
	}
	return autocerts.Directory(filepath.Join(cmp.Or(f.clientsOut, f.out), who.Name))
}

// requests returns the wanted certificates, without their cluster.
func (f ensureFlags) requests() (requests []pki.Request, err error) {
	life, err := days("days", f.life)
	if err != nil {
		return nil, err
	}
	for _, member := range f.members {
		name, own, _ := strings.Cut(member, "=")
		hosts := append([]string{own}, f.sharedHosts...)
		for _, host := range hosts {
			if err := pki.CheckHost(host); err != nil {
				return nil, cli.Usagef("--member %q (NAME=HOST) or --shared-host: %v", member, err)
			}
		}
		requests = append(requests, pki.Request{Identity: tlsauth.Identity{Role: tlsauth.Member, Name: name}, Hosts: hosts, Life: life})
	}
	for _, client := range f.clients {
		name, word, _ := strings.Cut(client, "=")
		role, err := tlsauth.ParseRole(word)
		if err != nil || role == tlsauth.Member {
			return nil, cli.Usagef("--client %q: expected NAME=ROLE, with the role reader, charger, writer, operator, worker or archiver", client)
		}
		requests = append(requests, pki.Request{Identity: tlsauth.Identity{Role: role, Name: name}, Life: life})
	}
	for i, r := range requests {
		if err := tlsauth.CheckName(r.Identity.Name); err != nil {
			return nil, cli.Usagef("%v", err)
		}
		if slices.ContainsFunc(requests[:i], func(other pki.Request) bool { return other.Identity.Name == r.Identity.Name }) {
			return nil, cli.Usagef("%s is named twice: each member and client needs its own name", r.Identity.Name)
		}
	}
	return requests, nil
}

// ensureCertificates applies the plan once or, with an interval, until ctx ends. An error ends it,
// so that whatever supervises the process shows the failure. An upgrade starts the process anew,
// and so renews the certificates.
func ensureCertificates(ctx context.Context, a *cli.App, plan autocerts.Plan, every time.Duration) error {
	for plan.Early = true; ; plan.Early = false {
		err := plan.Apply(ctx, time.Now(), func(change string) { a.Note("%s", change) })
		if err != nil || every == 0 {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(every):
		}
	}
}
