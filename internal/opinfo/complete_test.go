package opinfo_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/httpapi"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
)

// What a kind of operation needs, besides its row and the classes of its fields.
const (
	route   = "HTTP route"
	command = "command"
	method  = "library method"
)

// exceptions say why a kind or a call lacks something.
var exceptions = map[string]string{
	"LeaseTopUp " + route:    "workers lease whatever is due, with POST /v1/top-ups/lease",
	"LeaseTopUp " + command:  "workers lease whatever is due, with ballast topup lease",
	"LeaseTopUp " + method:   "workers lease whatever is due, with Client.LeaseTopUps",
	"SetVelocity " + command: "ballast account cap submits it with client.NewSetCaps",

	"MoneyService.Submit " + route:                "each kind has its own route, and groups have one",
	"MoneyService.SubmitStream " + route:          "it is Submit for heavy load",
	"StatementService.FilterStatement " + route:   "its filters are parameters of the route of GetStatement",
	"BooksService.ExportAccounts " + route:        "an export must go to one chosen member; over HTTP, page through /v1/accounts",
	"BooksService.ExportEntries " + route:         "an export must go to one chosen member; over HTTP, read /v1/feed",
	"ReportService.ExportBalances " + route:       "an export must go to one chosen member; over HTTP, read one account's past balance",
	"OperatorService.Status " + route:             "clusters are managed with the command line",
	"OperatorService.GetSettings " + route:        "clusters are managed with the command line",
	"OperatorService.GetSettingsHistory " + route: "clusters are managed with the command line",
	"WorkerService.ListWorkers " + route:          "workers are run and managed with the command line",
	"WorkerService.ReportWorker " + route:         "workers are run and managed with the command line",
	"SinkService.ListSinks " + route:              "sinks are run and managed with the command line",
	"SinkService.SaveSink " + route:               "sinks are run and managed with the command line",
}

// goNames has a name in the library for each kind that has one form for a part, and one for all.
var goNames = map[string]string{"Reverse": "ReverseAll", "CaptureHold": "CaptureAll"}

func TestEveryKindIsComplete(t *testing.T) {
	for _, text := range missingOfKinds(t, opinfo.Kinds()) {
		t.Error(text)
	}
}

// Every call that a reader or a writer may make is classified, and has a route.
func TestEveryCallIsComplete(t *testing.T) {
	var w walk
	calls := 0
	for name, rule := range access.Rules() {
		rpc, ours := strings.CutPrefix(strings.ReplaceAll(name, "/", "."), ".ballast.v1.")
		if !ours || !rule.Allows(tlsauth.Writer) {
			continue
		}
		found, err := protoregistry.GlobalFiles.FindDescriptorByName("ballast.v1." + protoreflect.FullName(rpc))
		if err != nil {
			t.Fatal(err)
		}
		call := found.(protoreflect.MethodDescriptor)
		calls++
		w.request(call.Input())
		w.need(rpc, route, httpapi.Serves(call.Input().FullName()), "add a row to routes in doors/httpapi/routes.go")
		if httpapi.Serves(call.Input().FullName()) {
			w.answer(call.Output())
		}
	}
	for _, text := range w.missing {
		t.Error(text)
	}
	if calls < 20 {
		t.Errorf("only %d calls were looked at", calls)
	}
}

// For a kind that exists only in the proto file, the check lists every missing part.
func TestANewKindIsToldWhatIsMissing(t *testing.T) {
	file := protodesc.ToFileDescriptorProto(ballastv1.File_ballast_v1_operation_proto)
	field := func(name string, number int32, of descriptorpb.FieldDescriptorProto_Type) *descriptorpb.FieldDescriptorProto {
		return &descriptorpb.FieldDescriptorProto{Name: &name, Number: &number, Type: &of}
	}
	file.MessageType = append(file.MessageType, &descriptorpb.DescriptorProto{
		Name: new("ChargeFee"),
		Field: []*descriptorpb.FieldDescriptorProto{
			field("fee_account", 1, descriptorpb.FieldDescriptorProto_TYPE_STRING),
			field("fee", 2, descriptorpb.FieldDescriptorProto_TYPE_INT64),
		},
	})
	kind := field("charge_fee", 999, descriptorpb.FieldDescriptorProto_TYPE_MESSAGE)
	kind.TypeName, kind.OneofIndex = new(".ballast.v1.ChargeFee"), proto.Int32(0)
	operation := file.MessageType[0]
	first := slices.IndexFunc(operation.Field, func(f *descriptorpb.FieldDescriptorProto) bool { return f.OneofIndex != nil })
	operation.Field = slices.Insert(operation.Field, first, kind)
	changed, err := protodesc.NewFile(file, protoregistry.GlobalFiles)
	if err != nil {
		t.Fatal(err)
	}

	got := strings.Join(missingOfKinds(t, changed.Messages().ByName("Operation").Oneofs().ByName("kind").Fields()), "\n")
	t.Log("\n" + got)
	for _, want := range []string{
		"ChargeFee has no row", "ChargeFee.fee_account is not classified", "ChargeFee.fee is not classified", "ChargeFee has no " + route,
		"ChargeFee has no " + command, "ChargeFee has no " + method, "ChargeFee has no constructor", "ChargeFee has no check in the library",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not reported", want)
		}
	}
}

func missingOfKinds(t *testing.T, kinds protoreflect.FieldDescriptors) []string {
	commands, library := sources(t, "../../cmd/ballast"), sources(t, "../../client")
	var w walk
	for i := range kinds.Len() {
		kind := kinds.Get(i).Message()
		name := string(kind.Name())
		w.request(kind)
		row, _ := opinfo.OfRequest(kind)
		goName := cmp.Or(goNames[name], name)
		_, hasMethod := reflect.TypeFor[*client.Client]().MethodByName(goName)
		w.need(name, "layout of its result", row.Result != 0, "set Result in its row of kinds")
		w.need(name, route, httpapi.Serves(kind.FullName()), "add a row to routes in doors/httpapi/routes.go")
		w.need(name, "constructor", strings.Contains(library, "func New"+goName+"("), "add client.New"+goName)
		w.need(name, method, hasMethod, "add Client."+goName)
		w.need(name, "check in the library", libraryKnows(t, kinds.Get(i).Name()), "add its case to client/validate.go")
		w.need(name, command, strings.Contains(commands, "client.New"+goName+"("), "add one to cmd/ballast that submits client.New"+goName)
	}
	return w.missing
}

// libraryKnows reports whether Submit takes an empty operation of a kind for one of a known kind.
func libraryKnows(t *testing.T, kind protoreflect.Name) bool {
	op := &ballastv1.Operation{}
	if fd := opinfo.Kinds().ByName(kind); fd != nil {
		op.ProtoReflect().Mutable(fd)
	}
	c, err := client.New([]string{"127.0.0.1:1"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // nothing is sent
	_, err = c.Submit(ctx, op)
	wrong, invalid := errors.AsType[*client.InvalidError](err)
	return !invalid || wrong.Field != "kind"
}

// sources returns the text of a package without its tests.
func sources(t *testing.T, folder string) string {
	files, _ := filepath.Glob(filepath.Join(folder, "*.go"))
	var all strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(file, "_test.go") {
			all.Write(text)
		}
	}
	return all.String()
}

// walk collects what messages and their fields lack.
type walk struct {
	seen    []string
	missing []string
}

func (w *walk) report(format string, args ...any) {
	w.missing = append(w.missing, fmt.Sprintf(format, args...))
}

func (w *walk) need(name, what string, has bool, advice string) {
	switch _, excused := exceptions[name+" "+what]; {
	case !has && !excused:
		w.report("%s has no %s: %s", name, what, advice)
	case has && excused:
		w.report("%s has its %s: remove the exception", name, what)
	}
}

func (w *walk) request(d protoreflect.MessageDescriptor) {
	w.message(d, "request", func(d protoreflect.MessageDescriptor) {
		if _, found := opinfo.OfRequest(d); !found {
			w.report("%s has no row: add it to kinds or requests in internal/opinfo/table.go", d.Name())
		}
	})
}

func (w *walk) answer(d protoreflect.MessageDescriptor) {
	w.message(d, "answer", func(protoreflect.MessageDescriptor) {})
}

// message looks at a message and at all that it contains, each once.
func (w *walk) message(d protoreflect.MessageDescriptor, role string, look func(protoreflect.MessageDescriptor)) {
	if d == nil || d.IsMapEntry() || slices.Contains(w.seen, role+string(d.FullName())) {
		return
	}
	w.seen = append(w.seen, role+string(d.FullName()))
	look(d)
	for i := range d.Fields().Len() {
		fd := d.Fields().Get(i)
		mayName := fd.Kind() == protoreflect.StringKind || fd.Kind() == protoreflect.Uint64Kind
		_, hasRow := opinfo.OfRequest(d)
		if opinfo.OfField(fd).Class() == opinfo.Unclassified || role == "request" && !hasRow && mayName {
			w.report("%s.%s is not classified: say in internal/opinfo/table.go whether it is a name, money, a time or plain", d.Name(), fd.Name())
		}
		w.message(fd.Message(), role, look)
	}
}
