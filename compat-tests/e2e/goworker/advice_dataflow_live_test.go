// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the advice that problems and refusals give for dataflows.

package goworker

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// dataflowSubmitter returns the program faultyflow, and a function that returns the arguments which submit it with a fault.
func (a *ailing) dataflowSubmitter() (program string, submit func(fault string, conf ...string) []string) {
	program = buildProgram(a.t, "faultyflow")
	return program, func(fault string, conf ...string) []string {
		a.t.Setenv("FAULT", fault)
		return append([]string{"submit", program, "--name", name, "--update"}, asFlags(append(trialConf(fault, ""), conf...))...)
	}
}

func TestRepairOfAnOverloadedDataflow(t *testing.T) {
	for _, fault := range []string{"slow", "saturating"} {
		t.Run(fault, func(t *testing.T) {
			a := newAilingWithoutJava(t)
			a.addRoomySupervisor()
			_, submit := a.dataflowSubmitter()
			a.expect(true, "", submit(fault)...)
			a.follow("stage total is overloaded", "storm rebalance")
			a.awaitFlow("two workers", worksOnTwoWorkers)
		})
	}
}

// A version whose conversion has failed is not rolled back if the one before it had failed too.
func TestRepairOfAFailedConversion(t *testing.T) {
	a := newAilingWithoutJava(t)
	_, submit := a.dataflowSubmitter()
	a.expect(true, "", submit("none")...)
	a.awaitRepair("CRITICAL")
	for advice, follow := range map[string]func() []string{
		"gust rollback .* --to": func() []string { return []string{"rollback", name, "--to", "1"} },
		"as an update":          func() []string { return submit("none") },
	} {
		a.expect(false, "it is not rolled back", submit("fail", "gust.update.rollback=false")...)
		a.expect(false, "the previous version had failed too", submit("indivisible")...)
		a.advised("has failed, and no worker runs", `divides nothing.*\n.*`+advice)
		if shown, _ := a.gust("top", "--once"); strings.Count(shown, "divides nothing") != 1 {
			t.Errorf("one cause is not one problem:\n%s", shown)
		}
		a.expect(true, "running and healthy", follow()...)
		a.awaitRepair("CRITICAL")
	}
}

func TestAStateThatIsTooLargeToConvertIsRescaled(t *testing.T) {
	a := newAilingWithoutJava(t)
	program, submit := a.dataflowSubmitter()
	a.expect(true, "", submit("lean")...)
	a.expect(true, "running and healthy", submit("lean")...) // It has taken a checkpoint.
	a.expect(false, `raise KeyGroups in this build, and let "gust state rescale" convert it`, submit("bloated")...)
	a.kill()
	divided := submit("divided")
	a.expect(true, "from 1 task among 4", "state", "rescale", name, "--program", program)
	a.expect(true, "", divided...)
	a.awaitRepair("CRITICAL")
}

func TestTheAdviceOfRefusalsAboutDataflowsWorks(t *testing.T) {
	program := buildProgram(t, "faultyflow")
	a := newAilingWithoutJava(t)
	testbed.Must(t, a.site.AddSupervisor("two", "127.0.0.1"))
	testbed.Must(t, a.site.StartDaemon(t.Context(), "two"))
	submit := append([]string{"submit", program, "--name", name}, asFlags(trialConf("none", ""))...)
	a.expect(true, "", submit...)
	a.awaitRepair("CRITICAL")

	a.expect(false, "use gust move", "copy", name, "total")
	a.expect(true, "", "move", name, "total")
	a.expect(false, "change the number of workers with gust storm rebalance", "autoscale", name, "total", "--max", "8")
	a.expect(true, "", "storm", "rebalance", name, "-w", "0", "-n", "2")
	a.awaitFlow("two workers", worksOnTwoWorkers)

	a.kill()
	t.Setenv("FAULT", "type")
	var text string
	a.await("the refusal", func() bool {
		text, _ = a.gust(append(submit, "--update", "--dry-run")...) // Nimbus learns of states from reports.
		return strings.Contains(text, "cannot continue from its last checkpoint")
	})
	a.followText(text, "gust state rm")
	a.awaitSuccess(submit...)
	a.awaitRepair("CRITICAL")
}
