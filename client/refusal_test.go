package client

import (
	"errors"
	"os"
	"strings"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Every refusal has its own error, so that programs do not need result codes.
func TestRefusalsAreFoundByTheirReason(t *testing.T) {
	source, err := os.ReadFile("refusal.go")
	if err != nil {
		t.Fatal(err)
	}
	for number, name := range ballastv1.ResultCode_name {
		code := ballastv1.ResultCode(number)
		if code <= ballastv1.ResultCode_RESULT_CODE_APPLIED {
			continue
		}
		err := AsRefusal(NewVoidHold("h"), &ballastv1.Result{Code: code})
		isNamed := strings.Contains(string(source), " = reason(ballastv1.ResultCode_"+name+")") || errors.Is(err, ErrInvalid)
		if !isNamed || !errors.Is(err, ErrRefused) {
			t.Errorf("%s has no exported error in refusal.go", name)
		}
		for other, otherName := range ballastv1.ResultCode_name {
			if is := errors.Is(err, reason(ballastv1.ResultCode(other))); is != (other == number) {
				t.Errorf("%s is taken for %s: %v", name, otherName, is)
			}
		}
	}
}
