// SPDX-License-Identifier: Apache-2.0

// This file stores an hour of rates compactly.

package rates

import (
	"math"
	"strconv"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// Points is the number of points in a history.
	Points = 360
	// MaxComponents limits the history to the first components of a topology. Each takes 4 KiB.
	MaxComponents = 200
	// gap is the shortest time without a point that is shown as such.
	gap = 5 * time.Second
)

// History has the last Points of a topology and its components.
type History struct {
	// Step is the time between two points.
	Step time.Duration

	// added counts all points ever added. Point i is stored at i % Points, and oldest is the first that is still stored.
	added, oldest int
	times         [Points]int64 // milliseconds since 1970
	whole         series
	components    map[string]*series
}

// series has each point's rates in the order of the columns, all zero where nothing was known.
type series [Points][5]small

// Add records a flow. If the clock was set back, it drops the points that now lie in the future.
func (h *History) Add(f *monitor.Flow, now time.Time) {
	at := now.UnixMilli()
	if h.Step >= 2*time.Second {
		at = now.Unix() * 1000
	}
	for h.added > h.oldest && h.times[(h.added-1)%Points] >= at {
		h.added--
	}
	i := h.added % Points
	h.added++
	h.oldest, h.times[i], h.whole[i] = max(h.oldest, h.added-Points), at, [5]small{}
	if h.components == nil {
		h.components = map[string]*series{}
	}
	for _, s := range h.components {
		s[i] = [5]small{}
	}
	for n := range f.Components {
		c := &f.Components[n]
		if h.components[c.ID] == nil && len(h.components) < MaxComponents {
			h.components[c.ID] = &series{}
		}
		if c.Silent == c.Executors {
			continue
		}
		h.whole[i] = pointOf(f.Rates)
		if s := h.components[c.ID]; s != nil {
			s[i] = pointOf(c.Rates)
		}
	}
}

func pointOf(r monitor.Rates) [5]small {
	point := [5]small{shrink(r.Emitted), shrink(r.Acked), shrink(r.Failed), shrink(r.Latency), shrink(r.Capacity)}
	for i, unknown := range [5]bool{r.Unknown.Emitted, r.Unknown.Acked, r.Unknown.Failed, r.Unknown.Latency, r.Unknown.Capacity} {
		if unknown {
			point[i] = 0
		}
	}
	return point
}

// Columns returns the points of a component, or of the topology for "", that are later than after (in seconds since 1970). It inserts an
// empty point where points are missing, so that a chart shows the gap.
func (h *History) Columns(component string, after int64) monitor.History {
	out := monitor.History{
		Component: component, Step: h.Step.Seconds(), Series: []string{"time", "emitted", "acked", "failed", "latency_ms", "capacity"},
		Data: [][]*float64{{}, {}, {}, {}, {}, {}},
	}
	s := &h.whole
	if component != "" {
		s = h.components[component]
	}
	add := func(at int64, point [5]small) {
		if float64(at)/1000 <= float64(after) {
			return
		}
		out.Data[0] = append(out.Data[0], new(float64(at)/1000))
		for column, value := range point {
			out.Data[column+1] = append(out.Data[column+1], value.grow())
		}
	}
	for n := h.oldest; n < h.added && s != nil; n++ {
		at := h.times[n%Points]
		if before := h.times[(n+Points-1)%Points]; n > h.oldest && at-before > max(3*h.Step, gap).Milliseconds() {
			add(before+max(h.Step.Milliseconds(), 1), [5]small{})
		}
		add(at, s[n%Points])
	}
	return out
}

// small is a 16-bit float from 1e-6 to 1e13 with three significant digits: six bits of a float32's exponent and ten of its fraction. The
// value 0 means unknown, and 1 means zero.
type small uint16

const (
	dropped = 23 - 10
	lowest  = (127 - 20) << 10
)

func shrink(x float64) small {
	bits := (int64(math.Float32bits(float32(max(x, 0)))) + 1<<(dropped-1)) >> dropped
	return small(min(max(bits-lowest, 1), math.MaxUint16))
}

func (s small) grow() *float64 {
	if s == 0 {
		return nil
	}
	x := 0.0
	if s > 1 { // the output of FormatFloat always parses
		x, _ = strconv.ParseFloat(strconv.FormatFloat(float64(math.Float32frombits((uint32(s)+lowest)<<dropped)), 'e', 2, 32), 64)
	}
	return &x
}
