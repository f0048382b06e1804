// SPDX-License-Identifier: Apache-2.0

// This file lets the demo lose its worker once, and describes what became of the counts.

package demoview

import (
	"fmt"
	"time"
)

// crashAfter is how long the counts grow before the worker is killed.
const crashAfter = 10 * time.Second

// crash follows the total of all counts through the loss of the worker.
type crash struct {
	counting, killed time.Time
	before, after    int64
}

// step takes the present total, calls kill when that is due, and returns the text to show. kill returns the last total of the old worker.
func (c *crash) step(now time.Time, total int64, kill func() (int64, error)) (text string, err error) {
	if c.counting.IsZero() && total > 0 {
		c.counting = now
	}
	text = "\nThe bolt counts in a plain HashMap, which gust keeps because of gust.state.fields: {count: [counts]}.\n"
	switch {
	case c.killed.IsZero() && (c.counting.IsZero() || now.Sub(c.counting) < crashAfter):
		return text + "Its worker will be killed in a few seconds. On Storm, the counts would then start from zero.\n", nil
	case c.killed.IsZero():
		c.killed = now
		if c.before, err = kill(); err != nil {
			return "", fmt.Errorf("kill the demo's worker: %w", err)
		}
	case c.after == 0 && total != c.before:
		c.after = total
	}
	text += fmt.Sprintf("Its worker was killed with SIGKILL at %d words. ", c.before)
	if c.after == 0 {
		return text + "A new one is starting.\n", nil
	}
	return text + fmt.Sprintf("The new worker's first total was %d.\n", c.after), nil
}

func sum(counts map[string]int64) (total int64) {
	for _, count := range counts {
		total += count
	}
	return total
}
