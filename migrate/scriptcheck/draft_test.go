package scriptcheck

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/BurntSushi/toml"
	"go.uber.org/goleak"

	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/testing/slow"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func sourceOf(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name+".lua"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func draftOf(t *testing.T, source string) string {
	t.Helper()
	draft, err := Draft(t.Context(), scripts.Hash(source), source)
	if err != nil {
		t.Fatal(err)
	}
	return draft
}

var fieldLine = regexp.MustCompile(`(?m)^(\w+ = .*?) +# `)

// fieldsOf returns the fields of a draft on one line, without the hash and the source.
func fieldsOf(draft string) string {
	var fields []string
	draft, _, _ = strings.Cut(draft, "\nsource = ")
	for _, found := range fieldLine.FindAllStringSubmatch(draft, -1) {
		fields = append(fields, strings.Replace(strings.ReplaceAll(found[1], `"`, ""), " = ", "=", 1))
	}
	return strings.Join(fields, "; ")
}

// Each draft says what its script does, and asks for the rest. With the answers to its questions it
// passes the check.
func TestDraftInBulk(t *testing.T) {
	slow.Test(t)
	for _, c := range []struct {
		script, fields string
		answers        []string
	}{
		{"charge", "do=debit; key=KEYS[1]; amount=ARGV[1]; applied=[1, balance, before]; insufficient=[0, balance]; unknown=nil", nil},
		{
			"charge_once", "do=debit; key='wallet:' .. ARGV[1]; field='cents'; amount=ARGV[2]; id='paid:' .. ARGV[3]; retry_refused=true; " +
				"applied=['ok', text(balance)]; repeated=['duplicate']; insufficient=error('FUNDS only ' .. balance .. ' left'); " +
				"unknown=error('ERR no wallet ' .. ARGV[1]); zero=status('INVALID'); negative=status('INVALID')", nil,
		},
		{"take_one", "do=debit; key=KEYS[1]; field=KEYS[2]; amount=1; applied=before; insufficient=0; unknown=nil", nil},
		{
			"adjust", "do=credit; key=KEYS[1]; field=ARGV[1]; amount=ARGV[2]; signed=true; applied=[200, before, balance]; " +
				"insufficient=[402, balance, balance]; unknown=[404]", nil,
		},
		{
			"spend_decimals", "do=debit; key=KEYS[1]; amount=ARGV[1]; decimals=true; applied=[text(balance), integer(before)]; " +
				"insufficient='LOW'; unknown=error('ERR no such account')", nil,
		},
		{
			"top_up", "do=credit; key=KEYS[1]; amount=ARGV[1]; id=KEYS[2] .. ':' .. ARGV[2]; retry_refused=true; applied=balance; " +
				"repeated=-1; unknown=?; ignore=['top-ups']", []string{"-2"},
		},
		{
			"withdraw", "do=debit; key=KEYS[1]; amount=ARGV[1]; decimals=true; applied='paid ' .. amount .. ', left ' .. balance; " +
				"insufficient=nil; unknown=nil", nil,
		},
		{"renew", "do=credit; key=KEYS[1]; amount=ARGV[1]; applied=balance; unknown=nil", nil},
		{"overdraw", "do=debit; key=KEYS[1]; amount=ARGV[1]; applied=status('OK'); insufficient=?; unknown=status('OK')", []string{"nil"}},
		{
			"pay", "do=transfer; key='bank'; field=ARGV[1]; to='bank'; to_field=ARGV[2]; amount=ARGV[3]; applied=[balance, to_balance]; " +
				"insufficient=-1; unknown=-2; unknown_to=-3", nil,
		},
		{
			// A payee and a counter of usage behave alike.
			"metered", "do=?; key=KEYS[1]; to=KEYS[2]; amount=ARGV[1]; applied=balance; insufficient=-1; unknown=-1", []string{"transfer"},
		},
		{
			"reserve", "do=?; key=KEYS[1]; amount=ARGV[1]; id=KEYS[2]; retry_refused=true; applied=1; repeated=-1; insufficient=0; unknown=0",
			[]string{"hold"},
		},
		{"commit", "do=capture; key=KEYS[1]; hold=KEYS[2]; amount=ARGV[1]; applied=balance; insufficient=-1; unknown=0", nil},
		{"release", "do=void; key=KEYS[1]; hold=KEYS[2]; applied=1; unknown=0", nil},
		{
			"numbered", "do=debit; key=KEYS[1]; field='money'; amount=ARGV[1]; applied=?; insufficient=-1; unknown=-1; zero=?; " +
				"ignore=[KEYS[1], 'serial']", nil,
		},
	} {
		t.Run(c.script, func(t *testing.T) {
			source := sourceOf(t, c.script)
			draft := draftOf(t, source)
			if got := fieldsOf(draft); got != c.fields {
				t.Fatalf("got  %s\nwant %s\n%s", got, c.fields, draft)
			}
			for _, answer := range c.answers {
				draft = strings.Replace(draft, `"?"`, quote(answer), 1)
			}
			declared, err := scripts.Parse(draft)
			if open := strings.Count(c.fields, "=?") > len(c.answers); open || err != nil {
				if !open || err == nil {
					t.Fatalf("a question is open: %v, and the draft is refused: %v", open, err)
				}
				return
			}
			script := declared[scripts.Hash(source)]
			if report, err := Check(t.Context(), script.Source, script); err != nil || len(report.Differences) > 0 || script.Source != source {
				t.Errorf("%+v, %v\n%s", report, err, draft)
			}
		})
	}
}

// A script that is more than one operation gets no action, and the draft says why.
func TestDraftDoesNotGuess(t *testing.T) {
	const enough = "if tonumber(redis.call('GET', KEYS[1]) or 0) < tonumber(ARGV[1]) then return 0 end\n"
	const take = "return redis.call('DECRBY', KEYS[1], ARGV[1])\n"
	for source, why := range map[string]string{
		"if ARGV[2] == 'refund' then return redis.call('INCRBY', KEYS[1], ARGV[1]) end\n" + take: "depends on ARGV[2]",
		"if tonumber(ARGV[1]) > 50000 then return -1 end\n" + enough + take:                      "ARGV[1] = 9",
		"if redis.call('HGET', KEYS[2], 'state') == 'frozen' then return -1 end\n" + enough +
			take: "does not read field 'state'",
		"if redis.call('INCR', KEYS[2]) > 10 then return -1 end\n" + enough + take:                   "does not read KEYS[2]",
		"if not redis.call('SET', 'wait:' .. KEYS[1], 1, 'NX', 'EX', 5) then return -1 end\n" + take: "must name one change",
		"if redis.call('GET', KEYS[1]) > ARGV[1] then return 0 end\n" + take:                         "not always a debit",
		"if #ARGV[2] > 20 then redis.call('INCRBY', KEYS[1], 5) end " +
			take: "reached a command in line 1",
		"return redis.call('SET', KEYS[1], math.max(0, redis.call('GET', KEYS[1]) - ARGV[1]))":                       "not always a debit",
		"redis.call('INCRBY', KEYS[2], ARGV[1] - 5)\n" + take:                                                        "also adds",
		"if redis.call('GET', KEYS[1]) + (redis.call('GET', KEYS[2]) or 0) < 0 + ARGV[1] then return 0 end\n" + take: "does not read KEYS[2]",
		"return redis.call(0 + ARGV[2] > 0 and 'INCRBY' or 'DECRBY', KEYS[1], ARGV[1])":                              "depends on ARGV[2]",
		"redis.call('HINCRBY', KEYS[1], ARGV[1], -ARGV[2]) redis.call('HINCRBY', KEYS[2], ARGV[1], ARGV[2])":         "If it only counts",
		"return redis.call('DECRBY', KEYS[1], ARGV[1] * ARGV[2])":                                                    "not a single debit",
		"for i = 1, #KEYS do redis.call('DECRBY', KEYS[i], ARGV[1]) end":                                             "not a single debit",
		"return redis.call('DECRBY', KEYS[1], cjson.decode(ARGV[1]).amount)":                                         "fails if all its keys",
		"return redis.call('GET', KEYS[1])":                                                                          "No call was found",
		"redis.call('BLPOP', KEYS[2], 0)\n" + take:                                                                   "calls BLPOP",
		"return 1 \x1b[31m\r\"\"\"\n":                                                                                "not valid Lua",
	} {
		if draft := draftOf(t, source); !strings.HasPrefix(fieldsOf(draft), "do=?") || !strings.Contains(draft, why) {
			t.Errorf("want %q in\n%s", why, draft)
		}
	}
	for source, why := range map[string]string{"": "Only its hash", take: "exact text"} {
		if draft, err := Draft(t.Context(), scripts.Hash("another"), source); err != nil || !strings.Contains(draft, why) {
			t.Errorf("want %q, got %v\n%s", why, err, draft)
		}
	}
}

// A script may take another path for a value that no probe has. Its draft must have a question.
func TestDraftFindsSpecialValues(t *testing.T) {
	const before = "local b, a = tonumber(redis.call('GET', KEYS[1])), tonumber(ARGV[1]) if not b then return -2 end\n"
	const after = "\nif b >= 0 and b < a then return -1 end return redis.call('DECRBY', KEYS[1], a)"
	for special, why := range map[string]string{
		"local REFUND = 'refund' if ARGV[2] == REFUND then a = -a end": "ARGV[2] = refund",
		"local signs = {refund = -1} a = a * (signs[ARGV[2]] or 1)":    "ARGV[2] = refund",
		"a = string.find(ARGV[2], '^refund') and -a or a":              "ARGV[2] = refund",
		"a = (0 + ARGV[2] >= 2 and 0 + ARGV[2] <= 3) and 2 * a or a":   "ARGV[2] = 2",
		"a = a + (ARGV[2] and 0 or 5)":                                 "without ARGV[2]",
		"a = KEYS[1] == 'admin' and 0 or a":                            "KEYS[1] = admin",
		"a = KEYS[1]:sub(1, 4) == 'vip:' and 1 or a":                   "KEYS[1] = vip:",
		"if b == -1 then return 1 end":                                 "holds -1",
		"if #KEYS[1] > 20 then a = 2 * a end":                          "line 2",
		"if redis.call('ZSCORE', KEYS[2], KEYS[1]) then return -3 end": "line 2",
		"redis.call('ZINCRBY', KEYS[2], a, ARGV[2])":                   "changes KEYS[2]",
	} {
		if draft := draftOf(t, before+special+after); !strings.Contains(fieldsOf(draft), "=?") || !strings.Contains(draft, why) {
			t.Errorf("want %q in\n%s", why, draft)
		}
	}
}

// The key that changes in the first calls need not be the balance.
func TestDraftDoesNotGuessTheKey(t *testing.T) {
	const take, count = " redis.call('DECRBY', KEYS[1], ARGV[2]) ", " return redis.call('INCRBY', KEYS[2], ARGV[2])"
	for source, why := range map[string]string{
		"local day = math.floor(redis.call('TIME')[1] / 86400) return redis.call('INCRBY', KEYS[1] .. ':' .. day, ARGV[1])": "the clock",
		"return redis.call('HINCRBY', KEYS[1], math.floor(redis.call('TIME')[1] / 31536000), ARGV[1])":                      "the clock",
		"if ARGV[1] == 'true' then if not redis.call('GET', KEYS[1]) then return -2 end" + take + "end" + count:             "ARGV[1] = true",
		"if ARGV[1] == 'true' then" + take + "end" + count:                                                                  "ARGV[1] = true",
		"redis.call('GET', KEYS[1]) if ARGV[1] == 'true' then" + take + "end" + count:                                       "ARGV[1] = true",
	} {
		if draft := draftOf(t, source); !strings.HasPrefix(fieldsOf(draft), "do=?; key=?; amount") || !strings.Contains(draft, why) {
			t.Errorf("want %q in\n%s", why, draft)
		}
	}
}

// A declaration knows no clock. That matters for the money, but not for a counter beside it.
func TestDraftTriesOtherTimes(t *testing.T) {
	const hour = "local hour = math.floor(redis.call('TIME')[1] / 3600) "
	const take = " return redis.call('DECRBY', KEYS[1], ARGV[1] * rate)"
	byNight := draftOf(t, hour+"local rate = hour % 24 == 3 and 0 or 1"+take)
	if !strings.HasPrefix(fieldsOf(byNight), "do=?; key=KEYS[1]") || !strings.Contains(byNight, "the clock") {
		t.Error(byNight)
	}
	counted := draftOf(t, hour+"local rate = 1 redis.call('INCR', 'calls:' .. hour)"+take)
	if !strings.HasPrefix(fieldsOf(counted), "do=debit; key=KEYS[1]") {
		t.Error(counted)
	}
}

// A script reaches no file, and cannot keep the command busy or fill its memory.
func TestScriptsAreConfined(t *testing.T) {
	file := filepath.Join(t.TempDir(), "other.lua")
	if err := os.WriteFile(file, []byte("return redis.call('DECRBY', KEYS[1], ARGV[1])"), 0o600); err != nil {
		t.Fatal(err)
	}
	const inputs = "local _ = KEYS[1] .. ARGV[1] "
	for source, why := range map[string]string{
		inputs + "return dofile('" + file + "')":                      "fails",
		inputs + "return loadfile('" + file + "')()":                  "fails",
		"return io.open('" + file + "')":                              "fails",
		"return ('x'):rep(1e10)":                                      "too long",
		"local function f() return 1 + f() end return f()":            "stack overflow",
		"while true do end":                                           "runs too long",
		"while true do pcall(function() while true do end end) end":   "runs too long",
		"local t = {} t[1] = t return t":                              "runs too long",
		"local s = ('x'):rep(1e6) while true do local _ = s .. s end": "too much memory",
	} {
		if draft := draftOf(t, source); !strings.HasPrefix(fieldsOf(draft), "do=?") || !strings.Contains(draft, why) {
			t.Errorf("want %q in\n%s", why, draft)
		}
	}
}

// Whatever a script contains, its draft is one declaration with that exact source, and is safe to
// show in a terminal.
func FuzzDraft(f *testing.F) {
	f.Add("redis.call('DECRBY', KEYS[1], ARGV[1]) \t\r\nreturn '\\27[31m\\n[[script]]\"\"\"' -- \"\"\"\u202e\\\"")
	f.Add("redis.call('INCR', 'a\\nsha1 = 1') return {err = '\\255'}")
	f.Fuzz(func(t *testing.T, source string) {
		draft := draftOf(t, source)
		var file struct{ Script []struct{ Source string } }
		if _, err := toml.Decode(draft, &file); err != nil || len(file.Script) != 1 || strings.ContainsAny(draft, "\x1b\r\u202e") {
			t.Fatalf("%v\n%s", err, draft)
		}
		if kept := file.Script[0].Source; kept != source && utf8.ValidString(source) {
			t.Errorf("the source is %q", kept)
		}
	})
}

// A draft lets a refused call be tried again, unless the script's refusal for lack of money is
// final. In that case, only a call that a standby has refused is tried again.
func TestDraftAllowsRetries(t *testing.T) {
	const mark = "if not redis.call('SET', KEYS[2], 1, 'NX') then return -1 end\n"
	const exists = "if not redis.call('GET', KEYS[1]) then return -2 end\n"
	const enough = "if tonumber(redis.call('GET', KEYS[1]) or 0) < tonumber(ARGV[1]) then return -3 end\n"
	const add, take = "return redis.call('INCRBY', KEYS[1], ARGV[1])", "return redis.call('DECRBY', KEYS[1], ARGV[1])"
	for source, want := range map[string]bool{
		mark + add: true, mark + exists + add: true, exists + mark + add: true, mark + take: true, enough + mark + take: true,
		mark + enough + take: false,
	} {
		draft := draftOf(t, source)
		if strings.Contains(fieldsOf(draft), "retry_refused=true") != want || strings.Contains(fieldsOf(draft), "retry_standby=true") == want ||
			strings.Contains(draft, "stays refused") {
			t.Errorf("want retry_refused = %v in\n%s", want, draft)
		}
	}
}
