package client_test

import (
	"os"
	"testing"

	"github.com/ballastdb/ballast/client"
)

func serverlessInAnOutage(u *customer) {
	c := u.connect(client.WithServerless(true))
	hold := u.hold(c, 10)
	stopped := u.meter(c, 10)
	ended := u.meter(c, 10)
	wantErr(u.T, stopped.Add(u.Context(), 8), nil)
	wantErr(u.T, ended.Add(u.Context(), 4), nil)
	u.setDown(true)
	_, ofHold := hold.Charge(u.Context(), 1)
	_, ofCharge := c.Charge(u.Context(), u.account, 2)
	_, ofRefund := c.QueueRefund(u.Context(), "job", 0)
	for what, err := range map[string]error{
		"OpenHold.Charge": ofHold, "Charge": ofCharge, "QueueRefund": ofRefund, "Add": stopped.Add(u.Context(), 5), "Close": ended.Close(),
	} {
		if err == nil {
			u.Errorf("%s returned no error", what)
		}
	}
	if stats := c.ChargeStats(); stats.Pending != 0 || u.uncharged.Load() != 15 {
		u.Errorf("%d was reported as uncharged, want 15, with none pending: %+v", u.uncharged.Load(), stats)
	}
}

func TestAPlatformForFunctionsIsRecognized(t *testing.T) {
	u := newCustomer(t, startReal(t))
	u.setDown(true)
	lasting, err := os.MkdirTemp("/var/tmp", "ballast-") //nolint:usetesting // it must be outside /tmp
	wantErr(t, err, nil)
	t.Cleanup(func() { _ = os.RemoveAll(lasting) })
	expect := func(serverless bool, options ...client.Option) {
		t.Helper()
		if _, err := u.connect(options...).Charge(t.Context(), u.account, 1); (err != nil) != serverless {
			t.Errorf("the error is %v, but serverless should be %v", err, serverless)
		}
	}
	expect(false)
	t.Setenv("AWS_LAMBDA_FUNCTION_NAME", "shop")
	expect(true)
	expect(true, client.WithChargesDir("/tmp/charges"), client.WithBillLater(100))
	expect(false, client.WithChargesDir(lasting))
	expect(false, client.WithServerless(false))
	t.Setenv("BALLAST_SERVERLESS", "0")
	expect(false)
	t.Setenv("BALLAST_SERVERLESS", "yes")
	_, err = client.New([]string{"127.0.0.1:1"})
	wantErr(t, err, client.ErrInvalid)
}
