package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// pair is a benchmark that both trees have.
type pair struct {
	pkg, old   string // the package, and its place in the base
	bench      string // in the form of go test -bench
	base, work string // test binaries
	tree       string // the base
}

// result has the values of one benchmark in one turn, by unit.
type result map[string]float64

// samples are benchstat's input, by benchmark: lines of the base and of the working tree.
type samples struct {
	order      []string
	base, work map[string][]string
	from       map[string]pair
}

// measure runs all rounds.
func measure(ctx context.Context, o options, pairs []pair, stderr io.Writer) (*samples, error) {
	began := time.Now()
	s := &samples{base: map[string][]string{}, work: map[string][]string{}, from: map[string]pair{}}
	for round := range o.rounds {
		for _, p := range pairs {
			if err := p.round(ctx, o, round, s); err != nil {
				return nil, err
			}
		}
		fmt.Fprintf(stderr, "round %d of %d after %v\n", round+1, o.rounds, time.Since(began).Round(time.Second))
	}
	return s, nil
}

// pairsOf returns the pairs that the lines of findWorse are about.
func (s *samples) pairsOf(worse []string) (pairs []pair) {
	for _, line := range worse {
		name, _, _ := strings.Cut(line, ": ")
		if p := s.from["Benchmark"+name]; !slices.Contains(pairs, p) {
			pairs = append(pairs, p)
		}
	}
	return pairs
}

// ratioUnit is the time of a turn, divided by that of the first base turn in the same round.
const ratioUnit = "of-base"

// round runs base, working tree and base again. Each round starts with another one of them.
func (p pair) round(ctx context.Context, o options, round int, s *samples) error {
	type turn struct {
		binary, dir string
		results     map[string]result
	}
	baseDir, workDir := filepath.Join(p.tree, p.old), p.pkg
	turns := []*turn{{binary: p.base, dir: baseDir}, {binary: p.work, dir: workDir}, {binary: p.base, dir: baseDir}}
	for i := range turns {
		t := turns[(i+round)%len(turns)]
		var err error
		if t.results, err = bench(ctx, t.binary, t.dir, p.bench, o.benchtime); err != nil {
			return fmt.Errorf("%s: %w", p.pkg, err)
		}
	}
	first, work, again := turns[0].results, turns[1].results, turns[2].results
	for name, r := range work {
		if first[name] == nil || again[name] == nil {
			continue // a new benchmark has nothing to compare with
		}
		s.from[name] = p
		s.add(name, again[name].line(name, first[name]), r.line(name, first[name]))
	}
	return nil
}

func (s *samples) add(name, base, work string) {
	if !slices.Contains(s.order, name) {
		s.order = append(s.order, name)
	}
	s.base[name], s.work[name] = append(s.base[name], base), append(s.work[name], work)
}

// bench runs a test binary's benchmarks once.
func bench(ctx context.Context, binary, dir, pattern, benchtime string) (map[string]result, error) {
	cmd := exec.CommandContext(ctx, binary, "-test.run=^$", "-test.bench="+pattern, "-test.benchtime="+benchtime, "-test.benchmem")
	cmd.Dir = dir
	output, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, output)
	}
	return parse(output), nil
}

// parse parses lines "BenchmarkName N value unit value unit ...".
func parse(output []byte) map[string]result {
	results := map[string]result{}
	for line := range bytes.Lines(output) {
		fields := strings.Fields(string(line))
		if len(fields) < 4 || !strings.HasPrefix(fields[0], "Benchmark") {
			continue
		}
		r := result{}
		for i := 2; i+1 < len(fields); i += 2 {
			if value, err := strconv.ParseFloat(fields[i], 64); err == nil {
				r[fields[i+1]] = value
			}
		}
		results[fields[0]] = r
	}
	return results
}

// time returns the time of an operation: processor time if the benchmark reports it, otherwise by
// the clock.
func (r result) time() float64 {
	if cpu, ok := r["cpu-ns/op"]; ok {
		return cpu
	}
	return r["ns/op"]
}

// line formats a result for benchstat: its time divided by the first's, and the values that do not
// depend on the machine.
func (r result) line(name string, first result) string {
	var line strings.Builder
	line.WriteString(fmt.Sprintf("%s 1 %g %s", name, r.time()/first.time(), ratioUnit))
	for _, unit := range []string{"B/op", "allocs/op"} {
		if value, ok := r[unit]; ok {
			line.WriteString(fmt.Sprintf(" %g %s", value, unit))
		}
	}
	return line.String()
}
