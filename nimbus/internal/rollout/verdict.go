// SPDX-License-Identifier: Apache-2.0

// The rule by which a new version is healthy or has failed. It is a pure function of the evidence that evidence.go collects.

package rollout

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
)

// notStarted is followed by the names of components.
const notStarted = "open or prepare has not returned in "

// inputPatience is how much longer than for a healthy version a command waits for a first tuple. A source may take seconds to connect.
const inputPatience = 15 * time.Second

// trouble is why a version is not healthy now. It is the zero value if there is none, and fatal if waiting will not help.
type trouble struct {
	why   string
	fatal bool
	// unexplained is true if why ends with a failure whose cause is not known, such as a death with only an exit code, or a dataflow's rollback.
	unexplained bool
}

// worse returns the trouble that matters more, or else the first.
func worse(a, b trouble) trouble {
	if a.why == "" || b.fatal && !a.fatal {
		return b
	}
	return a
}

// evidence is what is known about a version on trial.
type evidence struct {
	// age is the time since its start, and up the time for which isUp has held without interruption.
	age, up time.Duration
	// upWithoutInput is the time for which isUp and awaitsInput have both held. It is no part of up.
	upWithoutInput time.Duration
	// workers is the trouble with its processes, and work the trouble with its tuples.
	workers, work trouble
	// starting names the components that are still in open or prepare. unreported is true if a worker does not say that.
	starting   string
	unreported bool
	// death describes the latest death of a worker or a component since the start, however long ago.
	death trouble
	// idleSuccessor names a worker that has done no work since it replaced a dead one, although it should.
	idleSuccessor string
	// emitted and completed are true once a tuple has been emitted or completed. completedWhileUp is the latter for the time of up.
	emitted, completed, completedWhileUp bool
	// seenElsewhere is true if another site reports tuples. The other fields on tuples cover only this site.
	seenElsewhere bool
	// emitsExpected and acksExpected say what the previous version did, as far as this one can do it too.
	emitsExpected, acksExpected bool
	// inactive is true if its spouts are deactivated, and lastResort if no rollback would follow its failure.
	inactive, lastResort bool
	// loading is true while tasks are slowed down by keyed state that is still arriving.
	loading bool
}

// limits are the times that apply to a trial.
type limits struct {
	window, deadline, messageTimeout time.Duration
}

// verdict has the status Starting while the trial goes on. why is then what it waits for, and with Running what the trial could not show.
type verdict struct {
	status update.Status
	why    string
	// unexplained is that of the trouble for which the version has failed.
	unexplained bool
	// idle is that of update.Version.
	idle bool
}

// failedBy returns the verdict for a trouble that ends the trial.
func failedBy(t trouble) verdict {
	return verdict{status: update.Failed, why: t.why, unexplained: t.unexplained}
}

// isUp reports whether all workers and components run. Storm opens no spout of an inactive topology, and prepares no bolt.
func (e *evidence) isUp() bool {
	return e.workers.why == "" && (e.starting == "" || e.inactive)
}

// awaitsInput reports whether a version that should have input has reported no tuple yet. Statistics arrive seconds late.
func (e *evidence) awaitsInput(l limits) bool {
	return e.emitsExpected && !e.emitted && !e.inactive && e.age < l.messageTimeout
}

// decide returns the verdict. Time alone never makes a version healthy: it only ends the wait for input that does not come.
func decide(e *evidence, l limits) verdict {
	watched := e.up >= l.window
	switch {
	case e.death.why != "" && !e.completed && !e.lastResort:
		return failedBy(e.death)
	case e.workers.fatal:
		return failedBy(e.workers)
	case e.loading && e.work.why != "":
		return verdict{status: update.Starting, why: "its keyed state is still loading"}
	case e.work.fatal && watched: // The first seconds prove nothing.
		return failedBy(e.work)
	}
	if obstacle := e.obstacle(); obstacle.why != "" && e.age > l.deadline {
		obstacle.why = fmt.Sprintf("after %v (%s), %s", l.deadline, config.GustUpdateDeadlineSecs, obstacle.why)
		return failedBy(obstacle)
	} else if obstacle.why != "" {
		return verdict{status: update.Starting, why: obstacle.why}
	}
	stuck := e.acksExpected && e.emitted && !e.completed
	switch {
	case e.awaitsInput(l):
		return verdict{status: update.Starting, why: "its workers are up, but have not reported a tuple yet", idle: e.upWithoutInput >= l.window+inputPatience}
	case stuck && e.age < 2*l.messageTimeout+l.window: // Tuples that go nowhere fail only after one to two timeouts.
		return verdict{status: update.Starting, why: "no tuple has completed yet"}
	case !watched:
		return verdict{status: update.Starting, why: fmt.Sprintf("its workers are up, and must stay healthy for %v", l.window)}
	case e.inactive:
		return verdict{status: update.Running, why: "it is inactive, so a fault in its components may show only when it is activated"}
	case stuck:
		return verdict{status: update.Running, why: "none of its tuples has been acked or has failed, although the previous version had acks"}
	case e.seenElsewhere:
	case !e.emitted && e.unreported:
		return verdict{status: update.Running, why: "no tuple was seen, and its workers do not report whether their components have started"}
	case !e.emitted:
		return verdict{status: update.Running, why: "no tuple was seen"}
	}
	return verdict{status: update.Running, why: ""}
}

// obstacle returns what keeps a version from being healthy, and fails it at the deadline.
func (e *evidence) obstacle() trouble {
	switch {
	case e.workers.why != "":
		return e.workers
	case !e.isUp() && (e.work.why == "" || e.work.fatal): // Tuples time out because of it, but a reported error may be its cause.
		return trouble{why: notStarted + e.starting}
	case e.work.why != "":
		return e.work
	case e.death.why != "" && !e.completedWhileUp && !e.inactive:
		return trouble{why: "no tuple has completed since " + e.death.why, unexplained: e.death.unexplained}
	case e.death.why != "" && e.idleSuccessor != "" && !e.inactive:
		return trouble{why: "the worker on " + e.idleSuccessor + " has handled no tuple since " + e.death.why, unexplained: e.death.unexplained}
	}
	return trouble{}
}
