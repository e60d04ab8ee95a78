package redis

import (
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// eval plans EVAL. Its arguments are the script's text, the number of keys, the keys and the other
// arguments.
func eval(c *session, args []string) (step, error) {
	hash := scripts.Hash(args[0])
	script, declared := c.server.config.Scripts[hash]
	if !declared {
		return step{}, c.undeclared(hash, args[0])
	}
	return c.run(script, args[1:])
}

// evalHash plans EVALSHA. If the script is not declared, the client sends its text next and gets a
// longer explanation.
func evalHash(c *session, args []string) (step, error) {
	hash := strings.ToLower(args[0])
	script, declared := c.server.config.Scripts[hash]
	if !declared {
		if scripts.IsHash(hash) {
			c.server.refused.note(hash, "")
		}
		return step{}, errorLine("NOSCRIPT No matching script. Please use EVAL.")
	}
	return c.run(script, args[1:])
}

func (c *session) undeclared(hash, text string) error {
	c.server.refused.note(hash, text)
	return refuse("The script %s is not declared, and no scripts run here. To draft its declaration, run ballast redis scripts. Or use "+
		"BALLAST.DEBIT: docs/guides/redis-scripts.md. Nothing was done.", hash)
}

func loadScript(c *session, args []string) reply {
	hash := scripts.Hash(args[0])
	if _, declared := c.server.config.Scripts[hash]; !declared {
		return explain(c.undeclared(hash, args[0]))
	}
	return text(hash)
}

func knownScripts(c *session, args []string) reply {
	all := list()
	for _, hash := range args {
		known := int64(0)
		if _, declared := c.server.config.Scripts[strings.ToLower(hash)]; declared {
			known = 1
		}
		all.parts = append(all.parts, number(known))
	}
	return all
}

// run plans a declared script. args starts with the number of keys.
func (c *session) run(script scripts.Script, args []string) (step, error) {
	count, err := strconv.Atoi(args[0])
	if err != nil || count < 0 || count >= len(args) {
		return step{}, refuse("The number of keys is %.40q, which is not valid for %d arguments", args[0], len(args)-1)
	}
	call, err := c.newScriptCall(script, scripts.Call{Keys: args[1 : 1+count], Args: args[1+count:]})
	if err != nil {
		return step{}, err
	}
	return call.plan(c)
}
