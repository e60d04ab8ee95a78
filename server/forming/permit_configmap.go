package forming

import (
	"context"
	"errors"
	"regexp"

	"github.com/ballastdb/ballast/internal/kube"
)

// spentKey is the key of a ConfigMap's data that has the record.
const spentKey = "spent"

// objectName matches the names that Kubernetes allows for a ConfigMap.
var objectName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$`)

// configMap is a permit in the pod's own namespace.
type configMap struct {
	name    string
	connect func() (*kube.Client, error)
}

func (c *configMap) read(ctx context.Context) (string, error) {
	_, object, err := c.get(ctx)
	return object.Data[spentKey], err
}

// writeIfEmpty relies on the API server to refuse an update of an object that has changed since it
// was read. It also makes the ConfigMap immutable, so that no tool can empty it again.
func (c *configMap) writeIfEmpty(ctx context.Context, content string) (string, error) {
	client, object, err := c.get(ctx)
	if found := object.Data[spentKey]; err != nil || found != "" {
		return found, err
	}
	object.Data, object.Immutable = map[string]string{spentKey: content}, true
	return content, client.Update(ctx, kube.ConfigMaps, object)
}

func (c *configMap) get(ctx context.Context) (*kube.Client, kube.Object, error) {
	client, err := c.connect()
	if err != nil {
		return nil, kube.Object{}, err
	}
	object, err := client.Get(ctx, kube.ConfigMaps, c.name)
	if errors.Is(err, kube.ErrNotFound) {
		err = ErrPermitMissing
	}
	return client, object, err
}
