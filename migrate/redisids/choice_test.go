package redisids

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// keyScript gets its whole key. It recognises a repeat by its value, or else by the key alone.
type keyScript struct {
	do       scripts.Action
	value    string
	compares bool
	seconds  int
}

func rulesOfKeyScripts(t *testing.T, all ...keyScript) *Rules {
	t.Helper()
	text, sources := "", map[string]string{}
	for _, s := range all {
		isRepeat, expiry, change, refusal := "redis.call('EXISTS', KEYS[2]) == 1", "", "INCRBY", ""
		if s.compares {
			isRepeat = "redis.call('GET', KEYS[2]) == " + s.value
		}
		if s.seconds > 0 {
			expiry = fmt.Sprint(", 'EX', ", s.seconds)
		}
		if s.do == scripts.Debit {
			change, refusal = "DECRBY", "insufficient = 'nil'\n"
		}
		source := fmt.Sprintf("if %s then return -1 end\nredis.call('SET', KEYS[2], %s%s)\nreturn redis.call('%s', KEYS[1], ARGV[1])",
			isRepeat, s.value, expiry, change)
		sources[scripts.Hash(source)] = source
		text += fmt.Sprintf("[[script]]\nsha1 = %q\ndo = %q\nkey = 'KEYS[1]'\namount = 'ARGV[1]'\nid = 'KEYS[2]'\n"+
			"applied = 'balance'\nunknown = 'nil'\n%s", scripts.Hash(source), s.do, refusal)
	}
	declared, err := scripts.Parse(text)
	must(t, err)
	balances, err := keys.Parse("b:{account}")
	must(t, err)
	rules, err := NewRules(t.Context(), declared, sources, []string{"op:*"}, &redisbook.Book{Rules: balances})
	must(t, err)
	return rules
}

func TestWhichScriptGivesAMarkerItsValueAndLifetime(t *testing.T) {
	pay, use := keyScript{scripts.Credit, "'paid'", true, 0}, keyScript{scripts.Debit, "'used'", true, 600}
	credit, debit := Operation{"op:1", scripts.Credit, true}, Operation{"op:1", scripts.Debit, true}
	for name, test := range map[string]struct {
		scripts  []keyScript
		op       Operation
		value    string
		lifetime time.Duration
	}{
		"a payment":                     {[]keyScript{pay, use}, credit, "paid", 0},
		"a debit":                       {[]keyScript{pay, use}, debit, "used", 10 * time.Minute},
		"a debit that may be a claim":   {[]keyScript{use}, Operation{"op:1", scripts.Debit, false}, "used", 0},
		"a payment that no script made": {[]keyScript{use}, credit, "used", 0},
		"another operation":             {[]keyScript{pay, use}, Operation{"op:1", "", true}, "paid", 0},
		"another that may be a claim":   {[]keyScript{use}, Operation{"op:1", "", false}, "used", 0},
		"a payment that expires first":  {[]keyScript{{scripts.Credit, "'paid'", true, 60}, use}, credit, "paid", 10 * time.Minute},
		"another debit lasts longer":    {[]keyScript{pay, use, {scripts.Debit, "'done'", false, 3600}}, debit, "used", time.Hour},
		"another debit stores its cost": {[]keyScript{pay, use, {scripts.Debit, "ARGV[1]", false, 0}}, debit, "used", 0},
	} {
		rules := rulesOfKeyScripts(t, test.scripts...)
		got := rules.MarkersOf(test.op)
		if len(got) == 1 && got[0].MayBeClaim {
			got[0].Lifetime = 0 // as write.lua treats a string
		}
		if len(got) != 1 || got[0].Value != test.value || got[0].Lifetime != test.lifetime || rules.Unknown != nil {
			t.Errorf("%s: writes %v, want %q for %v; %q", name, got, test.value, test.lifetime, rules.Unknown)
		}
	}
}

func TestScriptsThatNeedDifferentValuesAreNamed(t *testing.T) {
	rules := rulesOfKeyScripts(t, keyScript{scripts.Debit, "'used'", true, 0}, keyScript{scripts.Debit, "'bought'", true, 0})
	if len(rules.Unknown) != 1 || !strings.Contains(rules.Unknown[0], "cannot tell which value") {
		t.Errorf("the rules say %q", rules.Unknown)
	}
}

func TestNoScriptIsCreditedWithIDsThatAnotherMayHaveWritten(t *testing.T) {
	rules := rulesOfKeyScripts(t, keyScript{scripts.Credit, "1", false, 0}, keyScript{scripts.Debit, "1", false, 600})
	for _, rule := range rules.where((*rule).getsKey) {
		rule.found = 211
	}
	text := fmt.Sprint(rules.Sources())
	if strings.Count(text, "211 ids") != 1 || !strings.Contains(text, "like those of scripts ") {
		t.Error(text)
	}
}
