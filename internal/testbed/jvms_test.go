// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"testing"

	"golang.org/x/sys/unix"
)

// ask declares in the background, and delivers the function that releases. Budgets with one prefix stand for processes of one machine.
func ask(t *testing.T, b *budget, test string, n int) chan func() {
	t.Helper()
	granted := make(chan func(), 1)
	go func() {
		release, err := b.declare(test, n, 2)
		if err != nil {
			t.Error(err)
		}
		granted <- release
	}()
	return granted
}

func receive(t *testing.T, granted chan func()) (release func()) {
	t.Helper()
	Until(t, "the JVMs", func() bool { return len(granted) > 0 })
	return <-granted
}

func locked(dir string) bool {
	lock, err := lockDir(dir, unix.LOCK_EX|unix.LOCK_NB)
	unlock(lock)
	return err != nil
}

func TestALargeRequestIsNotOvertaken(t *testing.T) {
	prefix := t.TempDir() + "/"
	first := receive(t, ask(t, &budget{prefix: prefix}, "A/", 1))
	large := ask(t, &budget{prefix: prefix}, "B/", JVMBudget)
	Until(t, "the large request at the head of the queue", func() bool { return locked(prefix + "3") })
	small := ask(t, &budget{prefix: prefix}, "C/", 1)
	if len(large) > 0 {
		t.Fatal("five JVMs are granted")
	}
	first()
	release := receive(t, large)
	if len(small) > 0 {
		t.Fatal("a JVM is granted beside the whole budget")
	}
	release()
	receive(t, small)()
}

func TestNestedDeclarationsDoNotDeadlock(t *testing.T) {
	prefix := t.TempDir() + "/"
	a, b := &budget{prefix: prefix}, &budget{prefix: prefix}
	endA, endB := receive(t, ask(t, a, "A/", 2)), receive(t, ask(t, b, "", 2))
	receive(t, ask(t, a, "A/covered/", 2))()
	if !locked(prefix + "0") {
		t.Error("a subtest has returned its parent's JVMs")
	}
	moreA, moreB := ask(t, a, "A/more/", JVMBudget), ask(t, b, "B/", JVMBudget)
	Until(t, "one of the raises", func() bool { return len(moreA)+len(moreB) == 1 })
	if len(moreB) > 0 {
		endA, endB, moreB = endB, endA, moreA
	}
	endA()
	receive(t, moreB)
	endB()
}

func TestAPausedParentDoesNotBlockTheRunningTests(t *testing.T) {
	b := &budget{prefix: t.TempDir() + "/"}
	defer receive(t, ask(t, b, "Parent/", JVMBudget))()
	one, two := ask(t, b, "One/", 1), ask(t, b, "Two/", 1)
	receive(t, one)()
	receive(t, two)()
	if _, err := b.declare("Greedy/", JVMBudget+1, 2); err == nil {
		t.Error("more than the budget is granted")
	}
}
