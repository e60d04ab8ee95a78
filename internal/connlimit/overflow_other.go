//go:build !linux

package connlimit

import (
	"context"
	"errors"
	"net"
)

func listenOverflow(context.Context, net.Listener) (overflow, error) {
	return nil, errors.ErrUnsupported
}
