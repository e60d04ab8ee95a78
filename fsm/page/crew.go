package page

// YieldFunc is called between pieces of long work on pages that another space shares. It may
// release a lock and take it again, so that changes of the other space need not wait for all the
// work. Its error ends the work.
type YieldFunc func() error

// Job does part i of some work. If that takes long, it calls yield from time to time.
type Job func(i int, yield YieldFunc) error

// Crew does parts 0 to n-1 of a job, in any order and maybe at once, and yields before each. It
// returns when none is running any more, with the error of one that failed. Loading gets its
// goroutines this way, because the state machine has none. A job must not use its own crew.
type Crew func(n int, job Job) error

// Alone returns a crew that does one part after the other, in the caller's goroutine.
func Alone(yield YieldFunc) Crew {
	return func(n int, job Job) error {
		for i := range n {
			if err := yield(); err != nil {
				return err
			}
			if err := job(i, yield); err != nil {
				return err
			}
		}
		return nil
	}
}

// Do calls the crew. A nil crew works alone and without pauses.
func (c Crew) Do(n int, job Job) error {
	if c == nil {
		c = Alone(func() error { return nil })
	}
	return c(n, job)
}
