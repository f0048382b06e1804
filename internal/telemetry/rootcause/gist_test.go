// SPDX-License-Identifier: Apache-2.0

package rootcause_test

import (
	"testing"

	"github.com/gust-stream/gust/internal/telemetry/rootcause"
)

func TestOf(t *testing.T) {
	t.Parallel()
	const python = "Traceback (most recent call last):\n  File \"b.py\", line 1, in <module>\n    import numpy\nModuleNotFoundError: No module named 'numpy'\n"
	for text, want := range map[string]string{
		"":                                   "",
		" \n one line\nand another\n":        "one line",
		python:                               "ModuleNotFoundError: No module named 'numpy'",
		"Shell Process Exception: " + python: "Shell Process Exception: ModuleNotFoundError: No module named 'numpy'",
		"the child ended; last lines of stderr:\n" + python:                             "the child ended: ModuleNotFoundError: No module named 'numpy'",
		"the child ended; last lines of stderr:\nstarting\nsh: 1: node: not found":      "the child ended: sh: 1: node: not found",
		"Async loop died!\na.b.PipeException: broken\n" + python + "\nCaused by: a.b.C": "Async loop died!: ModuleNotFoundError: No module named 'numpy'",
		"Error on start\njava.lang.RuntimeException: x\n\tat a.B.c(B.java:1)\nCaused by: java.lang.ClassNotFoundException: a.Bolt\n\tat d.E": "Error on start: " +
			"java.lang.ClassNotFoundException: a.Bolt",
		"Error on start\r\njava.lang.OutOfMemoryError: Java heap space\r\n":   "Error on start: java.lang.OutOfMemoryError: Java heap space",
		"java.lang.RuntimeException: a.BadError: y\nCaused by: a.BadError: y": "java.lang.RuntimeException: a.BadError: y",
		"Traceback (most recent call last):\n  cut short":                     "Traceback (most recent call last):",
	} {
		if got := rootcause.Of(text); got != want {
			t.Errorf("the gist of %q is\n%q, want\n%q", text, got, want)
		}
	}
}

func TestAbridged(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"größer als zehn": "größer als zehn", "cause, details and remedy": "cause ... emedy"} {
		once := rootcause.Abridged(text, 15)
		if once != want || rootcause.Abridged(once, 15) != want {
			t.Errorf("%q became %q, want %q", text, once, want)
		}
	}
}
