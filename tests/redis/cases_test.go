package redis

import (
	"context"
	"errors"
)

// cases are what published programs do with balances in Redis. parse and round explain how the
// calls are written, and answer.String how the answers are.
var cases = map[string]func(*round){
	"credits":  creditsOfKeys,
	"reserve":  reservations,
	"expiry":   forgottenReservation,
	"decimals": balanceInDecimals,
	"hash":     quotaInHash,
	"quota":    quotaFromDatabase,
	"transfer": transfers,
	"budget":   budget,
	"increx":   bounds,
	"json":     accountsAsJSON,
	"several":  severalBalances,
}

// undeclared returns the refusal of the script with this SHA-1.
func undeclared(hash string) string {
	return "-The script " + hash + " is not declared...ballast redis scripts"
}

// creditsOfKeys takes credits by a script, and fills the balance if it is missing, like Unkey.
func creditsOfKeys(r *round) {
	r.call("credits.lua credits:@#use , 3", "[0,0,0]")
	r.race("SET credits:@#fill 10 EX 600 NX", "SET credits:@#rival 10 EX 600 NX", `"OK"`, "null")
	r.call("SET credits:@ 10 EX 600 NX", "null")
	r.main("credits.lua credits:@#use , 3", "[7,1,1]")
	r.call("credits.lua credits:@#more , 8", "[7,1,0]")
	r.call("MGET credits:@ credits:none", `["7",null]`)
	r.books("@", 7, 0)
}

// reservations sets money aside and takes a part of it, like Loa. If the marker exists the answer
// is -1, also for a copy of the call that made it. Both ways the money is set aside.
func reservations(r *round) {
	r.call("SET balance:@#open 1000 NX", `"OK"`)
	r.call("reserve.lua balance:@ reserve:@-E1 held:@ , 400 300", "1", "-1")
	r.call("GET balance:@", `"600"`)
	r.call("reserve.lua balance:@ reserve:@-E1 held:@ , 400 300", "-1")
	r.call("reserve.lua balance:@ reserve:@-E2 held:@ , 700 300", "0")
	r.books("@", 1000, 400)
	r.main("commit.lua balance:@ reserve:@-E1 held:@ , 250", "1")
	r.call("release.lua balance:@ reserve:@-E1 held:@", "0")
	r.call("GET balance:@", `"750"`)
	r.books("@", 750, 0)
}

// forgottenReservation gets money back: by a release, and when a marker expires.
func forgottenReservation(r *round) {
	r.call("SET balance:@#open 1000 NX", `"OK"`)
	r.call("reserve.lua balance:@ reserve:@-expires held:@ , 400 1", "1", "-1")
	r.main("reserve.lua balance:@ reserve:@-stays held:@ , 50 300", "1", "-1")
	r.call("reserve.lua balance:@ reserve:@-released held:@ , 100 300", "1", "-1")
	r.call("release.lua balance:@ reserve:@-released held:@", "1")
	r.until("the marker of @ expires", func(context.Context) error {
		if _, held := r.balance("@"); held >= 400 {
			return errors.New("the money is still held")
		}
		return r.err
	})
	r.call("commit.lua balance:@ reserve:@-expires held:@ , 250", "0")
	r.call("GET balance:@", `"950"`)
	r.books("@", 1000, 50)
}

// balanceInDecimals takes fractions of a cent, like Sub2API. A script that changes three counters
// cannot be declared, so a transaction on three accounts does its work.
func balanceInDecimals(r *round) {
	r.call("spend.lua wallet:@#use , 0.0375 280", "0")
	r.call("SET wallet:@ 12.5 EX 280 NX", `"OK"`, "null")
	r.main("spend.lua wallet:@#use , 0.0375 280", "1")
	r.call("GET wallet:@", `"12.4625"`)
	r.call("spend.lua wallet:@#tiny , 0.00001 280", "-...4 decimal places")
	r.books("@", 124_625, 0)
	r.create("@-cents", "cents")
	r.call("spend.lua wallet:@-cents#cents , 0.0375 280", "-...2 decimal places")

	counters := []string{"@-day", "@-week", "@-month"}
	for _, account := range counters {
		r.create(account, "usd")
	}
	r.call("usage.lua user:@ , 0.0375", undeclared("a979376978b2d7950f1a1437c7b1c66bb4ed3881"))
	r.call("MULTI HINCRBYFLOAT user:@-day#count quota 0.0375; HINCRBYFLOAT user:@-week quota 0.0375;"+
		"HINCRBYFLOAT user:@-month quota 0.0375", `["0.0375","0.0375","0.0375"]`)
	for _, account := range counters {
		r.books(account, 375, 0)
	}
}

// quotaInHash changes a field of a hash, like New API, which does so only if the TTL is positive.
func quotaInHash(r *round) {
	r.call("SET balance:@ 2000 NX", `"OK"`, "null")
	r.call("TTL user:@", "3600")
	r.main("MULTI HINCRBY user:@#use quota -500; EXPIRE user:@ 3600", "[1500,1]")
	r.call("MULTI HINCRBY user:@#more quota -1501; EXPIRE user:@ 3600", "-EXECABORT INSUFFICIENT ...")
	r.call("HGET user:@ quota", `"1500"`)
	r.books("@", 1500, 0)
}

// quotaFromDatabase fills a missing quota and takes from it, like One API.
func quotaFromDatabase(r *round) {
	r.call("GET credits:@", "null")
	r.call("SET credits:@ 100000 EX 60", "-SET would make or destroy money...SET ... NX")
	r.call("SET credits:@ 100000 EX 60 NX", `"OK"`, "null")
	r.main("DECRBY credits:@#use 250", "99750")
	r.call("DECRBY credits:@#more 100000", "-INSUFFICIENT ...")
	r.call("GET credits:@", `"99750"`)
	r.books("@", 99_750, 0)
}

// transfers moves money in transactions. Of two that together would overdraw, one is refused.
func transfers(r *round) {
	r.call("MSET balance:@-a 100 balance:@-b 100", "-...Use SET key units NX")
	r.call("SET balance:@-a#a 100 NX", `"OK"`)
	r.call("SET balance:@-b#b 100 NX", `"OK"`)
	r.call("GET balance:@-a", `"100"`)
	r.main("MULTI DECRBY balance:@-a#there 40; INCRBY balance:@-b 40", "[60,140]")
	r.race("MULTI DECRBY balance:@-b#back 80; INCRBY balance:@-a 80",
		"MULTI DECRBY balance:@-b#rival 80; INCRBY balance:@-a 80",
		"[60,140]", "-EXECABORT INSUFFICIENT ...")
	r.call("MGET balance:@-a balance:@-b", `["140","60"]`)
	r.books("@-a", 140, 0)
	r.books("@-b", 60, 0)
}

// budget reserves a part of a budget and spends less.
func budget(r *round) {
	r.call("SET balance:@#open 600 NX", `"OK"`)
	r.call("BALLAST.HOLD balance:@ 500 reserved:@ EX 3600", "100")
	r.main("budget.lua reserved:@ spent:@ , 500 320", "1")
	r.call("GET balance:@", `"280"`)
	r.call("INCRBY balance:@?id=@-use -50", "230")
	r.call("INCRBY balance:@?id=@-more -500", "-INSUFFICIENT ...")
	r.call("BALLAST.OUTCOME @-use", `"applied"`)
	r.call("SET balance:@ 500", "-SET would make or destroy money...")
	r.books("@", 230, 0)
}

// bounds takes money down to a lower bound, with the INCREX of Redis 8.8.
func bounds(r *round) {
	r.call("SET balance:@#open 100 NX", `"OK"`)
	r.call("INCREX balance:@#a BYINT -30 LBOUND 0", "[70,-30]")
	r.call("INCREX balance:@#b BYINT -71 LBOUND 0", "[70,0]")
	r.call("INCREX balance:@#c BYINT -10 LBOUND 20", "[60,-10]")
	r.call("INCREX balance:@#d BYINT -41 LBOUND 20", "[60,0]")
	r.main("INCREX balance:@#e BYINT -41 LBOUND 20 SATURATE", "[20,-40]")
	r.call("INCREX balance:@#f BYINT -50 LBOUND 0 SATURATE", "[0,-20]")
	r.call("INCREX balance:@#g BYINT -1 LBOUND 0 SATURATE", "[0,0]")
	r.books("@", 0, 0)
}

// accountsAsJSON runs a script that keeps accounts as JSON, like Midaz. It is refused.
func accountsAsJSON(r *round) {
	r.call("SET balance:@#open 100 NX", `"OK"`)
	r.main(`accounts.lua balance:@ , [{"key":"balance:@","amount":"5"}]`, undeclared("5a7cd4df86fa1c511d0c20eb421565911664b57b"))
	r.books("@", 100, 0)
}

// severalBalances runs a script that takes from several balances, like Autumn. It is refused.
func severalBalances(r *round) {
	r.call("SET balance:@#open 100 NX", `"OK"`)
	r.main(`deduct.lua balance:@ balance:@-more , {"amount":5}`, undeclared("4ffff3afb68a36a26b6e2864267a523250e643c7"))
	r.books("@", 100, 0)
}
