package httpapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// call is one request being served.
type call struct {
	w      http.ResponseWriter
	r      *http.Request
	route  *route
	config *Config
	places *places
	token  string         // the caller's
	client *client.Client // the caller's client

	// givenKey and givenAttempt are what the caller sent for a change, or empty.
	givenKey, givenAttempt string
	// pathValues are the ids in the path of a request in a batch. r and w are those of the batch.
	pathValues map[string]string

	// key is the id of a change. scalesOfOps has the scale of each of its operations, and created
	// those of what the operations create.
	key         string
	ops         []*ballastv1.Operation
	scalesOfOps []*uint32
	created     map[opinfo.Name]*uint32
}

// body reads a JSON object. An empty body counts as an empty object.
func (c *call) body(limit int64) ([]byte, error) {
	data, err := io.ReadAll(http.MaxBytesReader(c.w, c.r.Body, limit))
	var long *http.MaxBytesError
	switch {
	case errors.As(err, &long):
		return nil, tooLarge(limit)
	case err != nil:
		return nil, invalid("", "the body is incomplete: %v", err)
	case !utf8.Valid(data):
		return nil, invalid("", "the body is not UTF-8")
	case len(bytes.TrimSpace(data)) == 0:
		return []byte("{}"), nil
	}
	return data, nil
}

func tooLarge(limit int64) error {
	return &problem{http.StatusRequestEntityTooLarge, "too_large", fmt.Sprintf("The body has more than %d bytes.", limit), nil}
}

// readPath sets the fields that the path contains.
func (c *call) readPath(r *reader, m protoreflect.Message) error {
	for _, fd := range c.route.named {
		value, inBatch := c.pathValues[string(fd.Name())]
		if !inBatch {
			value = c.r.PathValue(string(fd.Name()))
		}
		if err := r.text(m, fd, value); err != nil {
			return err
		}
	}
	return nil
}

// readRequest fills the request of the route's call from the path, and from the query or the body.
func (c *call) readRequest(request proto.Message) error {
	r, m := &reader{}, request.ProtoReflect()
	if err := c.readPath(r, m); err != nil {
		return err
	}
	if c.r.Method == http.MethodPost {
		body, err := c.body(maxBody)
		if err != nil {
			return err
		}
		if err := r.object(body, "", target{m, c.route.input}); err != nil {
			return err
		}
	} else if err := c.readQuery(r, target{m, c.route.input}); err != nil {
		return err
	}
	if err := c.unquoteIDs(m); err != nil || len(r.amounts) == 0 {
		return err
	}
	scale, err := c.scaleOfNames(opinfo.NamesIn(m))
	if err != nil {
		return err
	}
	return r.setAmounts(scale)
}

// readQuery reads the query of the URL. Parameters that may be repeated become lists.
func (c *call) readQuery(r *reader, into ...target) error {
	query, err := url.ParseQuery(c.r.URL.RawQuery)
	if err != nil {
		return invalid("", "the URL cannot be read: %v", err)
	}
	into = withSelection(query, into)
	for name, texts := range query {
		fd := fieldNamed(name, into)
		// An unset variable must not select everything. Only the first page has an empty token.
		if fd != nil && name != "page_token" && slices.Contains(texts, "") {
			return invalid(name, "it is empty: send a value, or leave the parameter out")
		}
		if fd == selectedLabels {
			if err := selectLabels(texts, into); err != nil {
				return err
			}
			continue
		}
		if fd != nil && !isFreeText(fd) {
			if err := checkUTF8(name, texts...); err != nil {
				return err
			}
		}
		var given any = texts[0]
		if fd != nil && fd.IsList() {
			given = texts
		} else if len(texts) > 1 {
			return invalid(name, "it is given twice")
		}
		value, err := json.Marshal(given)
		if err != nil {
			return err
		}
		if err := r.property(name, value, "", into); err != nil {
			return err
		}
	}
	return nil
}

// fieldNamed returns the field with this name in one of the targets, or nil.
func fieldNamed(name string, in []target) protoreflect.FieldDescriptor {
	for _, t := range in {
		for _, fd := range t.fields {
			if nameOf(fd) == name {
				return fd
			}
		}
	}
	return nil
}

// text sets a field from a text in the URL.
func (r *reader) text(m protoreflect.Message, fd protoreflect.FieldDescriptor, text string) error {
	if err := checkUTF8(string(fd.Name()), text); err != nil {
		return err
	}
	return r.field(m, fd, appendText(nil, text), string(fd.Name()))
}

// pass makes the route's call and returns its answer.
func (c *call) pass() (any, error) {
	rpc := c.route.rpc
	request, answer := made(rpc.Input()).Interface(), made(rpc.Output())
	if err := c.readRequest(request); err != nil {
		return nil, err
	}
	method := "/" + string(rpc.Parent().FullName()) + "/" + string(rpc.Name())
	if err := c.client.Read(c.r.Context(), method, request, answer.Interface()); err != nil {
		return nil, err
	}
	var options []client.ReadOption
	if asked, is := request.(interface{ GetConsistency() ballastv1.Consistency }); is {
		options = freshness(asked.GetConsistency())
	}
	return c.writer(options...).message(answer, nil), nil
}

// writer returns a writer that looks up the scales of accounts. The answer to a stale read passes
// its options, because it must not wait for a leader.
func (c *call) writer(options ...client.ReadOption) *writer {
	return &writer{scaleOf: func(account string) *uint32 {
		scale, _ := c.scaleOfAccount(account, options...) // without it, the answer still has the minor units
		return scale
	}}
}

// account reads one account.
func (c *call) account() (any, error) {
	request := &ballastv1.GetAccountsRequest{}
	if err := c.readQuery(&reader{}, target{request.ProtoReflect(), c.route.input}); err != nil {
		return nil, err
	}
	account, err := c.client.Account(c.r.Context(), c.r.PathValue("id"), freshness(request.GetConsistency())...)
	if err != nil {
		return nil, err
	}
	return render(account.ProtoReflect()), nil
}

func freshness(wanted ballastv1.Consistency) []client.ReadOption {
	if wanted == ballastv1.Consistency_CONSISTENCY_STALE {
		return []client.ReadOption{client.Stale()}
	}
	return nil
}

// operationByID returns the outcome of an operation, with its entry if it took effect.
func (c *call) operationByID() (any, error) {
	request := &ballastv1.GetOperationRequest{}
	if err := c.readRequest(request); err != nil {
		return nil, err
	}
	options := freshness(request.GetConsistency())
	answer, err := c.client.Operation(c.r.Context(), request.GetId(), options...)
	if err != nil {
		return nil, err
	}
	var scale *uint32
	if r := answer.GetResult(); r.GetSequence() > 0 && opinfo.Applied(r) {
		if answer.GetEntry() == nil { // before cluster version 2, or the asked member lacks it
			answer.Entry, _ = c.client.Entry(c.r.Context(), r.GetSequence(), options...)
		}
		if entry := answer.GetEntry(); entry != nil {
			scale = &entry.Scale
			r.Amount = cmp.Or(r.GetAmount(), entry.GetAmount()) // most results leave out what was asked for
		}
	}
	return c.writer(options...).message(answer.ProtoReflect(), scale), nil
}
