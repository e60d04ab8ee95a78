package httpapi

import (
	"net/http"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// routes returns the result of listRoutes. The command line imports this package for webhooks, so
// the list is built at its first use. init sets the variable, because the routes' handlers use it.
var routes func() []route

func init() { routes = sync.OnceValue(listRoutes) }

// listRoutes lists all that is served except the description itself. A kind of operation needs
// one row of change, and a call of any service one row of read. Members, settings and backups are
// managed with the command line only.
//
// grpc-gateway does not fit here. It writes amounts in minor units, which a program that works with
// '5.00' misreads. And it answers refusals with status 200, because on the wire they are results.
func listRoutes() []route {
	return []route{
		change("/v1/ledgers", "create_ledger", "createLedger", "Creates a ledger."),
		read("/v1/ledgers", "MoneyService.ListLedgers", "listLedgers", "Lists the ledgers that the caller may use.").without("name"),
		change("/v1/ledgers/{ledger}/limits", "set_ledger_limits", "setLedgerLimits",
			"States or removes the debt limit for those accounts of a ledger that state none."),
		read("/v1/ledgers/{ledger}/codes", "CodeService.ListCodes", "listCodes", "Lists the codes of a ledger that have a name."),
		read("/v1/ledgers/{ledger}/codes", "CodeService.NameCode", "nameCode",
			"Gives a code its first name. It is safe to repeat.").posted().servedBy((*call).nameCode),
		read("/v1/ledgers/{ledger}/codes/rename", "CodeService.RenameCode", "renameCode",
			"Changes the name that is shown for a code. The former name keeps working.").posted().servedBy((*call).renameCode),
		reportRoute("/v1/ledgers/{ledger}/report", "ReportService.ExportReport", "getReport",
			"Adds up a ledger's entries over a period. It has rows only for named accounts, or with top.").servedBy((*call).report),
		reportRoute("/v1/ledgers/{ledger}/revenue", "RevenueService.ExportRevenue", "getRevenue",
			"Adds up what a ledger's customers have paid in a period, and what became of that money.").servedBy((*call).revenue),

		change("/v1/accounts", "create_account", "createAccount", "Opens an account."),
		read("/v1/accounts", "MoneyService.ListAccounts", "listAccounts",
			"Lists all accounts or a selection, in order of id, a page at a time. With below, an empty page may have a next one."),
		accountRoute("/v1/accounts/{id}", "getAccount", "Reads an account with its balance."),
		read("/v1/balances", "MoneyService.GetAccounts", "getAccounts", "Reads several accounts at the same instant."),
		change("/v1/accounts/{account}/labels", "set_labels", "setLabels", "Sets and removes labels of an account. Its other labels stay."),
		change("/v1/accounts/{account}/limits", "set_limits", "setLimits", "Changes an account's floor, ceiling or debt limit."),
		change("/v1/accounts/{account}/frozen", "set_frozen", "setFrozen", "Suspends, freezes or thaws an account."),
		change("/v1/accounts/{account}/caps", "set_velocity", "setCaps",
			"Replaces an account's caps for all charges, or for a set of codes. To leave out a cap, add merge or replace."),
		change("/v1/accounts/{account}/caps/extra", "add_extra", "addExtra", "Adds room to a calendar cap until its present window ends."),
		read("/v1/accounts/{account}/budget", "CreditService.GetBudget", "getBudget",
			"Reads what an account can spend now, and the caps of every level."),
		read("/v1/accounts/{account}/children", "CreditService.ListChildren", "listChildren",
			"Lists the accounts directly below an account, a page at a time."),
		change("/v1/accounts/{account}/low-balance", "set_low_balance", "setLowBalance", "Sets or removes an account's low-balance threshold."),
		change("/v1/accounts/{account}/close", "close_account", "closeAccount", "Closes an empty account forever."),
		statementRoute("/v1/accounts/{account}/statement", "getStatement",
			"Lists an account's entries, newest first, a page at a time. With a filter, an empty page may have a next one."),
		read("/v1/accounts/{account}/past-balance", "MoneyService.GetPastBalance", "getPastBalance",
			"Reads an account's posted balance at a time, or after an entry."),
		periodRoute("/v1/accounts/{account}/usage", "ReportService.GetUsage", "getUsage",
			"Adds up an account's entries over a period, by day, code and child account.").servedBy((*call).usage),
		periodRoute("/v1/accounts/{account}/spenders", "SpenderService.ListSpenders", "listSpenders",
			"Lists the accounts at any depth below an account by what they spent, a page at a time.").servedBy((*call).spenders),
		periodRoute("/v1/accounts/{account}/reference-total", "ReferenceService.GetReferenceTotal", "getReferenceTotal",
			"Adds up an account's charges with one reference, and their refunds.").servedBy((*call).referenceTotal),
		periodRoute("/v1/accounts/{account}/reference-totals", "ReferenceService.ListReferenceTotals", "listReferenceTotals",
			"Adds up an account's charges by reference, the largest total first, a page at a time.").servedBy((*call).referenceTotals),
		read("/v1/accounts/{account}/history", "CustomerService.ListHistory", "listHistory",
			"Lists an account's history as its customer should see it, newest first, a page at a time."),
		activityOf("/v1/accounts/{account}/activity", "getActivity",
			"Lists what happened on an account, refusals too, newest first, a page at a time."),
		read("/v1/accounts/{account}/refusals", "SupportService.GetRefusals", "getRefusals",
			"Lists an account's refused operations, newest first, a page at a time."),
		read("/v1/accounts/{account}/holds", "MoneyService.ListHolds", "listHolds",
			"Lists an account's open holds, a page at a time."),
		read("/v1/accounts/{account}/grants", "CreditService.ListGrants", "listGrants",
			"Lists an account's grants in the order in which they are spent."),
		change("/v1/accounts/{account}/allowance", "set_allowance", "setAllowance",
			"Sets, replaces or ends an allowance of an account. To leave out a term that it has, add merge or replace."),
		read("/v1/accounts/{account}/allowance", "CreditService.GetAllowance", "getAllowance",
			"Reads an allowance of an account, and its present period."),
		read("/v1/accounts/{account}/allowances", "AllowanceService.ListAllowances", "listAllowances", "Lists an account's allowances."),
		change("/v1/accounts/{account}/top-up-policy", "set_top_up_policy", "setTopUpPolicy",
			"Sets or removes an account's top-up policy. With merge, it keeps the terms that you leave out."),
		read("/v1/accounts/{account}/top-up-policy", "MoneyService.GetTopUpPolicy", "getTopUpPolicy",
			"Reads an account's top-up policy and the state of its top-ups."),

		change("/v1/credits", "credit", "credit", "Raises an account's balance."),
		change("/v1/debits", "debit", "debit", "Lowers an account's balance, or refuses if less is available."),
		change("/v1/charges", "charge", "createCharge",
			"Books the cost of delivered work, and ends its hold. With a hold, the key is ignored."),
		change("/v1/transfers", "transfer", "transfer", "Moves an amount between two accounts of a ledger."),
		change("/v1/partial-debits", "transfer_up_to", "transferUpTo", "Debits or transfers what is available, up to an amount."),
		change("/v1/bounded-changes", "bounded_change", "boundedChange", "Raises or lowers a balance, but not beyond a bound."),
		change("/v1/refunds", "refund", "refund", "Gives back a charge, or a part of it, by the id that you gave it or its hold."),
		refundReferenceRoute("/v1/accounts/{account}/reference-refund", "refundReference",
			"Gives back what is left of all of an account's charges with one reference. A repeat finishes it, and leaves newer charges alone."),
		previewReferenceRefundRoute("/v1/accounts/{account}/reference-refund/preview", "previewReferenceRefund",
			"Says what the refund of a reference would give back now, or how it would be refused. It changes nothing."),
		change("/v1/reversals", "reverse", "reverse", "Moves back what an entry moved, or a part of it."),
		change("/v1/payouts", "payout", "payout", "Returns cash to a customer. It takes no grant, no held money and no overdraft."),
		change("/v1/write-offs", "write_off", "writeOff", "Writes off what a customer owes. It is no sale and no gift."),
		change("/v1/chargebacks", "chargeback", "chargeback", "Takes back the credit that a disputed payment bought."),
		group("/v1/groups", "submitGroup", "Does several operations together: all take effect or none does."),
		previewRoute("preview", "Says what one operation or a group would do now, or how it would be refused. It changes nothing."),
		batch("/v1/batch", "submitBatch", "Does several independent changes, each with its own key and its own answer."),

		change("/v1/holds", "hold", "createHold", "Sets an amount aside. The hold's id is that of the operation."),
		read("/v1/holds/{id}", "MoneyService.GetHold", "getHold", "Reads a hold."),
		change("/v1/holds/{hold}/capture", "capture_hold", "captureHold", "Debits the held amount, or a part of it."),
		change("/v1/holds/{hold}/void", "void_hold", "voidHold", "Ends a hold: its amount is available again."),
		change("/v1/holds/{hold}/extend", "extend_hold", "extendHold", "Gives a hold more time."),

		change("/v1/grants", "create_grant", "createGrant", "Gives an account credit that can end. The grant's id is that of the operation."),
		read("/v1/grants/{id}", "CreditService.GetGrant", "getGrant", "Reads a grant."),
		change("/v1/grants/{grant}/extend", "extend_grant", "extendGrant", "Gives a grant more time."),
		change("/v1/grants/{grant}/revoke", "revoke_grant", "revokeGrant", "Ends a grant and takes back what is left, or takes back a part."),

		read("/v1/operations/{id}", "MoneyService.GetOperation", "getOperation",
			"Reads the outcome of an operation, by its Idempotency-Key.").servedBy((*call).operationByID),
		read("/v1/entries/{sequence}", "EntryService.GetEntry", "getEntry", "Reads an entry.").without("preview"),
		read("/v1/find", "SupportService.FindEntries", "find", "Finds entries and refusals by operation id or reference, a page at a time."),

		read("/v1/top-ups", "MoneyService.ListTopUps", "listTopUps", "Lists top-ups, a page at a time."),
		read("/v1/top-ups/{id}", "MoneyService.GetTopUp", "getTopUp", "Reads a top-up."),
		read("/v1/top-ups/lease", "MoneyService.LeaseTopUps", "leaseTopUps", "Leases top-ups that are due, to charge for them.").posted(),
		change("/v1/top-ups/{top_up}/settle", "settle_top_up", "settleTopUp", "Reports the outcome of the charge for a top-up."),

		read("/v1/clock", "ClockService.GetClock", "getClock", "Reads the cluster's time."),
		advanceRoute("/v1/clock/advance", "advanceClock", "Moves the clock of a cluster that was created with ballast dev --clock."),

		feed("/v1/feed", "watch", "Sends every change as it takes effect: JSON lines, or server-sent events if asked for."),
	}
}

// route is one kind of request. Its handler and its part of the description use the same fields of
// the wire.
type route struct {
	method, path string
	// name is the operation's name in generated clients. summary is for people.
	name, summary string
	// changes means that it takes an Idempotency-Key, and needsKey that it is described as
	// required.
	changes, needsKey bool
	// request is the wire message that the route stands for: a kind of operation, or the request of
	// rpc. A group and a batch have neither, and a preview has only rpc.
	request protoreflect.MessageDescriptor
	rpc     protoreflect.MethodDescriptor
	// named are the fields in the path's braces. input are the other fields, which come from the
	// query, or for a POST from a JSON object.
	named, input []protoreflect.FieldDescriptor
	// answer is a wire message. If there is none, schema names one of the description.
	answer protoreflect.MessageDescriptor
	schema string
	// streams means that the answer goes on until the caller ends it.
	streams bool
	// slow means that the answer may take reportTime.
	slow  bool
	serve func(*call) (any, error)
	// readOperations reads a body of at most maxBody bytes. Only routes that submit or preview
	// operations have it.
	readOperations func(c *call, body []byte) error
	maxBody        int64
}

func (r *route) isGroup() bool { return r.readOperations != nil && r.request == nil }

// Serves reports whether a route stands for a kind of operation, or for the request of a call.
func Serves(request protoreflect.FullName) bool {
	return slices.ContainsFunc(routes(), func(r route) bool {
		return r.request != nil && r.request.FullName() == request || r.rpc != nil && r.rpc.Input().FullName() == request
	})
}

// Largest request bodies in bytes. Only groups and batches are long.
const (
	maxBody      = 16 << 10
	maxGroupBody = 512 << 10
	maxBatchBody = 1 << 20
)

var operation = (&ballastv1.Operation{}).ProtoReflect().Descriptor()

// details are fields that callers may add to every operation.
var details = []protoreflect.FieldDescriptor{
	operation.Fields().ByName("reference"), operation.Fields().ByName("code"),
	operation.Fields().ByName("event_time"), operation.Fields().ByName("if_version"), operation.Fields().ByName("optimistic"),
	operation.Fields().ByName("if_labels"),
}

// change returns a route that submits one kind of operation. kind is its name in Operation.
func change(path, kind, name, summary string) route {
	field := kindNamed(kind)
	named, input := divide(path, fieldsOfKind(field))
	row, _ := opinfo.OfRequest(field.Message())
	return route{
		needsKey: row.NeedsID && kind != "charge", // a charge with a hold needs none
		method:   http.MethodPost, path: path, name: name, summary: summary, changes: true, request: field.Message(),
		named: named, input: slices.Concat(input, details), schema: appliedSchemaOf(field.Message()), serve: (*call).change, maxBody: maxBody,
		readOperations: func(c *call, body []byte) error { return c.addOperation(field, body, "", input) },
	}
}

func group(path, name, summary string) route {
	return route{
		method: http.MethodPost, path: path, name: name, summary: summary, changes: true, needsKey: true, schema: "AppliedGroup",
		serve: (*call).change, readOperations: (*call).readGroup, maxBody: maxGroupBody,
	}
}

// read returns a route that passes a call on. rpc is "Service.Method", and must be safe to repeat.
func read(path, rpc, name, summary string) route {
	found, err := protoregistry.GlobalFiles.FindDescriptorByName("ballast.v1." + protoreflect.FullName(rpc))
	if err != nil {
		panic("no call " + rpc)
	}
	method := found.(protoreflect.MethodDescriptor)
	named, input := divide(path, fieldsOf(method.Input()))
	return route{
		method: http.MethodGet, path: path, name: name, summary: summary, request: method.Input(), rpc: method,
		named: named, input: input, answer: method.Output(), serve: (*call).pass,
	}
}

// posted changes a read so that it takes its input as a JSON object.
func (r route) posted() route {
	r.method = http.MethodPost
	return r
}

// without keeps a field of the wire out of a read.
func (r route) without(field protoreflect.Name) route {
	r.input = slices.DeleteFunc(r.input, func(fd protoreflect.FieldDescriptor) bool { return fd.Name() == field })
	return r
}

// servedBy gives a read a handler of its own.
func (r route) servedBy(serve func(*call) (any, error)) route {
	r.serve = serve
	return r
}

// accountRoute returns the route that reads one account. The wire only has a call for several.
func accountRoute(path, name, summary string) route {
	r := read(path, "MoneyService.GetAccounts", name, summary).servedBy((*call).account)
	r.answer = (&ballastv1.Account{}).ProtoReflect().Descriptor()
	r.named, r.input = []protoreflect.FieldDescriptor{r.answer.Fields().ByName("id")}, fieldsOf(r.request, "ids")
	return r
}

// divide separates the fields that are in the path from the others.
func divide(path string, fields []protoreflect.FieldDescriptor) (named, others []protoreflect.FieldDescriptor) {
	for _, fd := range fields {
		if strings.Contains(path, "{"+string(fd.Name())+"}") {
			named = append(named, fd)
		} else {
			others = append(others, fd)
		}
	}
	return named, others
}

// bodyFields returns the fields that the body of a POST may have, at any depth of a group.
func (r *route) bodyFields() []protoreflect.FieldDescriptor {
	if r.request != nil {
		return r.input
	}
	fields := slices.Clone(details)
	for _, kind := range groupKinds() {
		fields = append(fields, fieldsOfKind(kindNamed(kind))...)
	}
	return fields
}

// fieldsOfKind returns the fields that callers may send, without those that only a restore needs.
func fieldsOfKind(kind protoreflect.FieldDescriptor) []protoreflect.FieldDescriptor {
	return fieldsOf(kind.Message(), "leave_uncharged")
}

// kindNamed returns the field of Operation that holds a kind, or nil.
func kindNamed(name string) protoreflect.FieldDescriptor {
	return opinfo.Kinds().ByName(protoreflect.Name(name))
}

// groupKinds returns the kinds of operations that a group may contain: all that have a route.
var groupKinds = sync.OnceValue(func() (names []string) {
	for i := range opinfo.Kinds().Len() {
		if kind := opinfo.Kinds().Get(i); Serves(kind.Message().FullName()) {
			names = append(names, string(kind.Name()))
		}
	}
	return names
})

// made returns a new, empty message.
func made(d protoreflect.MessageDescriptor) protoreflect.Message {
	t, err := protoregistry.GlobalTypes.FindMessageByName(d.FullName())
	if err != nil {
		panic(err) // the generated code registers every wire message
	}
	return t.New()
}
