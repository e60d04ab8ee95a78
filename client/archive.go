package client

import ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"

// Archive returns the service from which `ballast archive run` copies, on the member at endpoint.
// Its calls are plain gRPC: they have no retries and no timeout of their own. If the member is
// silent before its first message while another member answers, a call fails as UNAVAILABLE.
func (o *Operator) Archive(endpoint string) (ballastv1.ArchiveServiceClient, error) {
	l, err := o.c.links.atMember(endpoint)
	if err != nil {
		return nil, failureHere(endpoint, err).asError()
	}
	return ballastv1.NewArchiveServiceClient(l.movable()), nil
}
