// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file checks what monitoring says about the same ailments on Java workers.

package goworker

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// awaitCrashLoop follows a worker through its restarts, each of which takes the start of a JVM, until the problem is critical.
func (a *ailing) awaitCrashLoop(cause string) {
	a.t.Helper()
	for want := 1; want < monitor.CrashLoop; want++ {
		a.await(fmt.Sprint("restart ", want), func() bool {
			return slices.ContainsFunc(a.flow().Problems, func(p monitor.Problem) bool {
				var restarts int
				_, err := fmt.Sscan(p.Why, &restarts)
				return p.Kind == "worker-restarting" && err == nil && restarts >= want
			})
		})
	}
	a.awaitCause("worker-restarting", cluster.CrashLoop, cause)
}

func TestAilmentsOnJavaWorkers(t *testing.T) {
	const engine = "gust.topology.worker.engine"
	t.Run("overloaded", func(t *testing.T) {
		a := newAiling(t)
		a.submitBolt("patient.py", nil, map[string]any{engine: "java", "test.ailment": "slow"})
		a.awaitOverload()
	})
	t.Run("import", func(t *testing.T) {
		a := newAiling(t)
		a.submitBolt("unimportable.py", nil, map[string]any{engine: "java"})
		a.awaitCrashLoop("No module named 'no_such_module'")
	})
	t.Run("class not found", func(t *testing.T) {
		a := newAiling(t)
		missing := &storm.ComponentObject{JavaObject: &storm.JavaObject{FullClassName: "org.example.Missing", ArgsList: []*storm.JavaObjectArg{}}}
		a.submitBolt("patient.py", missing, map[string]any{})
		a.awaitCrashLoop(`ClassNotFoundException: org\.example\.Missing`)
	})
	t.Run("class of a serialized bolt not found", func(t *testing.T) {
		a := newAiling(t)
		// The stream's magic, an object and its class: the name, a serialVersionUID, "serializable", no fields, no superclass.
		object := "\xac\xed\x00\x05\x73\x72\x00\x13org.example.Missing" + "12345678" + "\x02\x00\x00\x78\x70"
		a.submitBolt("patient.py", &storm.ComponentObject{SerializedJava: []byte(object)}, map[string]any{})
		a.awaitCrashLoop(`ClassNotFoundException: org\.example\.Missing`)
	})
	t.Run("an option of the JVM", func(t *testing.T) {
		a := newAiling(t)
		a.submitBolt("patient.py", nil, map[string]any{engine: "java", "topology.worker.childopts": "-XX:+NoSuchOption"})
		a.awaitCrashLoop("Unrecognized VM option 'NoSuchOption'")
	})
}
