package client_test

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
)

func TestARefusedChargeIsBookedOnceAfterAThaw(t *testing.T) {
	u := newCustomer(t, startReal(t))
	c := u.connect()
	for advice, job := range map[string]client.OpOption{`WithHold("job")`: client.WithHold("job"), `ID("sms")`: client.ID("sms")} {
		charge := func(want error) error {
			t.Helper()
			outcome, err := c.Charge(t.Context(), u.account, 4, job)
			wantErr(t, err, nil)
			wantErr(t, outcome.Err, want)
			return outcome.Err
		}
		before, err := c.Account(t.Context(), u.account)
		wantErr(t, err, nil)
		_, err = c.SetFrozen(t.Context(), u.account, client.DebitsFrozen)
		wantErr(t, err, nil)
		_ = charge(client.ErrAccountFrozen)
		_, err = c.SetFrozen(t.Context(), u.account, client.Thawed)
		wantErr(t, err, nil)
		if text := charge(client.ErrAccountFrozen).Error(); !strings.Contains(text, advice) || strings.Contains(text, "debit") {
			t.Errorf("the advice is %q", text)
		}
		for range 2 {
			_, err = c.Submit(t.Context(), client.NewCharge(u.account, 4, job, client.WithRetryRefused()))
			wantErr(t, err, nil)
			_ = charge(nil)
		}
		if after, err := c.Account(t.Context(), u.account); err != nil || after.GetPosted() != before.GetPosted()-4 {
			t.Errorf("before: %v, after: %v, %v", before, after, err)
		}
	}
}

func TestARememberedRefusalSaysSo(t *testing.T) {
	u := newCustomer(t, startReal(t))
	c := u.connect()
	_, first := c.Debit(t.Context(), u.account, 1e9, client.ID("order"))
	wantErr(t, first, client.ErrInsufficientFunds)
	_, err := c.Credit(t.Context(), u.account, 1e9)
	wantErr(t, err, nil)
	_, again := c.Debit(t.Context(), u.account, 1e9, client.ID("order"))
	wantErr(t, again, client.ErrInsufficientFunds)
	if added := strings.TrimPrefix(again.Error(), first.Error()); !strings.Contains(added, "earlier answer") ||
		!strings.Contains(added, "WithRetryRefused") || strings.Contains(added, "new id") {
		t.Errorf("the first answer is %q, and the second %q", first, again)
	}
	_, err = c.Debit(t.Context(), u.account, 1e9, client.ID("order"), client.WithRetryRefused())
	wantErr(t, err, nil)
}
