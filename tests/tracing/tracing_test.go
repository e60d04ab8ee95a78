// Package tracing tests the manual's recipe that connects the Go library to OpenTelemetry.
package tracing

import (
	"context"
	"errors"
	"os"
	"regexp"
	"slices"
	"testing"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/ballasttest"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func traced(ctx context.Context, call client.Call, next func(context.Context) error) error {
	ctx, span := otel.Tracer("ballast").Start(ctx, "ballast "+call.Name, trace.WithSpanKind(trace.SpanKindClient))
	defer span.End()
	span.SetAttributes(attribute.String("ballast.id", call.ID), attribute.String("ballast.account", call.Account))
	err := next(ctx)
	if err != nil {
		span.SetStatus(codes.Error, err.Error())
	}
	return err
}

func TestTheManualHasThisHook(t *testing.T) {
	hookIn := func(file string) string {
		text, err := os.ReadFile(file)
		must(t, err)
		return string(regexp.MustCompile(`(?ms)^func traced\(.*?^}`).Find(text))
	}
	if shown := hookIn("../../docs/guides/go.md"); shown == "" || shown != hookIn("tracing_test.go") {
		t.Errorf("the manual has:\n%s", shown)
	}
}

func TestCallsAreSpansOfTheirRequest(t *testing.T) {
	cluster := ballasttest.Start(t, ballasttest.WithPrograms(testbuild.Programs(t, "ballast", "ballastd")))
	_, err := cluster.Client.Submit(t.Context(),
		client.NewCreateLedger("usd", "USD", 2), client.NewCreateAccount("alice", "usd", client.Limits{}), client.NewCredit("alice", 10))
	must(t, err)
	spans := tracetest.NewSpanRecorder()
	otel.SetTracerProvider(sdk.NewTracerProvider(sdk.WithSpanProcessor(spans)))
	ctx, request := otel.Tracer("shop").Start(t.Context(), "request")

	c := cluster.Connect(client.WithHook(traced))
	meter, err := c.OpenMeter(ctx, "alice", 5)
	must(t, err)
	must(t, errors.Join(meter.Add(ctx, 3), meter.Close()))
	if _, err := c.Debit(ctx, "alice", 8); !errors.Is(err, client.ErrInsufficientFunds) {
		t.Fatal(err)
	}

	var got []string
	for _, span := range spans.Ended() {
		if span.Parent().Equal(request.SpanContext()) {
			got = append(got, span.Name()+": "+span.Status().Code.String())
		}
	}
	want := []string{"ballast GetBudget: Unset", "ballast Hold: Unset", "ballast Charge: Unset", "ballast Debit: Error"}
	if !slices.Equal(got, want) {
		t.Errorf("the request has the spans %q, want %q", got, want)
	}
}

var must = testcheck.Must
