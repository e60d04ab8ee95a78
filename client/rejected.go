package client

import (
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Options and the functions that make operations return no error. If they find one, they remove the
// operation's kind, so that it cannot take effect however it is sent. They leave the reason in an
// unknown field with this number, for Submit to report.
const rejectionField = protowire.MaxValidNumber

// reject makes an operation invalid. The first reason stays.
func reject(op *ballastv1.Operation, field, problem string) {
	if rejection(op) != nil {
		return
	}
	op.Kind = nil
	tag := protowire.AppendTag(nil, rejectionField, protowire.BytesType)
	op.ProtoReflect().SetUnknown(protowire.AppendString(tag, field+" "+problem))
}

// rejectOption rejects an operation because an option does not fit its kind.
func rejectOption(op *ballastv1.Operation, option string) {
	if kind := kindOf(op); kind != nil {
		reject(op, "kind", "the option "+option+" does not fit "+string(kind.Message().Name())+": give only options that fit it")
	}
}

// rejection returns why an operation was rejected, or nil.
func rejection(op *ballastv1.Operation) error {
	unknown := op.ProtoReflect().GetUnknown()
	number, _, length := protowire.ConsumeTag(unknown)
	if number != rejectionField {
		return nil
	}
	text, _ := protowire.ConsumeString(unknown[length:])
	field, problem, _ := strings.Cut(text, " ")
	return &InvalidError{Field: field, Problem: problem}
}

// kindOf returns the field of an operation's kind, or nil if it has none.
func kindOf(op *ballastv1.Operation) protoreflect.FieldDescriptor {
	m := op.ProtoReflect()
	return m.WhichOneof(m.Descriptor().Oneofs().ByName("kind"))
}
