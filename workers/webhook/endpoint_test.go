package webhook

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/doors/httpapi"
)

func TestSecretsAreReadAgain(t *testing.T) {
	const signature = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=" // from the tests of the specification's libraries
	newer := secretPrefix + base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{7}, 32))
	file, log := filepath.Join(t.TempDir(), "secrets"), &bytes.Buffer{}
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(testSecret + "\r\n")
	secrets, err := ReadSecrets(file, hclog.New(&hclog.LoggerOptions{Output: log}))
	if err != nil {
		t.Fatal(err)
	}
	want := func(count int, hasOld bool) {
		t.Helper()
		got := strings.Split(secrets.sign("msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", []byte(`{"test": 2432232314}`)), " ")
		if len(got) != count || slices.Contains(got, signature) != hasOld {
			t.Fatalf("signatures %q", got)
		}
	}
	want(1, true)
	write(newer + "\n" + testSecret)
	want(2, true)
	write(newer[:20])
	want(2, true)
	_ = os.Remove(file)
	want(2, true)
	want(2, true)
	write(newer)
	want(1, false)
	if text := log.String(); strings.Count(text, "unusable") != 2 || strings.Contains(text, newer[6:16]) {
		t.Error(text)
	}
}

func FuzzParseSecrets(f *testing.F) {
	for _, seed := range []string{testSecret, "", "whsec_", testSecret[6:], "whsec_c2hvcnQ=", strings.Repeat(testSecret+" ", 5)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		keys, err := parseKeys(text)
		if err == nil && (len(keys) == 0 || len(keys) > maxSecrets || len(keys[0]) < minKey || !strings.Contains(text, secretPrefix)) {
			t.Errorf("%q gives %q", text, keys)
		}
	})
}

func FuzzParseAuthorization(f *testing.F) {
	for _, seed := range []string{"Bearer hush\r\n", "", "Authorization: Bearer hush", "Bearer hush\nHost: other", "\ufeffBasic hush="} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		value, err := parseAuthorization(text)
		isWrong := value == "" || strings.ContainsAny(value, "\r\n\x00\ufeff") || strings.HasPrefix(value, "Authorization:")
		if err == nil && isWrong || err != nil && strings.Contains(err.Error(), "hush") {
			t.Errorf("%q gives %q, %v", text, value, err)
		}
	})
}

// NewEndpoint only parses. Nothing is sent to these URLs.
func TestURLs(t *testing.T) {
	for url, want := range map[string]string{
		"https://shop.example/a?b=private": "", "http://localhost:1/": "", "http://127.0.0.2/": "", "http://[::1]:1/": "",
		"http://shop.example/private": "--allow-http", "https://u:private@shop.example/": "password",
		"shop.example/private": "expected", "ftp://shop.example/private": "expected", "https://:1/private": "expected", "%private": "expected",
	} {
		_, err := NewEndpoint(url, nil, false)
		if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "private")) {
			t.Errorf("%s: %v, want %q", url, err, want)
		}
	}
}

func serveProcessor(t *testing.T, handler http.HandlerFunc) (Processor, context.Context) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	secrets, _ := ParseSecrets(testSecret)
	endpoint, err := NewEndpoint(server.URL+"/pay/?private=1", secrets, false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(endpoint.Close)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return Processor{endpoint, hclog.NewNullLogger()}, ctx
}

func TestOnlyClearAnswersCount(t *testing.T) {
	var (
		unknown  topup.Outcome
		paid     = topup.Outcome{Status: topup.Succeeded, Reference: "pi"}
		declined = topup.Outcome{Status: topup.Declined, Reference: "pi"}
		nothing  = topup.Outcome{Status: topup.Declined}
	)
	const success = `{"id": "t", "status": "succeeded", "reference": "pi"}`
	for _, c := range []struct {
		status         int
		body           string
		charge, lookup topup.Outcome
	}{
		{200, success, paid, paid},
		{200, `{"id": "t", "status": "succeeded", "reference": "pi", "detail": null, "new": 1}`, paid, paid},
		{200, `{"id": "t", "status": "declined", "reference": "pi", "detail": "no funds"}`, declined, declined},
		{200, `{"id": "t", "status": "declined"}`, nothing, unknown},
		{200, `{"id": "t", "status": "not_found"}`, unknown, nothing},
		{200, `{"id": "t", "status": "not_found", "reference": "pi"}`, unknown, unknown},
		{200, `{"id": "t", "status": "unknown"}`, unknown, unknown},
		{200, `{"id": "t", "status": "stored_error"}`, unknown, unknown},
		{200, `{"id": "t", "status": "Succeeded"}`, unknown, unknown},
		{200, `{"id": "t", "status": true}`, unknown, unknown},
		{200, `{"id": "other", "status": "succeeded"}`, unknown, unknown},
		{200, `{"status": "succeeded"}`, unknown, unknown},
		{200, `{"id": "t"}`, unknown, unknown},
		{200, success + success, unknown, unknown},
		{200, success + strings.Repeat(" ", maxAnswer), unknown, unknown},
		{200, success[:30], unknown, unknown},
		{200, "", unknown, unknown},
		{200, "<html>", unknown, unknown},
		{202, success, unknown, unknown},
		{307, success, unknown, unknown},
		{402, `{"id": "t", "status": "declined", "reference": "pi"}`, unknown, unknown},
		{404, `{"id": "t", "status": "not_found"}`, unknown, unknown},
		{500, success, unknown, unknown},
		{0, "", unknown, unknown},
	} {
		p, ctx := serveProcessor(t, func(w http.ResponseWriter, r *http.Request) {
			if c.status == 0 {
				panic(http.ErrAbortHandler)
			}
			if r.URL.Path == "/moved" {
				t.Error("a redirect was followed")
			}
			w.Header().Set("Location", "/moved")
			w.WriteHeader(c.status)
			_, _ = io.WriteString(w, c.body)
		})
		charge, chargeErr := p.Charge(ctx, topup.Charge{ID: "t"})
		lookup, lookupErr := p.Lookup(ctx, topup.Charge{ID: "t"})
		errs := errors.Join(chargeErr, lookupErr)
		fails := func(o topup.Outcome) bool { return o == unknown && !strings.Contains(c.body, `"unknown"`) } // a pending payment is no error
		if charge != c.charge || lookup != c.lookup || (chargeErr != nil) != fails(charge) || (lookupErr != nil) != fails(lookup) {
			t.Errorf("%d %.80s: charge %v, lookup %v: %v", c.status, c.body, charge, lookup, errs)
		}
		showsURL := errs != nil && strings.Contains(errs.Error(), "private")
		if showsURL || errors.Is(errs, topup.ErrStored) != strings.Contains(c.body, "stored_error") {
			t.Errorf("%d %.80s: %v", c.status, c.body, errs)
		}
	}
}

// The libraries take their types from the OpenAPI description.
func TestRequestsAreAsDescribed(t *testing.T) {
	var description struct {
		Components struct {
			Schemas map[string]struct {
				Properties map[string]any `json:"properties"`
			} `json:"schemas"`
		} `json:"components"`
	}
	if err := json.Unmarshal(httpapi.Description(), &description); err != nil {
		t.Fatal(err)
	}
	for schema, value := range map[string]any{
		"ProcessorRequest": processorRequest{}, "ProcessorCharge": chargeData(topup.Charge{Credit: 1}), "ProcessorAnswer": processorAnswer{},
	} {
		var fields map[string]any
		text, _ := json.Marshal(value)
		_ = json.Unmarshal(text, &fields)
		got, want := slices.Sorted(maps.Keys(fields)), slices.Sorted(maps.Keys(description.Components.Schemas[schema].Properties))
		if len(got) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s has %v, and is described with %v", schema, got, want)
		}
	}
}
