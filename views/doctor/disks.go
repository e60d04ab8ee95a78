package doctor

import (
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// slowWrite and verySlowWrite are limits for the median of the trial writes. A leader cannot
	// answer a write faster than its disk.
	slowWrite     = 25 * time.Millisecond
	verySlowWrite = 250 * time.Millisecond
	// oddFactor is how many times slower than the others one disk's writes may be. Writes faster
	// than oddWrite are never reported.
	oddFactor = 4
	oddWrite  = 5 * time.Millisecond
)

// checkDisks judges the trial writes of the examinations.
func checkDisks(c *diagnosis) {
	for _, m := range c.examined() {
		switch trial := m.Examination.GetDisk(); {
		case trial.GetProblem() != "" && slices.ContainsFunc(conditions.Of(m.Status), conditions.IsDiskFault):
			// checkReported adds the member's own condition, which follows from the error's code.
		case trial.GetProblem() != "":
			c.add(conditions.OfDiskProblem(trial.GetProblem()).About(m.Name))
		case trial.GetMedian() != nil:
			c.speed(m, trial)
		case trial.GetWrites() > 0 && !c.overloaded(m.Name):
			c.add(conditions.Busy.New("its trial writes were slow while it was short of processor time, so its disk was not judged").About(m.Name))
		}
	}
}

func (c *diagnosis) speed(m *Member, trial *ballastv1.DiskTrial) {
	median := trial.GetMedian().AsDuration()
	f := conditions.DiskSlow.New("half of %d trial writes took %s or longer, the slowest %s",
		trial.GetWrites(), median.Round(10*time.Microsecond), trial.GetSlowest().AsDuration().Round(10*time.Microsecond)).About(m.Name)
	var others []time.Duration
	for _, o := range c.examined() {
		if o != m && o.Examination.GetDisk().GetMedian() != nil {
			others = append(others, o.Examination.GetDisk().GetMedian().AsDuration())
		}
	}
	slices.Sort(others)
	switch {
	case median >= slowWrite:
		f = f.CriticalIf(median >= verySlowWrite)
	case c.overloaded(m.Name): // the load explains a small difference
		return
	case len(others) > 0 && median >= oddWrite && median >= oddFactor*others[len(others)/2]:
		f.Severity = conditions.Note
		f.What += fmt.Sprintf(", compared with %s on the others", others[len(others)/2].Round(10*time.Microsecond))
	default:
		return
	}
	c.add(f)
}
