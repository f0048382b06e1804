// SPDX-License-Identifier: Apache-2.0

// This file detects disks and shared memory that are nearly full, and drains that lack room.

package problems

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// maxOtherVolumes limits the volumes that the problem names besides the fullest.
	maxOtherVolumes = 3
	// exhaustedBytes is the free space below which writes are about to fail. On a small volume it is a sixteenth of the size.
	exhaustedBytes = 16 << 20
	// longestForecast is how far ahead growth is extrapolated.
	longestForecast = 7 * 24 * time.Hour
)

// Volume is the space for a directory of a daemon. Supervisor is "" for other daemons.
type Volume struct {
	monitor.Volume
	Host, Supervisor string
	Daemon           Daemon
	// Growth is in bytes a second, or nil if it is not known yet.
	Growth *float64
}

// Daemon is the kind of daemon that has a Volume. It is "" for a Nimbus or a supervisor.
type Daemon string

// The other kinds of daemons.
const (
	Gateway   Daemon = "gateway"
	ZooKeeper Daemon = "ZooKeeper"
)

func (v Volume) percent() float64 { return 100 * float64(v.Size-v.Free) / float64(v.Size) }

func (v Volume) name() string {
	switch v.Bound {
	case monitor.BoundByCgroup:
		return "the memory limit of the supervisor's control group on " + v.Host
	case monitor.BoundBySetting:
		return "gust.state.memory.max.mb on " + v.Host
	default:
		return "the file system of " + v.Dir + " on " + v.Host
	}
}

func (v Volume) trend() string {
	switch {
	case v.Growth == nil:
		return "its growth is not known yet"
	case *v.Growth < 1:
		return "it is not growing"
	}
	text := "it grows by " + termtext.Bytes(uint64(*v.Growth*60)) + " a minute"
	if seconds := float64(v.Free) / *v.Growth; seconds >= 1 && seconds < longestForecast.Seconds() {
		text += fmt.Sprintf(", which fills it in %v", time.Duration(seconds)*time.Second)
	}
	return text
}

// moveAway returns the advice to take keyed state off a supervisor.
func (l check) moveAway(supervisor string) string {
	const sizes = "gust state ls shows the sizes of the states"
	if task, known := l.Largest[supervisor]; known {
		return fmt.Sprintf("take the largest state to another supervisor with gust move %s --task %d; ", termtext.ShellWord(task.Topology), task.ID) + sizes
	}
	return "take tasks to another supervisor with gust move; " + sizes
}

func (l check) remedy(v Volume) string {
	elsewhere := ", put gust.state.dir on a disk, or " + l.moveAway(v.Supervisor)
	switch {
	case v.Bound != monitor.BoundByFileSystem:
		return "raise that limit" + elsewhere
	case v.Tables:
		return "enlarge that file system" + elsewhere
	case v.Daemon == Gateway:
		return "enlarge that file system, or delete other files from it; it has the gateway's buffered tuples, remote replicas and named streams"
	case v.Daemon == ZooKeeper:
		return "enlarge that file system, or delete other files from it; ZooKeeper cannot work on a full disk"
	case v.Supervisor == "":
		return "enlarge that file system, or delete files from it, such as unused blobs (storm blobstore list)"
	}
	return "enlarge that file system, or delete files from it, such as old logs and unused states (gust state ls); " +
		"restore or remove any damaged state, because the journal grows while one is kept"
}

// lowSpace reports all volumes that are nearly full as one problem, because state grows evenly and fills all machines together.
func (l check) lowSpace() {
	volumes := l.distinctVolumes()
	if len(volumes) == 0 {
		return
	}
	fullest := volumes[0]
	p := monitor.Problem{
		Kind: monitor.ProblemSpaceLow, Severity: monitor.Warning, Host: fullest.Host,
		What:   fmt.Sprintf("%s is %d %% used", fullest.name(), int(fullest.percent())),
		Why:    fmt.Sprintf("%s of %s are free, and %s", termtext.Bytes(fullest.Free), termtext.Bytes(fullest.Size), fullest.trend()),
		Advice: l.remedy(fullest),
	}
	if slices.ContainsFunc(volumes, func(v Volume) bool { return v.Free < min(exhaustedBytes, v.Size/16) }) {
		p.Severity = monitor.Critical
	}
	var others []string
	for _, v := range volumes[1:min(len(volumes), 1+maxOtherVolumes)] {
		others = append(others, fmt.Sprintf("%s (%d %%)", v.name(), int(v.percent())))
	}
	if more := len(volumes) - 1 - len(others); more > 0 {
		others = append(others, fmt.Sprintf("%d more", more))
	}
	if len(others) > 0 {
		p.Why += "; also nearly full: " + strings.Join(others, ", ")
	}
	l.add(nil, p)
}

// distinctVolumes returns the volumes, the fullest first. It leaves out those that state-full reports, and keeps only one of the
// directories of a host that appear to share a file system.
func (l check) distinctVolumes() []Volume {
	type fileSystem struct {
		host  string
		bound monitor.Bound
		size  uint64
	}
	volumes := slices.Clone(l.NearlyFull)
	slices.SortFunc(volumes, func(a, b Volume) int {
		return cmp.Or(cmp.Compare(int(b.percent()), int(a.percent())), cmp.Compare(a.Host, b.Host), cmp.Compare(a.Dir, b.Dir))
	})
	seen := map[fileSystem]bool{}
	for _, v := range volumes {
		if v.Tables && slices.ContainsFunc(l.Full, func(f Full) bool { return f.Supervisor == v.Supervisor }) {
			seen[fileSystem{v.Host, v.Bound, v.Size}] = true
		}
	}
	var distinct []Volume
	for _, v := range volumes {
		if key := (fileSystem{v.Host, v.Bound, v.Size}); !seen[key] {
			seen[key] = true
			distinct = append(distinct, v)
		}
	}
	return distinct
}

func (l check) stuckDrains() {
	for _, d := range l.Drains {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemDrainStuck, Severity: monitor.Warning, Supervisor: d.Host, Host: d.Host,
			What: "the drain of " + d.Host + " cannot go on", Why: rootcause.Abridged(strings.Join(d.Obstacles, "; "), monitor.LongestWhy),
			Advice: "add a supervisor or make room on the others, and it continues by itself; or end it with gust drain " + d.Host + " --undo",
		})
	}
}
