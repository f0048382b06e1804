// SPDX-License-Identifier: Apache-2.0

package container

// This file checks which entry of a Java worker's log is taken for the cause of its end.

import "testing"

func TestFatalError(t *testing.T) {
	t.Parallel()
	const (
		info    = "2026-01-02 10:00:00.000 o.a.s.d.w.Worker main [INFO] Launching worker with [ERROR] in its conf\n"
		earlier = "2026-01-02 10:00:01.000 a.Bolt Thread-3-split-executor[2, 2] [ERROR] one bad tuple\n"
		fatal   = "2026-01-02 10:00:02.000 o.a.s.u.Utils Thread-4 [ERROR] Async loop died!\njava.lang.IllegalStateException: x\n"
		halting = "2026-01-02 10:00:03.000 o.a.s.u.Utils Thread-4 [ERROR] [S3] Halting process: Worker died\n"
	)
	for log, want := range map[string]string{
		"":                          "",
		"\tat a cut entry\n" + info: "",
		fatal + earlier:             "Async loop died!\njava.lang.IllegalStateException: x\n",
		earlier + halting + fatal:   "one bad tuple\n",
		info + halting + info:       "Halting process: Worker died\n",
		info + earlier + fatal + halting + earlier: "Async loop died!\njava.lang.IllegalStateException: x\n",
	} {
		if got := fatalError(log); got != want {
			t.Errorf("of\n%sgot %q, want %q", log, got, want)
		}
	}
}
