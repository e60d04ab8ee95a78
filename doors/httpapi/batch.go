package httpapi

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/callers"
	"github.com/ballastdb/ballast/doors/issuetime"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/unindexed"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// maxBatch is how many requests a batch may have.
const maxBatch = 1000

func batch(path, name, summary string) route {
	return route{method: http.MethodPost, path: path, name: name, summary: summary, schema: "BatchAnswer", serve: (*call).batch}
}

// batchAnswer has the status and the body of the answer to each request of a batch.
type batchAnswer []any

// item is one request of a batch. It takes the same steps as call.change.
type item struct {
	call
	results []*ballastv1.Result
	err     error
}

// batch serves independent changes. Each gets the answer that it would get by itself.
func (c *call) batch() (any, error) {
	body, err := c.body(maxBatchBody)
	if err != nil {
		return nil, err
	}
	if err := c.awaitTurn(); err != nil {
		return nil, err
	}
	requests, err := readBatch(body)
	if err != nil {
		return nil, err
	}
	c.r = c.r.WithContext(unindexed.WithoutRetry(c.r.Context()))
	items := make([]item, len(requests))
	forEach(len(items), func(i int) {
		items[i].call = *c
		items[i].err = items[i].contain(func() error { return items[i].read(requests[i]) })
	})
	calls := callsFor(items)
	forEach(len(calls), func(i int) { c.submitTogether(calls[i]) })
	if slices.ContainsFunc(items, func(it item) bool { return callers.IsShed(it.err) }) {
		c.config.failed(c.r, callfailures.Overloaded)
	}
	c.awaitTurnToAnswer()
	answers := make(batchAnswer, len(items))
	forEach(len(items), func(i int) { answers[i] = items[i].answer() })
	return answers, nil
}

// readBatch returns the properties of each request of a batch, or nil for one that is no object.
func readBatch(body []byte) (requests [][]rawProperty, err error) {
	fields, isList := 0, false
	err = decodeObject(body, "", func(d *decoder) {
		d.each(func() {
			name, _ := unquote(d.value())
			fields++
			if isList = name == "requests" && d.tokens.PeekKind() == '['; isList {
				requests = readRequests(d)
			} else {
				d.value()
			}
		})
	})
	switch {
	case err != nil:
		return nil, err
	case fields != 1 || !isList:
		return nil, invalid("requests", `expected {"requests": [%s, ...]}`, exampleItem)
	case len(requests) > maxBatch:
		return nil, invalid("requests", "there are more than %d: send several batches", maxBatch)
	case len(requests) == 0:
		return nil, invalid("requests", "the list is empty")
	}
	return requests, nil
}

// readRequests reads the list of a batch. It keeps at most one request more than maxBatch.
func readRequests(d *decoder) (requests [][]rawProperty) {
	d.each(func() {
		switch {
		case len(requests) > maxBatch:
			d.value()
		case d.tokens.PeekKind() == '{':
			requests = append(requests, d.properties())
		default:
			d.value()
			requests = append(requests, nil)
		}
	})
	return requests
}

const exampleItem = `{"path": "/v1/debits", "key": "invoice-17", "body": {"account": "alice", "amount": "5.00"}}`

// read makes the operations of the item.
func (it *item) read(request []rawProperty) error {
	body, err := it.readEnvelope(request)
	if err != nil {
		return err
	}
	return it.prepare(body)
}

// readEnvelope reads what a single request has in its path and its headers, and returns the body.
func (it *item) readEnvelope(request []rawProperty) ([]byte, error) {
	if request == nil {
		return nil, invalid("", "expected a request such as %s", exampleItem)
	}
	err := checkNames(request, "")
	if err != nil {
		return nil, err
	}
	path, body := "", []byte("{}")
	for _, field := range request {
		switch value := field.value; field.name {
		case "path":
			path, err = headerText(field.name, value)
		case "key":
			it.givenKey, err = headerText(field.name, value)
		case "attempt":
			if it.givenAttempt, err = headerText(field.name, value); err != nil { // it may be a number
				it.givenAttempt, err = string(value), nil
			}
		case "body":
			body = value
		default:
			err = invalid(field.name, "there is no such field; the fields are: path, key, attempt, body")
		}
		if err != nil {
			return nil, err
		}
	}
	switch it.route, it.pathValues = changeAt(path); {
	case it.route == nil:
		return nil, invalid("path", "%.200q is not the path of a route that submits operations, such as /v1/debits", path)
	case it.givenKey == "":
		return nil, invalid("key", "it is missing: each request of a batch needs an idempotency key of its own")
	case int64(len(body)) > it.route.maxBody:
		return nil, tooLarge(it.route.maxBody)
	}
	return body, nil
}

// headerText reads a field that a single request has among its headers. It follows their rules, so
// that a key names the same operation in both forms.
func headerText(name string, value []byte) (string, error) {
	text, isText := unquote(value)
	if !isText && string(value) != "null" {
		return "", invalid(name, "expected a text, found %.40s", value)
	}
	if isText && hasHalfCharacter(value) {
		return "", halfCharacter(name)
	}
	if strings.ContainsFunc(text, func(c rune) bool { return c < ' ' && c != '\t' || c == 0x7f }) {
		return "", invalid(name, "it has a control character")
	}
	return strings.Trim(text, " \t"), nil
}

// changeRoutes returns the routes that submit operations, by their paths.
var changeRoutes = sync.OnceValue(func() map[string]*route {
	byPath := map[string]*route{}
	for _, r := range routes() {
		if r.readOperations != nil && !r.isPreview() {
			byPath[r.path] = &r
		}
	}
	return byPath
})

// changeAt returns the route that submits operations at a path, and the ids in the path. It returns
// nil if there is none.
func changeAt(path string) (*route, map[string]string) {
	if r := changeRoutes()[path]; r != nil && len(r.named) == 0 {
		return r, nil
	}
	if strings.ContainsAny(path, "?#") {
		return nil, nil
	}
	for _, r := range changeRoutes() {
		if values, matches := matchPath(r.path, path); matches {
			return r, values
		}
	}
	return nil, nil
}

// matchPath returns what a path has in place of the braces of a pattern.
func matchPath(pattern, path string) (values map[string]string, matches bool) {
	if !strings.HasSuffix(path, pattern[strings.LastIndexByte(pattern, '}')+1:]) {
		return nil, false
	}
	wanted, found := strings.Split(pattern, "/"), strings.Split(path, "/")
	values = map[string]string{}
	return values, slices.EqualFunc(wanted, found, func(wanted, found string) bool {
		if !strings.HasPrefix(wanted, "{") {
			return wanted == found
		}
		id, err := url.PathUnescape(found)
		values[strings.Trim(wanted, "{}")] = id
		return err == nil && id != ""
	})
}

// callsFor divides the items that could be read into calls of the client library, one for each kind
// of operation and for each group. A cluster that is low on memory delays calls that open accounts,
// and payments must not wait with them.
func callsFor(items []item) (calls [][]*item) {
	byRoute := map[*route][]*item{}
	for i := range items {
		switch it := &items[i]; {
		case it.err != nil:
		case it.route.isGroup():
			calls = append(calls, []*item{it})
		default:
			byRoute[it.route] = append(byRoute[it.route], it)
		}
	}
	return slices.AppendSeq(calls, maps.Values(byRoute))
}

// submitTogether submits the operations of several items in one call.
//
// One item can make that call fail, for example if the caller may not use its account. Then each
// item is submitted by itself. That is a retry, because it has the same ids. A call that was shed,
// or whose caller has left, is not repeated.
func (c *call) submitTogether(ready []*item) {
	var failure error
	if len(ready) > 1 {
		ops := make([]*ballastv1.Operation, 0, len(ready))
		for _, it := range ready {
			ops = append(ops, it.ops...)
		}
		var results []*ballastv1.Result
		failure = ready[0].contain(func() (err error) {
			results, err = issuetime.Submit(c.r.Context(), c.client, ops...)
			return err
		})
		if failure == nil {
			for _, it := range ready {
				it.results, results = results[:len(it.ops)], results[len(it.ops):]
			}
			return
		}
	}
	isFinal := callers.IsShed(failure) || failure != nil && errors.Is(c.r.Context().Err(), context.Canceled)
	forEach(len(ready), func(i int) {
		it := ready[i]
		it.err = failure
		if !isFinal {
			it.err = it.contain(func() (err error) { it.results, err = it.submit(); return err })
		}
		// A try that did nothing says nothing about the one before it.
		if it.err != nil && errors.Is(failure, client.ErrUnknownOutcome) {
			cause := failure
			if errors.Is(it.err, client.ErrPanic) {
				cause = client.ErrPanic
			} else if errors.Is(failure, client.ErrPanic) {
				cause = client.ErrUnavailable // the bug was another item's
			}
			it.err = &client.UnknownOutcomeError{IDs: []string{it.key}, Cause: cause}
		}
	})
}

// answer returns the status and the body of the item's answer.
func (it *item) answer() object {
	var body any
	if it.err == nil {
		it.err = it.contain(func() (err error) { body, err = it.outcome(it.results); return err })
	}
	status := http.StatusOK
	if it.err != nil {
		p := answerTo(it.err)
		status, body = p.status, p.body()
	}
	return object{{"status", status}, {"replayed", it.results != nil && it.results[0].GetReplayed()}, {"body", body}}
}

// forEach calls do for 0 to n-1, so that a call that waits does not delay the others. Each
// goroutine starts one more, which runs only when a processor is free. So calls that do not wait
// share a few goroutines, and calls that wait get one each.
func forEach(n int, do func(i int)) {
	var next atomic.Int64
	var workers panics.Group
	var work func()
	work = func() {
		if next.Load() < int64(n-1) {
			workers.Go(work)
		}
		for i := next.Add(1) - 1; i < int64(n); i = next.Add(1) - 1 {
			do(int(i))
		}
	}
	workers.Run(work)
	workers.Wait()
}
