package httpapi_test

func testUsage(s *site) {
	s.funded("metering")
	debit := func(amount, at string) {
		s.want(200, "POST", "/v1/debits", `{"account": "metering", "amount": "`+amount+`", "code": 4711, "event_time": "`+at+`"}`)
	}
	debit("1.25", "2020-10-31T22:59:59Z")
	debit("2.50", "2020-10-31T23:00:00Z")
	debit("4", "2020-11-30T23:00:00Z")

	const path = "/v1/accounts/metering/usage"
	november := s.want(200, "GET", path+"?month=2020-11&timezone=Europe/Berlin&by=event_time", "")
	s.has(inside(november, "head", "period"), "from=2020-10-31T23:00:00Z", "until=2020-11-30T23:00:00Z", "month=2020-11", "by=event_time")
	s.has(inside(november, "sums"), "opening=-1.25", "used=2.50", "used_units=250", "closing=-3.75")
	s.has(inside(november, "days", 0), "date=2020-11-01")
	s.has(inside(november, "days", 0, "codes", 0), "code=4711")
	s.has(inside(s.want(200, "GET", path+"?day=2020-10-31&by=event_time", ""), "sums"), "used=3.75")
	s.has(inside(s.want(200, "GET", path+"?until=2020-10-31T23:00:00Z&by=event_time", ""), "sums"), "used=1.25")
	s.has(inside(s.want(200, "GET", path+"?consistency=stale", ""), "sums"), "paid_in=100.00", "used=7.75", "closing=92.25")

	for query, field := range map[string]string{
		"month=2020-13": "month", "day=2020-02-30": "day", "month=2020-11&day=2020-11-01": "month", "timezone=Berlin": "timezone",
		"month=2020-11&from=2020-11-02T00:00:00Z": "month", "by=clock": "by", "from=yesterday": "from", "period=x": "period",
	} {
		s.has(s.want(400, "GET", path+"?"+query, ""), "field="+field)
	}
	s.has(s.want(404, "GET", "/v1/accounts/nobody/usage", ""), "code=unknown_account")
}
