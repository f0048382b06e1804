// SPDX-License-Identifier: Apache-2.0

package eventtime

// This file follows the event time of one split.
//
// A split has finished all times that are more than the bound before the newest time that it believes. It does not believe a time that
// is more than Rules.Jump ahead, because one wrong timestamp would then close every window and make all further records late. Such a time
// is judged by the records that follow it, and not only by the wall clock, so that a replay of old data is protected too:
//   - After a real gap in the data all records are far ahead, so a run of them is believed, from its earliest time on.
//   - The first record has nothing to be compared with. It is believed if the second is not far behind it, or if there is no second.
//   - Sparse data may never have such a run. When the split falls silent, the second latest of the times that are far ahead is believed,
//     which no single record can falsify. So is a time that follows such a record after as long a silence as their difference says.
//
// A time that leaps ahead of the wall clock, in a split that was not ahead of it, is judged in the same way even if it is within Rules.Jump.

import (
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// Limit is the greatest magnitude of a time, about 36 million years. Times beyond it are clamped. It is half of what keyed operators
// accept, which leaves room for the windows and timers of such a record.
const Limit int64 = 1 << 60

// Run is the number of consecutive records that confirm a jump.
const Run = 16

// minSlack is the difference between two clocks that is always tolerated.
const minSlack = 1000

// Rules are the settings of a source.
type Rules struct {
	// Bound is how far a record may be behind the newest one, and Jump how far ahead of it a record is believed at once.
	Bound, Jump int64
	// Unordered says that records finish no times at all.
	Unordered bool
	// WallClock allows decisions that depend on the processing time.
	WallClock bool
}

// State is what a checkpoint keeps of a clock. Its fields are a stored format.
type State struct {
	// Declared has the times that were finished by other means than by records.
	Declared progress.Ranges
	// Newest is the newest time that is believed, if Started.
	Newest  int64
	Started bool
	// Ahead has the times of the latest records, if none of them is believed yet.
	Ahead []int64
}

// Clock is the event time of a split.
type Clock struct {
	// Future counts the records that were too far ahead to be believed at once.
	Future int64

	rules Rules
	state State
	// low and high enclose the first period that is not finished.
	low, high int64
	// heard is the processing time of the last record.
	heard int64
	// slack is how far a record may leap ahead of the wall clock. It is at most Rules.Jump.
	slack int64
}

// New returns the clock of a split. state is zero for a new split, and now is the processing time.
func New(rules Rules, state State, now int64) *Clock {
	if rules.Unordered {
		// No difference of two times exceeds these, which keeps every record on the fast path of Admit.
		rules.Bound, rules.Jump = 2*Limit+1, 2*Limit+1
		state.Started, state.Ahead = true, nil
	}
	c := &Clock{rules: rules, state: state, heard: now, slack: min(max(rules.Bound, minSlack), rules.Jump)}
	c.refresh()
	return c
}

// State returns the state, which is valid until the next call of a method.
func (c *Clock) State() State { return c.state }

// Watermark returns the time before which the split has finished everything. Unlike the frontier of Finished, it ignores the times after
// the split's declared range.
func (c *Clock) Watermark() int64 {
	if c.low <= -Limit {
		return progress.Start
	}
	return c.low
}

// Finished returns the times of which the split admits no more records.
func (c *Clock) Finished() progress.Ranges {
	return c.state.Declared.Union(progress.Before(c.Watermark()))
}

// Mark finishes the times before t.
func (c *Clock) Mark(t int64) { c.Declare(progress.Before(min(t, Limit))) }

// Declare finishes the given times.
func (c *Clock) Declare(r progress.Ranges) {
	c.state.Declared = c.state.Declared.Union(r)
	c.refresh()
}

func (c *Clock) refresh() {
	c.low, c.high = -Limit, Limit
	if c.state.Started {
		c.low = max(c.low, c.state.Newest-c.rules.Bound)
	}
	for _, r := range c.state.Declared {
		if r.From > c.low || r.To == progress.End {
			c.high = min(c.high, r.From)
			return
		}
		c.low = max(c.low, r.To)
	}
}

// Admit judges records in order until it meets a late one, and returns the index of that, or len(times). It clamps times to Limit.
func (c *Clock) Admit(times []int64, now int64) int {
	i := 0
	for ; i < len(times); i++ {
		if c.state.Started && len(c.state.Ahead) == 0 {
			if i += c.admitOrdinary(times[i:], now); i == len(times) {
				break
			}
		}
		if times[i] = min(max(times[i], -Limit), Limit); !c.admit(times[i], now) {
			break
		}
	}
	c.heard = now
	return i
}

// admitOrdinary admits the leading records that are neither late nor far ahead, and returns their number.
func (c *Clock) admitOrdinary(times []int64, now int64) int {
	low, high, newest, count := c.low, c.high, c.state.Newest, len(times)
	for i := 0; i < len(times); i++ {
		// At a high rate, most records have the time of the one before, which has been admitted.
		for i > 0 && i+4 < len(times) {
			if next, t := (*[4]int64)(times[i:]), times[i-1]; (next[0]^t)|(next[1]^t)|(next[2]^t)|(next[3]^t) != 0 {
				break
			}
			i += 4
		}
		t := times[i]
		if t < low || t >= high {
			count = i
			break
		}
		if t > newest {
			if t-newest > c.slack && (t-newest > c.rules.Jump || c.leaps(newest, t, now)) {
				count = i
				break
			}
			newest, low = t, max(low, t-c.rules.Bound)
		}
	}
	c.low, c.state.Newest = low, newest
	return count
}

// admit judges any record, and reports whether it is on time.
func (c *Clock) admit(t, now int64) bool {
	s := &c.state
	if !s.Started && len(s.Ahead) > 0 && t >= s.Ahead[0]-c.rules.Jump && c.plausible(s.Ahead[0], now) && !c.leaps(t, s.Ahead[0], now) {
		c.believeFirst()
	}
	if t < c.low || s.Declared.Contains(t) {
		return false
	}
	newest := c.low
	if s.Started {
		newest = max(c.low, s.Newest)
	}
	reach := newest + c.rules.Jump
	if c.rules.WallClock {
		silence := max(now-c.heard, 0)
		reach += silence
		if last := len(s.Ahead) - 1; s.Started && last >= 0 && silence > c.rules.Jump && t >= s.Ahead[last] && c.plausible(t, now) {
			reach = max(reach, s.Ahead[last]+silence+c.rules.Jump)
		}
	}
	switch {
	case t <= reach && !c.leaps(newest, t, now):
		s.Ahead = s.Ahead[:0]
		c.believe(t)
	case !s.Started:
		c.Future += int64(len(s.Ahead))
		s.Ahead = append(s.Ahead[:0], t)
	default:
		c.Future++
		if s.Ahead = append(s.Ahead, t); len(s.Ahead) >= Run {
			c.jump(now)
		}
	}
	return true
}

// leaps reports whether a step from one time to another overtakes the wall clock, as a record from a fast clock does.
func (c *Clock) leaps(from, to, now int64) bool {
	return c.rules.WallClock && from <= now+c.slack && to > max(from, now)+c.slack
}

// plausible reports whether the wall clock allows event time to jump to t.
func (c *Clock) plausible(t, now int64) bool { return !c.rules.WallClock || t <= now+c.rules.Jump }

func (c *Clock) believe(t int64) {
	if s := &c.state; !s.Started || t > s.Newest {
		s.Started, s.Newest = true, t
		c.refresh()
	}
}

func (c *Clock) believeFirst() {
	c.believe(c.state.Ahead[0])
	c.state.Ahead = c.state.Ahead[:0]
}

// jump believes the earliest time of a run.
func (c *Clock) jump(now int64) {
	s := &c.state
	earliest := slices.Min(s.Ahead)
	if !c.plausible(earliest, now) {
		s.Ahead = slices.Delete(s.Ahead, 0, 1)
		return
	}
	c.catchUp(earliest, now)
}

// catchUp believes t, and then the times of the run that are within reach of it.
func (c *Clock) catchUp(t, now int64) {
	s := &c.state
	c.believe(t)
	slices.Sort(s.Ahead)
	for len(s.Ahead) > 0 && s.Ahead[0]-s.Newest <= c.rules.Jump && !c.leaps(s.Newest, s.Ahead[0], now) {
		c.believe(s.Ahead[0])
		s.Ahead = slices.Delete(s.Ahead, 0, 1)
	}
}

// pending returns the time that Settle would believe: that of the split's only record, or the second latest that the wall clock allows.
func (c *Clock) pending(now int64) (t int64, ok bool) {
	if !c.rules.WallClock {
		return 0, false
	}
	latest, second := progress.Start, progress.Start
	for _, t := range c.state.Ahead {
		if c.plausible(t, now) {
			latest, second = max(latest, t), max(second, min(latest, t))
		}
	}
	if t = second; !c.state.Started && !c.leaps(now, latest, now) {
		t = latest
	}
	return t, t != progress.Start
}

// Undecided reports whether Settle would advance the clock.
func (c *Clock) Undecided(now int64) bool {
	_, ok := c.pending(now)
	return ok
}

// Settle decides on the records that are not believed yet. It is called when no further record has come for a while.
func (c *Clock) Settle(now int64) {
	if t, ok := c.pending(now); ok {
		c.catchUp(t, now)
	}
}
