package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// These fields are numbers on the wire, and take names too.
var (
	codeField    = operation.Fields().ByName("code")
	watchedCodes = (&ballastv1.WatchFilter{}).ProtoReflect().Descriptor().Fields().ByName("codes")
	codeSchema   = object{{"oneOf", []object{number, text}}}
)

// readCode sets the code of an operation. A name is passed on, because the leader looks it up.
func readCode(m protoreflect.Message, value json.RawMessage, path string) error {
	given, quoted := unquote(value)
	if !quoted { // true would be a name
		v, err := scalar(codeField, value, path)
		if err == nil {
			m.Set(codeField, v)
		}
		return err
	}
	op, err := m.Interface().(*ballastv1.Operation), error(nil)
	if op.Code, op.CodeName, err = limits.ParseCode(given); err != nil {
		return invalid(path, "%v", err)
	}
	return nil
}

// codeNameIn returns the name of a code that a JSON value has.
func codeNameIn(value json.RawMessage) (string, bool) {
	name, quoted := unquote(value)
	return name, quoted && limits.CheckCodeName(name) == nil
}

// addNamedCodes adds the numbers behind names to the filter of a feed.
func (c *call) addNamedCodes(filter *ballastv1.WatchFilter, names []string) error {
	if len(names) == 0 {
		return nil
	}
	if filter.GetLedger() == "" {
		return invalid("ledger", "it is missing, and is needed to look up the names in codes")
	}
	known, err := c.client.Codes(c.r.Context(), filter.GetLedger())
	if err != nil && !errors.Is(err, client.ErrUnknownLedger) {
		return err
	}
	for _, name := range names {
		code, err := known.Number(name)
		if err != nil {
			return notFound("unknown_code", fmt.Sprintf("Ledger %q has no code named %q.", filter.GetLedger(), name))
		}
		filter.Codes = append(filter.Codes, code)
	}
	return nil
}

func (c *call) nameCode() (any, error) {
	r := &ballastv1.NameCodeRequest{}
	if err := c.readRequest(r); err != nil {
		return nil, err
	}
	return named(c.client.NameCode(c.r.Context(), r.GetLedger(), r.GetCode(), r.GetName()))
}

func (c *call) renameCode() (any, error) {
	r := &ballastv1.RenameCodeRequest{}
	if err := c.readRequest(r); err != nil {
		return nil, err
	}
	return named(c.client.RenameCode(c.r.Context(), r.GetLedger(), r.GetName(), r.GetNewName()))
}

// named returns the answer to a change of a code's name.
func named(code *ballastv1.NamedCode, err error) (any, error) {
	said, _ := errors.AsType[*client.StatusError](err)
	switch {
	case err == nil:
		return object{{"code", render(code.ProtoReflect())}}, nil
	case errors.Is(err, client.ErrUnknownLedger):
		return nil, notFound("unknown_ledger", "There is no such ledger. Nothing was done.")
	case errors.Is(err, client.ErrCodeTaken):
		return nil, &problem{http.StatusConflict, "code_taken", said.Message, nil}
	case explain(err).status == http.StatusServiceUnavailable:
		return nil, &problem{http.StatusServiceUnavailable, "unavailable", "The name may or may not have been set: repeat the request.", nil}
	}
	return nil, err
}
