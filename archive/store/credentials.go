package store

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/ballastdb/ballast/internal/outbound"
)

// roleSuffix ends a target that asks for the credentials of a role.
const roleSuffix = "?credentials=role"

// roleTimeout limits one request for a role's credentials.
const roleTimeout = 5 * time.Second

// roleVariables are those for which the library prefers the value of the process.
var roleVariables = []string{
	"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI",
}

func staticCredentials(env func(string) string) (*credentials.Credentials, error) {
	key := env("AWS_ACCESS_KEY_ID")
	secret := env("AWS_SECRET_ACCESS_KEY")
	if key == "" || secret == "" {
		return nil, errors.New("S3 needs keys: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or end the target with " + roleSuffix)
	}
	return credentials.NewStaticV4(key, secret, env("AWS_SESSION_TOKEN")), nil
}

// roleCredentials returns credentials that renew themselves. They come from the first source that
// the environment names, in the order of AWS's own libraries: a web identity, a container's agent,
// or the instance's metadata service.
func roleCredentials(env func(string) string) (*credentials.Credentials, error) {
	for _, name := range roleVariables {
		if shared := strings.TrimSpace(os.Getenv(name)); shared != "" && env(name) != "" && env(name) != shared {
			return nil, fmt.Errorf("%s is set both for this worker and for its process: remove one of the two", name)
		}
	}
	transport := &http.Transport{DisableKeepAlives: true}
	role := &credentials.IAM{Client: &http.Client{Transport: transport, Timeout: roleTimeout}}
	role.EKSIdentity.TokenFile = env("AWS_WEB_IDENTITY_TOKEN_FILE")
	role.Container.CredentialsRelativeURI = env("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")
	role.Container.CredentialsFullURI = env("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	switch {
	case role.EKSIdentity.TokenFile != "":
		role.EKSIdentity.RoleARN = env("AWS_ROLE_ARN")
		role.Region = cmp.Or(env("AWS_REGION"), env("AWS_DEFAULT_REGION"))
		role.Endpoint = env("AWS_ENDPOINT_URL_STS")
		role.EKSIdentity.RoleSessionName = env("AWS_ROLE_SESSION_NAME")
		if err := outbound.UseEnvironment(transport, env); err != nil { // the other sources are on this machine
			return nil, err
		}
	case role.Container.CredentialsRelativeURI != "" || role.Container.CredentialsFullURI != "":
	case strings.EqualFold(env("AWS_EC2_METADATA_DISABLED"), "true"):
		return nil, errors.New("the target asks for an IAM role, but AWS_EC2_METADATA_DISABLED is set, " +
			"and the environment names no other source of role credentials")
	default:
		role.Endpoint = strings.TrimSuffix(env("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	}
	return credentials.New(role), nil
}
