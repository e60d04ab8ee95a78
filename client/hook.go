package client

import (
	"context"
	"errors"
	"path"

	"google.golang.org/protobuf/proto"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Call describes a call for a Hook.
type Call struct {
	// Name is the kind of a single operation, such as "Debit" or "CaptureHold", or "Submit" for
	// several. For a read it is the method of the wire, such as "GetAccounts".
	Name string
	// ID is the id of the first operation. It is empty for a read.
	ID string
	// Account is the account that a single operation or a read names, if any. For a transfer it is
	// the one that pays.
	Account string
	// Operations are those of a change. Do not modify them.
	Operations []*ballastv1.Operation
}

// Hook runs around a call with all its retries, in the caller's goroutine and with the caller's
// context. It must call next once, with ctx or a context derived from it, and return its error. If
// operations were refused, that error is the first *RefusedError. A hook cannot change the outcome.
//
// It sees changes, reads and each page of a list. It does not see streams, such as Watch and
// reports, the calls of Operator, or a call with an invalid argument, which is never sent.
type Hook func(ctx context.Context, call Call, next func(context.Context) error) error

// WithHook runs hook around each call, for traces and metrics. gRPC's interceptors cannot do that,
// because concurrent calls share a request. docs/guides/go.md connects it to OpenTelemetry.
func WithHook(hook Hook) Option { return func(c *config) { c.hook = hook } }

var errNotCalled = errors.New("the hook did not call next")

// around runs do inside the hook, if there is one, and returns the error of do.
func (hook Hook) around(ctx context.Context, call Call, do func(context.Context) error) error {
	if hook == nil {
		return do(ctx)
	}
	var err error
	called := false
	ofHook := hook(ctx, call, func(ctx context.Context) error {
		if !called {
			called = true
			err = do(ctx)
		}
		return err
	})
	if !called {
		return &NotDoneError{Cause: errors.Join(errNotCalled, ofHook)}
	}
	return err
}

// submitInHook is submitPrepared for a client with a hook.
func (c *Client) submitInHook(ctx context.Context, ops []*ballastv1.Operation) (results []*ballastv1.Result, err error) {
	call := Call{Name: "Submit", ID: ops[0].GetId(), Operations: ops}
	if len(ops) == 1 {
		kind := ops[0].ProtoReflect().Get(kindOf(ops[0])).Message()
		call.Name, call.Account = string(kind.Descriptor().Name()), accountIn(kind.Interface())
	}
	err = c.config.hook.around(ctx, call, func(ctx context.Context) (err error) {
		if results, err = c.submitPrepared(ctx, ops); err != nil {
			return err
		}
		return firstRefusal(ops, results)
	})
	if results != nil {
		return results, nil
	}
	return nil, err
}

// accountsInHook is accounts for a client with a hook.
func (c *Client) accountsInHook(ctx context.Context, ids []string, r *readConfig) (answer *ballastv1.GetAccountsResponse, err error) {
	call := Call{Name: "GetAccounts"}
	if len(ids) == 1 {
		call.Account = ids[0]
	}
	err = c.config.hook.around(ctx, call, func(ctx context.Context) (err error) {
		answer, err = c.accounts(ctx, ids, r)
		return err
	})
	return answer, err
}

// readInHook makes a unary call that changes nothing.
func (c *Client) readInHook(ctx context.Context, stale bool, method string, request, answer proto.Message) error {
	return c.config.hook.around(ctx, Call{Name: path.Base(method), Account: accountIn(request)}, func(ctx context.Context) error {
		return c.read(ctx, stale, func(ctx context.Context, l *link) error { return l.conn.Invoke(ctx, method, request, answer) })
	})
}

// repeatInHook makes a call that is harmless when done twice.
func (c *Client) repeatInHook(ctx context.Context, name string, ask callFunc) error {
	return c.config.hook.around(ctx, Call{Name: name}, func(ctx context.Context) error { return c.repeat(ctx, ask) })
}

func accountIn(message proto.Message) string {
	switch m := message.(type) {
	case interface{ GetAccount() string }:
		return m.GetAccount()
	case interface{ GetDebitAccount() string }:
		return m.GetDebitAccount()
	}
	return ""
}
