package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
)

const descriptionPath = "/v1/openapi.json"

// Description is the OpenAPI 3 description of all routes. It is generated from the same tables as
// their handlers.
var Description = sync.OnceValue(func() []byte {
	schemas, paths := &schemas{}, object{}
	places := map[string]int{}
	for _, r := range routes() {
		place, known := places[r.path]
		if !known {
			place = len(paths)
			places[r.path] = place
			paths = append(paths, property{r.path, object{}})
		}
		paths[place].value = append(paths[place].value.(object), property{strings.ToLower(r.method), schemas.route(&r)})
	}
	schemas.answer(previewedTopUp) // only fixed schemas refer to it
	text, err := json.MarshalIndent(object{
		{"openapi", "3.0.3"},
		{"info", object{{"title", "Ballast"}, {"version", "1"}, {"description", "Balances over HTTP. Amounts are decimal text of the ledger, " +
			"such as \"5.00\". Beside each, NAME_units has it in minor units. See docs/guides/http.md."}}},
		{"servers", []object{{{"url", "/"}, {"description", "Any member, at its http_address."}}}},
		{"paths", paths},
		{"security", []object{{}, {{"token", []string{}}}}},
		{"components", object{
			{"schemas", slices.Concat(schemas.made, appliedSchemas, fixedSchemas, webhookSchemas)},
			{
				"securitySchemes", object{
					{"token", object{{"type", "http"}, {"scheme", "bearer"}, {"description", "With TLS. ballast token create makes one."}}},
				},
			},
		}},
	}, "", "  ")
	if err != nil {
		panic(err) // every value in it is valid JSON
	}
	return append(text, '\n')
})

// schemas collects the schema of each message once.
type schemas struct {
	made object
}

func (s *schemas) route(r *route) object {
	o := object{{"operationId", r.name}, {"summary", r.summary}}
	if parameters := s.parameters(r); parameters != nil {
		o = append(o, property{"parameters", parameters})
	}
	if r.method == http.MethodPost {
		var body object
		switch {
		case r.request != nil:
			body = s.request(r.summary, r.input)
		case r.isGroup():
			body = s.group()
		default:
			body = batchSchema
		}
		o = append(o, property{"requestBody", append(content("application/json", body), property{"required", body.has("required")})})
	}
	schema, form := reference(r.schema), "application/json"
	if r.answer != nil {
		schema = s.answer(r.answer)
	}
	if r.streams {
		form = jsonLines
	}
	success := described(content(form, schema), "Done.")
	failure := described(content("application/problem+json", reference("Problem")), "Not done, refused, or, with status 504, unknown.")
	return append(o, property{"responses", object{{"200", success}, {"default", failure}}})
}

// parameters returns what a request has in its path, its headers and its query.
func (s *schemas) parameters(r *route) (all []object) {
	add := func(name, in, description string, required bool, schema object) {
		all = append(all, object{{"name", name}, {"in", in}, {"description", description}, {"required", required}, {"schema", schema}})
	}
	for _, fd := range r.named {
		add(string(fd.Name()), "path", describe(fd), true, s.input(fd))
	}
	if r.isPreview() {
		add(keyHeader, "header", "The key that the real call would have. It is looked up, but not used up.", false, text)
	} else if r.changes {
		add(keyHeader, "header", "Names the change. However often it is repeated with the same key, it takes effect once. "+
			"A request that moves money needs it, unless it is the charge of a hold.", r.needsKey, text)
	}
	if r.readOperations != nil { // only operations have attempts
		add(attemptHeader, "header", "A new attempt after a refusal: next, or its number from 2.", false, text)
	}
	if r.method == http.MethodGet {
		own, selection := splitFilter(r.input)
		for _, fd := range slices.Concat(own, selection) {
			add(nameOf(fd), "query", describe(fd), opinfo.OfField(fd).Has(opinfo.Required), s.input(fd))
		}
	}
	return all
}

func content(form string, schema object) object {
	return object{{"content", object{{form, object{{"schema", schema}}}}}}
}

// group returns the schema of a group. Each of its operations is an object with one property, whose
// name is the kind.
func (s *schemas) group() object {
	kinds := object{}
	for _, name := range groupKinds() {
		kind := kindNamed(name)
		kinds = append(kinds, property{name, s.request(describe(kind), append(fieldsOfKind(kind), details...))})
	}
	one := append(objectOf("One operation, under the name of its kind.", nil, kinds), object{{"minProperties", 1}, {"maxProperties", 1}}...)
	list := described(listOf(one), fmt.Sprintf("1 to %d operations. Each sees the effects of those before it.", limits.Group))
	return objectOf("A group of operations.", []string{"operations"}, object{{"operations", list}})
}

// request returns the schema of an object that callers send.
func (s *schemas) request(description string, fields []protoreflect.FieldDescriptor) object {
	properties, required := object{}, []string(nil)
	for _, fd := range fields {
		properties = append(properties, property{string(fd.Name()), s.input(fd)})
		if opinfo.OfField(fd).Has(opinfo.Required) {
			required = append(required, string(fd.Name()))
		}
	}
	return objectOf(description, required, properties)
}

// input returns the schema of a field in a request, in the form that reader accepts. A default is
// only mentioned in the text, because generated clients would send it, even beside `off`.
func (s *schemas) input(fd protoreflect.FieldDescriptor) object {
	description := describe(fd)
	switch {
	case fd == codeField:
		return described(codeSchema, "The caller's own classification of the entry: a number, or a name that it has in the ledger.")
	case fd == watchedCodes:
		return described(listOf(codeSchema), description+" Names need `ledger`.")
	case fd == selectedLabels:
		return described(listOf(text), description)
	case fd.IsMap():
		return s.field(fd, description)
	case fd.Message() != nil && fd.IsList():
		return described(listOf(s.request(describeMessage(fd.Message()), fieldsOf(fd.Message()))), description)
	case fd.Message() != nil:
		return s.request(description, fieldsOf(fd.Message()))
	}
	if value, has := opinfo.Default(fd); has {
		description += fmt.Sprintf(" Default: %v.", (&writer{}).value(fd, value, nil))
	}
	return s.field(fd, description)
}

// field returns the schema of a field in an answer.
func (s *schemas) field(fd protoreflect.FieldDescriptor, description string) object {
	one := number
	switch class := opinfo.OfField(fd).Class(); {
	case fd.IsMap():
		one = labelsSchema
	case fd.Message() != nil && !fd.IsList():
		return s.answer(fd.Message()) // OpenAPI 3.0 ignores a description beside a reference
	case fd.Message() != nil:
		one = s.answer(fd.Message())
	case fd.Enum() != nil:
		one = object{{"type", "string"}, {"enum", enumTexts(fd.Enum())}}
	case fd.Kind() == protoreflect.BoolKind:
		one = boolean
	case fd.Kind() == protoreflect.StringKind, fd.Kind() == protoreflect.Fixed64Kind:
		one = text
	case class == opinfo.Money:
		return decimal(description)
	case class == opinfo.Instant:
		one = instant
	case class == opinfo.Duration:
		one, description = text, description+` Text with a unit, such as "15m".`
	}
	if fd.IsList() {
		one = listOf(one)
	}
	return described(one, description)
}

// answer returns a reference to the schema of a message, in the form that writer makes. It renames
// Response to Answer, because code generators use the other ending for the answer of a call.
func (s *schemas) answer(d protoreflect.MessageDescriptor) object {
	name := strings.Replace(string(d.Name()), "Response", "Answer", 1)
	if s.made.has(name) {
		return reference(name)
	}
	place := len(s.made)
	s.made = append(s.made, property{name, nil})
	properties, required := object{}, []string(nil)
	if name == "Entry" { // it is optional, because callers' fakes of an entry have none
		properties = append(properties, property{entryAccount, described(text, "The account that the entry is about: "+
			"the subaccount that spent, the sender of a transfer, or else the customer.")})
	}
	for _, fd := range fieldsOf(d) {
		if isGRPCOnly(fd) {
			continue
		}
		field, class := string(fd.Name()), opinfo.OfField(fd).Class()
		properties = append(properties, property{field, s.field(fd, describe(fd))})
		always := isAlwaysPresent(fd)
		if class == opinfo.Money {
			properties = append(properties, unitsOf(field))
			if always {
				required = append(required, field+"_units")
			}
			always = always && name != "Result" // it may name no account, and then has no scale
		}
		if always {
			required = append(required, field)
		}
	}
	s.made[place].value = objectOf(describeMessage(d), required, properties)
	return reference(name)
}
