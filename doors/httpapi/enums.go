package httpapi

import (
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// enumPrefix is the common prefix of an enum's names, such as "ENTRY_KIND_". JSON omits it.
func enumPrefix(e protoreflect.EnumDescriptor) string {
	return strings.TrimSuffix(string(e.Values().ByNumber(0).Name()), "UNSPECIFIED")
}

func enumText(e protoreflect.EnumDescriptor, number protoreflect.EnumNumber) string {
	value := e.Values().ByNumber(number)
	if value == nil { // from a later version
		return "unknown"
	}
	if value.Name() == "ACCOUNT_STATUS_IN_DEBT" { // as on the command line and in the console
		return "in-debt"
	}
	return strings.ToLower(strings.TrimPrefix(string(value.Name()), enumPrefix(e)))
}

// enumTexts returns the values of an enum, except "unspecified".
func enumTexts(e protoreflect.EnumDescriptor) (texts []string) {
	for i := range e.Values().Len() {
		if n := e.Values().Get(i).Number(); n != 0 {
			texts = append(texts, enumText(e, n))
		}
	}
	return texts
}
