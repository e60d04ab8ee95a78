package redis_test

import (
	"io"
	"net"
	"os/exec"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/resptest"
)

// Clients print doubles in their own ways.
func TestAmountsAsDoubles(t *testing.T) {
	s := open(t, nil)
	c := s.connect()
	c.want("19.99", "INCRBYFLOAT cash:alice?id=php 19.989999999999998")
	c.want("20.09", "INCRBYFLOAT cash:alice?id=dotnet 0.10000000000000001")
	c.want("10000020.09", "INCRBYFLOAT cash:alice?id=java 1.0E7")
	c.want("19.99", "INCRBYFLOAT cash:alice?id=php 19.99") // the same change
	c.want("[20.09 -10000000.00]", "INCREX cash:alice?id=bounded BYFLOAT -1.0E7 LBOUND 1e-2")
	c.want("OK", "SET cash:bob 19.989999999999998 NX")
	for _, other := range []string{"0.001", "0.30000000000000004", "1e-400", "inf"} {
		c.want("-ERR The amount", "INCRBYFLOAT cash:alice?id=other "+other)
	}
	c.want("-ERR The amount", "INCRBY balance:alice?id=other 1.0E7") // as in Redis
	c.want("[20.09 19.99]", "MGET cash:alice cash:bob")

	_, err := s.client.CreateLedger(t.Context(), "fine", "USD", 8)
	must(t, err)
	_, err = s.client.CreateAccount(t.Context(), "tokens", "fine", client.Limits{})
	must(t, err)
	c.want("100.00000000", "INCRBYFLOAT cash:tokens?id=fill 100")
	c.want("99.99997500", "INCRBYFLOAT cash:tokens?id=python -2.5e-05")
}

// A change by 0 reads the balance. It needs no id, and uses none up.
func TestZeroReads(t *testing.T) {
	c := open(t, nil).connect()
	c.want("0", "INCRBY balance:alice?id=1 0")
	c.want("250", "INCRBY balance:alice?id=1 250")
	c.want("250", "DECRBY balance:alice 0")
	c.want("250", "HINCRBY user:alice quota 0")
	c.want("2.50", "INCRBYFLOAT cash:alice 0.0")
	c.want("[250 0]", "INCREX balance:alice BYINT 0")
	c.want("-UNKNOWN_ACCOUNT", "INCRBY balance:nobody 0")
	for range 2 {
		c.want("OK", "MULTI")
		c.want("QUEUED", "INCRBY balance:alice?id=2 0")
		c.want("QUEUED", "INCRBY balance:alice 5")
		c.want("[250 255]", "EXEC")
	}
}

func TestRefusalsGiveDecimalsToAProgramThatWritesDecimals(t *testing.T) {
	c := open(t, nil).connect()
	c.want("1.00", "INCRBYFLOAT cash:alice?id=fill 1")
	const refusal = `INSUFFICIENT account "alice": insufficient funds: asked 7.50, available 1.00. Nothing moved.`
	c.want("-"+refusal, "INCRBYFLOAT cash:alice?id=single -7.5")
	c.want("OK", "MULTI")
	c.want("QUEUED", "INCRBY balance:alice?id=both 0")
	c.want("QUEUED", "INCREX cash:alice BYFLOAT -7.5")
	c.want("-EXECABORT "+refusal, "EXEC")
}

// Lines of words are commands, but not those in an HTTP request.
func TestInlineCommands(t *testing.T) {
	s := open(t, nil)
	c := s.connect()
	_, err := io.WriteString(c.conn, "PING\r\n\r\nINCRBY \"balance:alice?id=invoice 1\" 5\n")
	must(t, err)
	for _, want := range []string{"PONG", "5"} {
		if got, err := c.conn.Answer(); err != nil || got != want {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
	browser := s.connect()
	_, err = io.WriteString(browser.conn, "POST / HTTP/1.1\r\nHost: bank\r\n\r\nINCRBY balance:alice?id=page 5\r\n")
	must(t, err)
	if got, _ := browser.conn.Answer(); !strings.HasPrefix(got, "-ERR Protocol error") {
		t.Errorf("a request gets %s", got)
	}
	if got, err := browser.conn.Answer(); err == nil {
		t.Errorf("its connection goes on: %s", got)
	}
	c.want("5", "GET balance:alice")
}

// Each program credits alice 19.99 and 0.10 as doubles. It finds the member in HOST and PORT.
func TestClientsWithDoubles(t *testing.T) {
	long.Test(t)
	for name, c := range map[string]struct {
		installed, run []string
		input          string
	}{
		"redis-tools": {
			[]string{"redis-cli", "--version"},
			[]string{"sh", "-c", `redis-cli -h "$HOST" -p "$PORT" --pipe`},
			"INCRBYFLOAT cash:alice?id=1 19.99\r\n" + resptest.Encode("INCRBYFLOAT", "cash:alice?id=2", "0.1"),
		},
		"php-cli php-redis": {
			[]string{"php", "-r", "new Redis();"},
			[]string{"php"},
			`<?php $r = new Redis(); $r->connect(getenv("HOST"), (int) getenv("PORT"));
			$r->incrByFloat("cash:alice?id=1", 19.99); $r->incrByFloat("cash:alice?id=2", 0.1);`,
		},
		"ruby-redis": {
			[]string{"ruby", "-e", "require 'redis'"},
			[]string{"ruby"},
			`require 'redis'
			r = Redis.new(url: 'redis://shop', sentinels: [{host: ENV['HOST'], port: ENV['PORT'].to_i}], timeout: 60)
			r.incrbyfloat('cash:alice?id=1', 19.99); r.incrbyfloat('cash:alice?id=2', 0.1)`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if err := exec.CommandContext(t.Context(), c.installed[0], c.installed[1:]...).Run(); err != nil {
				t.Skipf("not installed (Debian: %s): %v", name, err)
			}
			t.Parallel()
			s := open(t, nil)
			host, port, err := net.SplitHostPort(s.address)
			must(t, err)
			program := exec.CommandContext(t.Context(), c.run[0], c.run[1:]...)
			program.Env, program.Stdin = append(program.Environ(), "HOST="+host, "PORT="+port), strings.NewReader(c.input)
			if out, err := program.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
			s.connect().want("20.09", "GET cash:alice")
		})
	}
}
