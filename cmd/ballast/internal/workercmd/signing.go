package workercmd

import (
	"cmp"
	"os"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/workers/webhook"
)

// endpointFlags describe a URL that gets signed requests. The secrets come from a file or from the
// environment, because every user of a machine can read a command line.
type endpointFlags struct {
	// urlFlag is the name of the flag for the URL, and variable that of the secrets in the
	// environment.
	urlFlag, variable string
	// secretAdvice says where the secret comes from. The default is makeSecret.
	secretAdvice string
	// getenv has the worker's own secrets, proxy and trusted authorities. nil is os.Getenv.
	getenv func(string) string

	url, secretFile, authorizationFile string
	allowHTTP                          bool
}

func (f *endpointFlags) addFlags(flags *pflag.FlagSet, urlHelp string) {
	flags.StringVar(&f.url, f.urlFlag, "", urlHelp)
	flags.StringVar(&f.secretFile, "secret-file", "", "`file` with the secrets, one a line; or set "+f.variable)
	flags.StringVar(&f.authorizationFile, "authorization-file", "", "`file` with the header Authorization for a gateway")
	flags.BoolVar(&f.allowHTTP, "allow-http", false, "allow plain HTTP to another machine")
}

const makeSecret = `Make a secret with: echo "whsec_$(openssl rand -base64 32)"`

func (f *endpointFlags) endpoint(logger hclog.Logger) (*webhook.Endpoint, error) {
	if f.url == "" {
		return nil, cli.Usagef("--%s is missing: give the URL of your service", f.urlFlag)
	}
	var secrets *webhook.Secrets
	var err error
	source, advice := "--secret-file", cmp.Or(f.secretAdvice, makeSecret)
	getenv := f.getenv
	if getenv == nil {
		getenv = os.Getenv
	}
	switch text := getenv(f.variable); {
	case f.secretFile != "":
		secrets, err = webhook.ReadSecrets(f.secretFile, logger)
	case text != "":
		source = f.variable
		secrets, err = webhook.ParseSecrets(text)
	default:
		return nil, cli.Usagef("There is no secret to sign with. Set %s, or give --secret-file. %s", f.variable, advice)
	}
	if err != nil {
		return nil, cli.Usagef("%s: %v. %s", source, err, advice)
	}
	endpoint, err := webhook.NewEndpoint(f.url, secrets, f.allowHTTP)
	if err != nil {
		return nil, cli.Usagef("--%s: %v", f.urlFlag, err)
	}
	if err := endpoint.UseEnvironment(getenv); err != nil {
		return nil, cli.Usagef("%v", err)
	}
	if f.authorizationFile != "" {
		if err := endpoint.AuthorizeWith(f.authorizationFile, logger); err != nil {
			return nil, cli.Usagef("--authorization-file: %v", err)
		}
	}
	return endpoint, nil
}

// checkConcurrency checks the flag --concurrency.
func checkConcurrency(n int) error {
	if n < 1 || n > webhook.MaxConcurrency {
		return cli.Usagef("--concurrency %d: it must be 1 to %d", n, webhook.MaxConcurrency)
	}
	return nil
}
