package scriptcheck

import (
	"context"
	"maps"
	"math"
	"math/bits"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// Limits of the survey. It tries every combination of the cells that the script reads.
const (
	maxVariedCells = 8
	maxRounds      = 6
	// maxInputs limits the keys of a call, and its other arguments.
	maxInputs = 40
	// extraInputs are added for a script that loops over its keys or arguments, or unpacks them.
	extraInputs = 6
	probeDigits = 3
)

// place is a cell that the script uses, named by the keys and arguments that it comes from.
type place struct {
	scripts.Place
	kind cellKind
	usage
	// seed is its value in the survey, whenever it is present.
	seed float64
	// present means that it exists in the baseline.
	present bool
	// total means that the script adds to it or subtracts from it in the baseline.
	total bool
}

func (p *place) cell(call scripts.Call) cell { return cell{p.kind, p.Key.Of(call), p.Field.Of(call)} }

// isMarker reports whether the script may use the place to recognise a repeated call.
func (p *place) isMarker() bool { return p.read && p.written && !p.present && p.kind != otherCell }

// survey is what a script does when it is called with probes.
type survey struct {
	*scratch
	source string
	// probes are numbers that the text of the script does not contain. Any of them can serve as a
	// key, a field, an id, an amount or a time. probe is a call with the first ones.
	probes  []string
	probe   scripts.Call
	symbols symbols
	places  []*place
	// baseline is the call in which the script changed the most totals, with the fewest cells
	// present.
	baseline outcome
	// unsupported is a command that the script calls and that is not run here.
	unsupported string
}

// newSurvey runs a script. Calls get at least the inputs that the expressions use. The caller must
// close the survey.
func newSurvey(ctx context.Context, source string, expressions ...scripts.Expression) (*survey, error) {
	scratch, err := newScratch(source)
	if err != nil {
		return nil, err
	}
	s := &survey{scratch: scratch, source: source, symbols: symbols{}}
	for n := 613; n < 1000; n += 2 {
		if text := strconv.Itoa(n); !strings.Contains(source, text) {
			s.probes = append(s.probes, text)
		}
	}
	var inputs strings.Builder
	inputs.WriteString(source)
	for _, e := range expressions {
		inputs.WriteString(" " + scripts.Expression(e.Inputs()).String())
	}
	s.probe = scripts.Call{Keys: make([]string, count("KEYS", inputs.String())), Args: make([]string, count("ARGV", inputs.String()))}
	if len(s.probes) <= 2*len(s.inputs()) { // a second call needs other numbers
		s.close()
		return nil, errLimit
	}
	for i, input := range s.inputs() {
		s.probe, s.symbols[s.probes[i]] = with(s.probe, input, s.probes[i]), input
	}
	if s.explore(ctx); s.err != nil {
		s.close()
		return nil, s.err
	}
	return s, nil
}

var (
	inputUse = regexp.MustCompile(`(#\s*)?\b(KEYS|ARGV)\b(\s*\[\s*([0-9]+)\s*\])?`)
	comment  = regexp.MustCompile(`(?s)--\[\[.*?\]\]|(^|\s)--[^\n]*`)
)

// count returns how many KEYS or ARGV a script gets.
func count(name, source string) int {
	highest, extra := 0, 0
	for _, use := range inputUse.FindAllStringSubmatch(source, -1) {
		if index, err := strconv.Atoi(use[4]); use[2] == name && err == nil {
			highest = max(highest, index)
		}
	}
	for _, use := range inputUse.FindAllStringSubmatch(comment.ReplaceAllString(source, " "), -1) {
		if use[2] == name && use[1] == "" && use[3] == "" {
			extra = extraInputs
		}
	}
	return min(min(highest, maxInputs)+extra, maxInputs)
}

// inputs returns all keys and arguments of a call.
func (s *survey) inputs() (all []scripts.Term) {
	for i := range s.probe.Keys {
		all = append(all, scripts.Term{Kind: scripts.Key, Index: i + 1})
	}
	for i := range s.probe.Args {
		all = append(all, scripts.Term{Kind: scripts.Arg, Index: i + 1})
	}
	return all
}

// with returns a copy of a call with another text in one key or argument.
func with(call scripts.Call, input scripts.Term, text string) scripts.Call {
	call = scripts.Call{Keys: slices.Clone(call.Keys), Args: slices.Clone(call.Args)}
	if _, has := input.Of(call); has && input.Kind == scripts.Key {
		call.Keys[input.Index-1] = text
	} else if has {
		call.Args[input.Index-1] = text
	}
	return call
}

// renewed returns a copy of a call in which these inputs have probes that the first call lacks.
func (s *survey) renewed(call scripts.Call, inputs ...scripts.Term) scripts.Call {
	for i, input := range s.inputs() {
		if slices.Contains(inputs, input) {
			call = with(call, input, s.probes[len(s.probes)-1-i])
		}
	}
	return call
}

// explore finds the places and the baseline. A script uses some cells only if others exist, so it
// repeats the search until no new cell is read.
func (s *survey) explore(ctx context.Context) {
	var varied, totals, present []*place
	for round := 0; round < maxRounds && (round == 0 || !slices.Equal(varied, s.settable())); round++ {
		varied = s.settable()
		for subset := range uint(1) << len(varied) {
			var these []*place
			for rest := subset; rest != 0; rest &= rest - 1 {
				these = append(these, varied[bits.TrailingZeros(rest)])
			}
			o := s.observe(ctx, seeds(these, s.probe), s.probe)
			s.notePlaces(o)
			found := s.totalsOf(ctx, these, o)
			if subset == 0 || slices.Compare(s.rank(found, these, o), s.rank(totals, present, s.baseline)) > 0 {
				totals, present, s.baseline = found, these, o
			}
		}
	}
	for _, p := range s.places {
		p.present, p.total = slices.Contains(present, p), slices.Contains(totals, p)
		p.float = p.float || p.total && strings.Contains(s.baseline.after[p.cell(s.probe)], ".") // such as 12.00
	}
}

// rank orders the candidates for the baseline. A total that moves by an argument is more likely the
// balance than any number of counters.
func (s *survey) rank(totals, present []*place, o outcome) []int {
	byArgument, completed := 0, 1
	for _, p := range totals {
		if s.isArgument(o.change(p.cell(s.probe))) {
			byArgument++
		}
	}
	if o.crashed {
		completed = 0
	}
	return []int{byArgument, len(totals), completed, -len(present)}
}

// isArgument reports whether a change has the size of one of the probes.
func (s *survey) isArgument(change float64) bool {
	_, is := s.symbols[numberText(math.Abs(change))]
	return is
}

// settable returns the places that the script reads and that can be given a value.
func (s *survey) settable() (all []*place) {
	for _, p := range s.places {
		// EXISTS looks like a read of a string, also if the key is a hash.
		hasOtherType := slices.ContainsFunc(s.places, func(other *place) bool {
			return p.kind == stringCell && other.kind != stringCell && slices.Equal(other.Key, p.Key)
		})
		if p.read && p.kind != otherCell && !hasOtherType && len(all) < maxVariedCells {
			all = append(all, p)
		}
	}
	return all
}

func seeds(places []*place, call scripts.Call) values {
	all := values{}
	for _, p := range places {
		all[p.cell(call)] = numberText(p.seed)
	}
	return all
}

// baselineOf returns the cells of the baseline for another call.
func (s *survey) baselineOf(call scripts.Call) values {
	return seeds(s.placesWhere(func(p *place) bool { return p.present }), call)
}

func (s *survey) placesWhere(wanted func(*place) bool) []*place {
	return slices.DeleteFunc(slices.Clone(s.places), func(p *place) bool { return !wanted(p) })
}

// observe calls the script when exactly these cells exist.
func (s *survey) observe(ctx context.Context, state values, call scripts.Call) outcome {
	s.reset(state)
	o := s.call(ctx, call)
	if o.unsupported != "" {
		s.unsupported = o.unsupported
	}
	return o
}

// notePlaces adds the cells of a call with the probes to the places.
func (s *survey) notePlaces(o outcome) {
	for _, c := range o.cells {
		at := slices.IndexFunc(s.places, func(p *place) bool { return p.cell(s.probe) == c })
		if at < 0 && len(s.places) < maxCells {
			at = len(s.places)
			p := s.placeAt(c)
			p.seed = float64(410_243 + 31_012*at)
			s.places = append(s.places, p)
		}
		if at >= 0 {
			s.places[at].usage = s.places[at].and(o.usage[c])
		}
	}
}

// placeAt names a cell of a call with the probes by the inputs that it comes from.
func (s *survey) placeAt(c cell) *place {
	p := &place{Key: s.symbols.expression(c.key), kind: c.kind}
	if c.kind == hashCell || c.kind == setCell {
		p.Field = s.symbols.expression(c.field)
	}
	return p
}

// totalsOf returns those of the present places that a call added to or subtracted from. A total
// changes by as much if it starts with another value. A cell that is overwritten does not.
func (s *survey) totalsOf(ctx context.Context, present []*place, o outcome) (totals []*place) {
	state := seeds(present, s.probe)
	for _, p := range present {
		c := p.cell(s.probe)
		if o.change(c) == 0 || o.after[c] == "" {
			continue
		}
		other := maps.Clone(state)
		other[c] = numberText(p.seed + 10_000)
		if s.observe(ctx, other, s.probe).change(c) == o.change(c) {
			totals = append(totals, p)
		}
	}
	return totals
}

// placeOf returns the place that a declaration names. If the script never used it, it is a new one.
func (s *survey) placeOf(declared scripts.Place) *place {
	named := &place{Place: declared, seed: 350_111}
	if declared.Field != nil {
		named.kind = hashCell
	}
	for _, p := range s.places {
		if p.cell(s.probe) == named.cell(s.probe) {
			return p
		}
	}
	return named
}
