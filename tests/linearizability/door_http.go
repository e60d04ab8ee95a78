package linearizability

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/linearizability/history"
)

// routes has the path of each kind of operation. A lease has none: its route chooses the top-ups,
// and takes no id.
var routes = map[protoreflect.Name]string{
	"credit": "/credits", "debit": "/debits", "transfer": "/transfers", "transfer_up_to": "/partial-debits",
	"bounded_change": "/bounded-changes", "reverse": "/reversals", "refund": "/refunds", "charge": "/charges",
	"hold": "/holds", "capture_hold": "/holds/{hold}/capture", "void_hold": "/holds/{hold}/void", "extend_hold": "/holds/{hold}/extend",
	"create_grant": "/grants", "extend_grant": "/grants/{grant}/extend", "revoke_grant": "/grants/{grant}/revoke",
	"set_allowance":     "/accounts/{account}/allowance",
	"set_top_up_policy": "/accounts/{account}/top-up-policy", "settle_top_up": "/top-ups/{top_up}/settle",
	"create_ledger": "/ledgers", "create_account": "/accounts", "close_account": "/accounts/{account}/close",
	"set_limits": "/accounts/{account}/limits", "set_frozen": "/accounts/{account}/frozen", "set_velocity": "/accounts/{account}/caps",
	"set_low_balance": "/accounts/{account}/low-balance", "payout": "/payouts", "chargeback": "/chargebacks",
	"add_extra": "/accounts/{account}/caps/extra", "set_labels": "/accounts/{account}/labels",
	"set_ledger_limits": "/ledgers/{ledger}/limits", "write_off": "/write-offs",
}

// httpDoor is one member's HTTP with JSON.
type httpDoor struct {
	url    string
	client *http.Client
}

func newHTTPDoor(address string, dial dialFunc) *httpDoor {
	transport := &http.Transport{MaxIdleConnsPerHost: workers, DialContext: dial}
	return &httpDoor{url: "http://" + address + "/v1", client: &http.Client{Transport: transport}}
}

func (d *httpDoor) close() { d.client.CloseIdleConnections() }

func (*httpDoor) name() history.Door { return history.HTTP }

func (*httpDoor) carries(ops []*ballastv1.Operation) bool {
	return !slices.ContainsFunc(ops, func(op *ballastv1.Operation) bool { return routes[kindOf(op).Name()] == "" })
}

// httpAnswer has the fields of an operation that took effect, of a group, and of a problem.
type httpAnswer struct {
	Attempt     uint32
	Replayed    bool
	Sequence    uint64
	Amount      int64 `json:"amount_units,string"`
	Uncharged   int64 `json:"uncharged_units,string"`
	Posted      int64 `json:"posted_units,string"`
	PayeePosted int64 `json:"credit_posted_units,string"`
	Available   int64 `json:"available_units,string"`
	Asked       int64 `json:"asked_units,string"`
	Operations  []httpAnswer
	Code, Field string
}

func (d *httpDoor) change(ctx context.Context, call *history.Call) {
	ops := call.Operations
	path, body := requestOf(ops)
	status, text, err := d.ask(ctx, http.MethodPost, path, body, http.Header{
		"Idempotency-Key": {ops[0].GetId()}, "Idempotency-Attempt": {fmt.Sprint(ops[0].GetAttempt())},
	})
	if err != nil {
		call.Outcome, call.Error = outcomeOfNetwork(err), err.Error()
		return
	}
	var answer httpAnswer
	call.Error = fmt.Sprintf("%d %s", status, text)
	switch err := json.Unmarshal(text, &answer); {
	case err != nil:
		call.Outcome = history.Garbled
	case status == http.StatusOK && len(ops) == 1:
		call.Outcome, call.Error, call.Results = history.Answered, "", []*ballastv1.Result{answer.applied(ops[0])}
	case status == http.StatusOK && len(answer.Operations) == len(ops):
		call.Outcome, call.Error = history.Answered, ""
		for i, op := range ops {
			call.Results = append(call.Results, answer.Operations[i].applied(op))
		}
	case status == http.StatusGatewayTimeout:
		call.Outcome = history.Unknown
	case answer.Attempt != 0:
		call.Outcome, call.Error, call.Results = history.Answered, "", answer.refused(len(ops))
	case status == http.StatusNotFound && strings.HasPrefix(answer.Code, "unknown_"):
		call.Outcome, call.NotFound = history.NotDone, true
	case status == http.StatusTooManyRequests, status == http.StatusServiceUnavailable:
		call.Outcome = history.NotDone
	default:
		call.Outcome = history.Garbled
	}
}

func (a *httpAnswer) applied(op *ballastv1.Operation) *ballastv1.Result {
	r := &ballastv1.Result{
		Code: ballastv1.ResultCode_RESULT_CODE_APPLIED, Attempt: a.Attempt, Replayed: a.Replayed, Sequence: a.Sequence,
		Amount: a.Amount, DebitPosted: a.Posted, CreditPosted: a.Posted, Available: a.Available, Uncharged: &a.Uncharged,
	}
	if opinfo.LayoutOf(op) == opinfo.TransferResult {
		r.CreditPosted = a.PayeePosted
	}
	return r
}

func (a *httpAnswer) refused(count int) []*ballastv1.Result {
	place := 0
	_, _ = fmt.Sscanf(a.Field, "operations[%d]", &place) // only the refusal of a group has one
	results := slices.Repeat([]*ballastv1.Result{{Code: ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED, Attempt: a.Attempt}}, count)
	results[place] = &ballastv1.Result{Code: codeNamed(a.Code), Attempt: a.Attempt, Asked: a.Asked, Available: a.Available}
	return results
}

func codeNamed(name string) ballastv1.ResultCode {
	return ballastv1.ResultCode(ballastv1.ResultCode_value["RESULT_CODE_"+strings.ToUpper(name)])
}

// requestOf returns the path and the body of a change.
func requestOf(ops []*ballastv1.Operation) (path string, body map[string]any) {
	var group []any
	for _, op := range ops {
		kind := kindOf(op)
		path, body = routes[kind.Name()], jsonOf(op.ProtoReflect().Get(kind).Message())
		if op.GetIfVersion() != 0 {
			body["if_version"] = op.GetIfVersion()
		}
		if len(op.GetIfLabels()) > 0 {
			body["if_labels"] = op.GetIfLabels()
		}
		if op.GetCode() != 0 {
			body["code"] = op.GetCode()
		}
		group = append(group, map[protoreflect.Name]any{kind.Name(): body})
	}
	if len(ops) > 1 {
		return "/groups", map[string]any{"operations": group}
	}
	for name, value := range body {
		if strings.Contains(path, "{"+name+"}") {
			path = strings.Replace(path, "{"+name+"}", url.PathEscape(value.(string)), 1)
			delete(body, name)
		}
	}
	return path, body
}

// jsonOf returns the fields of a message that are set or required, and all its lists.
func jsonOf(m protoreflect.Message) map[string]any {
	object, fields := map[string]any{}, m.Descriptor().Fields()
	off := fields.ByName("off") != nil && m.Has(fields.ByName("off"))
	for i := range fields.Len() {
		field := fields.Get(i)
		if m.Has(field) || field.IsList() || !off && opinfo.OfField(field).Has(opinfo.Required) {
			object[string(field.Name())] = jsonValue(field, m.Get(field))
		}
	}
	return object
}

func jsonValue(field protoreflect.FieldDescriptor, v protoreflect.Value) any {
	switch class := opinfo.OfField(field).Class(); {
	case field.IsMap():
		labels := map[string]string{}
		for key, value := range v.Map().Range {
			labels[key.String()] = value.String()
		}
		return labels
	case field.IsList():
		list := []any{}
		for i := range v.List().Len() {
			if element := v.List().Get(i); field.Message() != nil {
				list = append(list, jsonOf(element.Message()))
			} else {
				list = append(list, element.Interface())
			}
		}
		return list
	case field.Message() != nil:
		return jsonOf(v.Message())
	case field.Enum() != nil:
		name := string(field.Enum().Values().ByNumber(v.Enum()).Name())
		return strings.ToLower(name[strings.LastIndexByte(name, '_')+1:])
	case class == opinfo.Money:
		return amount.Format(v.Int(), scale)
	case class == opinfo.Duration:
		return time.Duration(v.Int()).String()
	case class == opinfo.Instant:
		return time.Unix(0, v.Int()).UTC()
	}
	return v.Interface()
}

func (d *httpDoor) read(ctx context.Context, accounts []string) (*history.Read, error) {
	status, text, err := d.ask(ctx, http.MethodGet, "/balances?"+url.Values{"ids": accounts}.Encode(), nil, http.Header{})
	if err != nil {
		return nil, err
	}
	var answer struct {
		Accounts []struct {
			ID           string
			Posted       int64 `json:"posted_units,string"`
			Held         int64 `json:"held_units,string"`
			Available    int64 `json:"available_units,string"`
			Version      uint64
			LastSequence uint64 `json:"last_sequence"`
			Labels       map[string]string
		}
		Unknown []string
		State   struct{ Index uint64 }
	}
	if status != http.StatusOK || json.Unmarshal(text, &answer) != nil {
		return nil, fmt.Errorf("%d %s", status, text)
	}
	read := &history.Read{Unknown: answer.Unknown, Index: answer.State.Index}
	for _, a := range answer.Accounts {
		read.Accounts = append(read.Accounts, &ballastv1.Account{
			Id: a.ID, Posted: a.Posted, Held: a.Held, Available: a.Available, Version: a.Version, LastSequence: a.LastSequence,
			Labels: a.Labels,
		})
	}
	return read, nil
}

func (d *httpDoor) ask(ctx context.Context, method, path string, body map[string]any, header http.Header) (int, []byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, d.url+path, nil)
	if err != nil {
		return 0, nil, err
	}
	if request.Header = header; body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return 0, nil, err
		}
		// Without GetBody, net/http cannot send the request again by itself. If it did, a failure
		// to connect would not mean that nothing was done.
		request.Body, request.ContentLength = io.NopCloser(bytes.NewReader(text)), int64(len(text))
	}
	response, err := d.client.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, text, err
}
