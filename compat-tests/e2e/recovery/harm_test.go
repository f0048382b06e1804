// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the cases in which keeping tuples and failing them early could do more harm than Storm's worker does.

//testrun:divide

package recovery

import (
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

// keepAway ends a worker without the spout, and keeps all supervisors from starting its successor until back is called.
func (r *rig) keepAway() (back func()) {
	victim := r.victims()[0]
	signal := func(s syscall.Signal) {
		for machine := range machines() {
			r.site.Daemon(machine).Signal(s)
		}
	}
	signal(syscall.SIGSTOP)
	back = func() { signal(syscall.SIGCONT) }
	r.t.Cleanup(back)
	testbed.Must(r.t, victim.Kill())
	return back
}

func TestASpoutWithItsOwnThreadOutlivesAnOutage(t *testing.T) {
	r := newRig(t)
	r.submitJava("Hazards", conf{"compat.rate": 100, "compat.pad": 100_000, "topology.worker.childopts": "-Xmx128m"})
	back := r.keepAway()
	before := len(r.notes("source", "emitted"))
	r.await("300 MB of further tuples", func() bool { return len(r.notes("source", "emitted")) > before+3000 })
	back()
	r.await("the problem", func() bool { return strings.Contains(r.problems(), "tuples-dropped") })
	r.awaitFlow()
	if emitted := r.notes("source", "emitted"); emitted[len(emitted)-1].pid != r.spout {
		t.Errorf("the spout's worker has ended\n%s", r.logs())
	}
}

func TestABacklogDoesNotStopACycle(t *testing.T) {
	r := newRig(t)
	r.submitJava("Hazards", conf{
		"compat.shape": "cycle", "compat.rate": 1000, "topology.max.spout.pending": 1_000_000, "topology.executor.receive.buffer.size": 128,
		"topology.producer.batch.size": 1,
	})
	back := r.keepAway()
	before := len(r.notes("source", "emitted"))
	r.await("a backlog of many queues", func() bool { return len(r.notes("source", "emitted")) > before+10_000 })
	back()
	emitted := r.notes("source", "emitted")
	r.await("each tuple to be acked", func() bool { return len(without(emitted, r.notes("source", "acked"))) == 0 })
	r.awaitFlow()
}

func TestABadRecordTakesFewOthersWithIt(t *testing.T) {
	r := newRig(t)
	r.submitJava("Hazards", conf{"compat.shape": "poison"})
	r.await("the problem", func() bool { return strings.Contains(r.problems(), "replay-delayed") })
	bad := r.notes("pass", "bad")
	r.await("the record to be given up", func() bool { return len(without(bad, r.notes("source", "abandoned"))) == 0 })
	emitted := r.notes("source", "emitted")
	r.await("each tuple to end", func() bool {
		return len(without(without(emitted, r.notes("source", "acked")), r.notes("source", "abandoned"))) == 0
	})
	if others := without(r.notes("source", "abandoned"), bad); len(others) > 10 {
		t.Errorf("%d good records were given up", len(others))
	}
}

func TestANoticeNamesTheJoinThatHoldsTheOtherHalves(t *testing.T) {
	r := newRig(t)
	r.submitJava("Hazards", conf{"compat.shape": "join"})
	testbed.Must(t, r.victims()[0].Kill())
	r.await("the notice", func() bool {
		problems := r.problems()
		return strings.Contains(problems, "tuples-held") && strings.Contains(problems, "still held by hold,")
	})
}

func TestTridentGoesOnAfterACrashWithoutTimeouts(t *testing.T) {
	r := newRig(t)
	r.submitJava("TridentPipeline", conf{"topology.max.spout.pending": 3, config.TopologyEnableMessageTimeouts: false})
	workers, err := r.site.Workers()
	testbed.Must(t, err)
	for _, w := range workers {
		testbed.Must(t, w.Kill())
		r.awaitFlow()
	}
}
