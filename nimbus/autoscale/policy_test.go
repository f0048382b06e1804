// SPDX-License-Identifier: Apache-2.0

// This file runs the policy against a simulated chain of bolts behind a source with a backlog.

package autoscale

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// stage is a bolt that needs 10 ms for a tuple.
type stage struct {
	executors, tasks int
	// hot is the fraction of the tuples that have one key. database is the rate beyond which its executors only wait longer, or 0.
	hot, database float64
}

const perBusySecond = 100

func (s *stage) busiestShare() float64 { return s.hot + (1-s.hot)*share(s.executors, s.tasks) }

func (s *stage) capacity() float64 {
	if s.database > 0 {
		return min(s.database, perBusySecond/s.busiestShare())
	}
	return perBusySecond / s.busiestShare()
}

type world struct {
	t       *testing.T
	stages  []*stage
	states  map[string]State
	random  *rand.Rand
	now     time.Time
	backlog float64
	// forgetful passes the states through JSON after each step, as a change of leader does.
	forgetful bool
	steps     []string
	last      map[string]Decision
}

func newWorld(t *testing.T, seed uint64, stages ...*stage) *world {
	t.Helper()
	w := &world{t: t, stages: stages, states: map[string]State{}, random: rand.New(rand.NewPCG(seed, 1)), now: time.Unix(1e9, 0)}
	for i := range stages {
		w.states[strconv.Itoa(i)] = State{Min: 1, Max: 96, Target: DefaultTarget, WindowSecs: 60}
	}
	return w
}

// tick simulates ten seconds, with 4 % of noise in the measurements.
func (w *world) tick(demand float64) (loads []Load) {
	rate := demand + w.backlog/10
	for _, s := range w.stages {
		rate = min(rate, s.capacity())
	}
	w.backlog, w.now = max(w.backlog+(demand-rate)*10, 0), w.now.Add(10*time.Second)
	for _, s := range w.stages {
		full := rate >= s.capacity()
		busiest := rate * s.busiestShare() / perBusySecond
		if full {
			busiest = 1
		}
		busiest *= 1 + 0.04*(2*w.random.Float64()-1)
		loads = append(loads, Load{Rate: rate, Work: busiest / s.busiestShare(), Busiest: busiest, Full: full})
	}
	return loads
}

// run simulates some windows, and returns the number of steps in them. A step stops the topology for ten seconds.
func (w *world) run(windows int, demand func(window int) float64) int {
	before := len(w.steps)
	for n := range windows {
		readings := make([][]Load, len(w.stages))
		for range 6 {
			for i, l := range w.tick(demand(n)) {
				readings[i] = append(readings[i], l)
			}
		}
		var bolts []Bolt
		for i, s := range w.stages {
			l := Typical(readings[i])
			bolts = append(bolts, Bolt{ID: strconv.Itoa(i), Executors: s.executors, Tasks: s.tasks, Load: l, Inputs: map[string]float64{strconv.Itoa(i - 1): l.Rate}})
		}
		if w.last = Decide(w.now, bolts, w.states); w.apply() {
			w.backlog += demand(n) * 10
			for range 3 {
				w.tick(demand(n))
			}
		}
	}
	return len(w.steps) - before
}

func (w *world) apply() bool {
	var step []string
	for i, s := range w.stages {
		d, ok := w.last[strconv.Itoa(i)]
		if !ok {
			continue
		}
		if d.Executors < d.State.Min || d.Executors > d.State.Max || d.Tasks < d.Executors {
			w.t.Fatalf("the decision %+v is out of bounds", d)
		}
		if d.Executors != s.executors {
			step = append(step, fmt.Sprintf("bolt %d from %d to %d (%s)", i, s.executors, d.Executors, d.Why))
		}
		s.executors, s.tasks, w.states[strconv.Itoa(i)] = d.Executors, d.Tasks, d.State
	}
	if step == nil {
		return false
	}
	if w.steps = append(w.steps, strings.Join(step, ", ")); w.forgetful {
		text, err := json.Marshal(w.states)
		if w.states = nil; err != nil || json.Unmarshal(text, &w.states) != nil {
			w.t.Fatalf("the states %s do not survive: %v", text, err)
		}
	}
	return true
}

func (w *world) expect(holds bool, format string, args ...any) {
	w.t.Helper()
	if !holds {
		w.t.Fatalf("%s; the steps were:\n%s", fmt.Sprintf(format, args...), strings.Join(w.steps[max(len(w.steps)-12, 0):], "\n"))
	}
}

func steady(rate float64) func(int) float64 { return func(int) float64 { return rate } }

func TestFourfoldLoadSettlesWithinThreeSteps(t *testing.T) {
	for seed := range uint64(200) {
		executors, busy := 1+int(seed%6), 0.45+0.35*float64(seed)/200
		base := busy * perBusySecond * float64(executors)
		w := newWorld(t, seed, &stage{executors: executors, tasks: executors}, &stage{executors: executors, tasks: 96})
		w.run(30, steady(base))
		for _, rate := range []float64{4 * base, base} {
			steps := w.run(30, steady(rate))
			w.expect(steps >= 1 && steps <= 3, "seed %d: %d steps to %.0f a second", seed, steps, rate)
			w.expect(w.backlog < 1, "seed %d: the backlog is %.0f", seed, w.backlog)
			for _, s := range w.stages {
				w.expect(float64(s.executors) <= 1+1.5*math.Ceil(rate/perBusySecond/DefaultTarget), "seed %d: %d executors for %.0f a second", seed, s.executors, rate)
			}
		}
	}
}

func TestNoisyLoadDoesNotFlap(t *testing.T) {
	for seed := range uint64(100) {
		w := newWorld(t, seed, &stage{executors: 4, tasks: 96})
		noisy := func(int) float64 { return float64(50+20*seed) * (1 + 0.2*(2*w.random.Float64()-1)) }
		w.run(100, noisy)
		steps := w.run(500, noisy)
		w.expect(steps <= 2, "seed %d: %d steps, which is more than one regretted shrink", seed, steps)
	}
}

func TestOscillatingLoadIsNotFollowedForEver(t *testing.T) {
	for half := 1; half <= 20; half++ {
		w := newWorld(t, 1, &stage{executors: 4, tasks: 96})
		square := func(n int) float64 { return float64(200 + 600*(n/half%2)) }
		w.run(20*half, square)
		steps := w.run(40*half, square)
		w.expect(steps <= 1, "%d steps with a period of %d windows", steps, 2*half)
	}
}

func TestGrowthStopsAtALimit(t *testing.T) {
	for _, test := range []struct {
		name, why   string
		bolt        stage
		least, most int
	}{
		{"one key", "hot key", stage{executors: 4, tasks: 96, hot: 0.9}, 4, 4},
		{"one key and one executor", "hot key", stage{executors: 1, tasks: 1, hot: 1}, 1, 1},
		{"a key with a fifth of the tuples", "hot key", stage{executors: 4, tasks: 96, hot: 0.2}, 12, 12},
		{"a database at its limit", "database", stage{executors: 4, tasks: 96, database: 400}, 4, 4},
		{"a database with some room", "database", stage{executors: 2, tasks: 96, database: 800}, 8, 10},
	} {
		for _, forgetful := range []bool{false, true} {
			t.Run(fmt.Sprint(test.name, " ", forgetful), func(t *testing.T) {
				bolt := test.bolt
				w := newWorld(t, 1, &bolt)
				w.forgetful = forgetful
				steps := w.run(20, steady(5000))
				w.expect(steps <= 3 && bolt.executors >= test.least && bolt.executors <= test.most, "%d executors after %d steps", bolt.executors, steps)
				w.expect(w.last["0"].Held && strings.Contains(w.last["0"].Why, test.why), "the reason is %q", w.last["0"].Why)
				steps = w.run(24*60, steady(5000))
				w.expect(steps <= 10 && bolt.executors <= 3*test.most, "%d executors and %d steps after a day", bolt.executors, steps)
			})
		}
	}
}

func TestGrowthResumesWhenTheDatabaseIsFaster(t *testing.T) {
	bolt := &stage{executors: 4, tasks: 96, database: 100}
	w := newWorld(t, 1, bolt)
	w.run(5, steady(1000))
	w.expect(bolt.executors == 4, "%d executors wait for the database", bolt.executors)
	bolt.database = 0
	w.run(2, steady(1000))
	w.expect(bolt.executors >= 12, "%d executors", bolt.executors)
}

func TestBoltsBehindASaturatedOneGrowWithIt(t *testing.T) {
	first, second, off := &stage{executors: 2, tasks: 96}, &stage{executors: 4, tasks: 96}, &stage{executors: 50, tasks: 50}
	w := newWorld(t, 1, first, second, off)
	delete(w.states, "2")
	w.run(1, steady(500))
	w.expect(first.executors == 6 && second.executors >= 8 && off.executors == 50, "%d, %d and %d executors", first.executors, second.executors, off.executors)
}

func TestAdvice(t *testing.T) {
	in := func(from string) map[string]float64 { return map[string]float64{from: 100} }
	upTo := func(n int) State { return State{Min: 1, Max: n, Target: DefaultTarget} }
	advice := Advise(time.Unix(1e9, 0), []Bolt{
		{ID: "idle", Executors: 8, Tasks: 8, Rate: 100, Work: 1.2, Busiest: 0.15},
		{ID: "busy", Executors: 7, Tasks: 7, Rate: 100, Work: 6.3, Busiest: 0.9},
		{ID: "blocked", Executors: 1, Tasks: 1, Rate: 100, Work: 1, Busiest: 1, Full: true},
		{ID: "full", Executors: 1, Tasks: 1, Rate: 100, Work: 1, Busiest: 1, Full: true, Inputs: in("blocked")},
		{ID: "ring", Executors: 1, Tasks: 1, Rate: 100, Work: 1, Busiest: 1, Full: true, Inputs: in("ring")},
		{ID: "stuck", Executors: 2, Tasks: 2, Work: 2, Busiest: 1},
		{ID: "unused", Executors: 2, Tasks: 2},
		{ID: "bursts", Executors: 4, Tasks: 4, Rate: 100, Work: 0.1, Busiest: 0.03, SaturatedLately: true},
		{ID: "threads", Executors: 4, Tasks: 4, Rate: 100, Unmeasured: true},
		{ID: "starved", Executors: 2, Tasks: 2, Rate: 100, Work: 2, Busiest: 1, ShortOfCPU: true},
		{ID: "bounded", Executors: 2, Tasks: 2, Rate: 100, Work: 2, Busiest: 1},
	}, map[string]State{"bounded": upTo(4), "full": upTo(1)})
	for id, want := range map[string]int{
		"idle": 2, "busy": 9, "stuck": 2, "unused": 2, "bursts": 4, "threads": 4, "starved": 2, "bounded": 4, "blocked": 1, "full": 1,
	} {
		if advice[id].Executors != want {
			t.Errorf("%s: %+v, want %d executors", id, advice[id], want)
		}
	}
	if advice["ring"].Executors != 3 {
		t.Errorf("a bolt that feeds itself: %+v", advice["ring"])
	}
}

func TestConfigure(t *testing.T) {
	old, err := Configure(monitor.Bounds{}, monitor.Bounds{Max: 8})
	if want := (monitor.Bounds{Min: 1, Max: 8, Target: 0.7, WindowSecs: 60}); err != nil || old != want {
		t.Errorf("%+v, %v", old, err)
	}
	for _, bad := range []monitor.Bounds{{Min: 9}, {Min: -1}, {Max: 2000}, {Target: 70}, {Target: math.NaN()}, {WindowSecs: 1}} {
		if _, err := Configure(old, bad); err == nil {
			t.Errorf("%+v is accepted", bad)
		}
	}
}

func TestABoltWithUnmeasuredWorkDoesNotShrink(t *testing.T) {
	for unmeasured, want := range map[bool]int{false: 1, true: 8} {
		idle := Bolt{ID: "b", Executors: 8, Tasks: 8, Rate: 100, Work: 0.08, Busiest: 0.01, Unmeasured: unmeasured}
		if d := Advise(time.Unix(1, 0), []Bolt{idle}, nil)["b"]; d.Executors != want {
			t.Errorf("unmeasured %t: %+v", unmeasured, d)
		}
	}
}
