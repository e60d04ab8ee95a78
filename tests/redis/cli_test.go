package redis

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// redisCLI runs redis-cli as shell scripts do: a process for each call, killed at the timeout.
func redisCLI(_ *testing.T, s settings) sender {
	options := []string{"-2", "--json", "-h", s.Host, "-p", strconv.Itoa(s.Port)}
	return func(ctx context.Context, c call) answer {
		ctx, cancel := context.WithTimeout(ctx, s.timeout())
		defer cancel()
		args := c.Args
		if c.Script != "" {
			args = slices.Concat([]string{"--eval", c.Script}, c.Keys, []string{","}, c.Args)
		}
		process := exec.CommandContext(ctx, "redis-cli", slices.Concat(options, args)...)
		if c.Transaction != nil {
			return typeTransaction(process, c.Transaction)
		}
		printed, err := process.CombinedOutput()
		if err != nil {
			return answer{Lost: fmt.Sprintf("%v: %s", err, printed)}
		}
		return readPrinted(string(printed))
	}
}

// typeTransaction enters one command at a time and stops at the first error. After a lost
// connection redis-cli would connect again and send the other commands outside the transaction.
func typeTransaction(process *exec.Cmd, commands [][]string) (last answer) {
	input, err := process.StdinPipe()
	if err != nil {
		return answer{Lost: err.Error()}
	}
	output, err := process.StdoutPipe()
	if err != nil {
		return answer{Lost: err.Error()}
	}
	process.Stderr = process.Stdout
	if err := process.Start(); err != nil {
		return answer{Lost: err.Error()}
	}
	lines := bufio.NewScanner(output)
	for _, command := range slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}}) {
		fmt.Fprintln(input, strings.Join(command, " "))
		lines.Scan()
		if last = readPrinted(lines.Text()); last.Value == nil {
			break
		}
	}
	input.Close()
	_ = process.Wait() // what it printed says more than its exit code
	return last
}

// readPrinted reads the output of redis-cli --json.
func readPrinted(printed string) (a answer) {
	var into any = &a.Value
	text, refused := strings.CutPrefix(printed, "error:")
	if refused {
		into = &a.Refused
	}
	if json.Unmarshal([]byte(text), into) != nil {
		return answer{Lost: fmt.Sprintf("redis-cli printed %q", printed)}
	}
	return a
}
