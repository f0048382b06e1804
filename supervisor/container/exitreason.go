// SPDX-License-Identifier: Apache-2.0

package container

// This file extracts from a worker's logs why it has exited, because an exit code alone does not show what to fix.

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
)

const (
	logName = "worker.log"
	// maxTail bounds how much of the end of a log is read, in bytes.
	maxTail = 128 << 10
)

// logEntry matches the start of an entry of worker.log, up to its message, and captures the level. Some layouts have
// topology.logging.sensitivity after that.
var logEntry = regexp.MustCompile(`(?m)^\d{4}-\d\d-\d\d .*?\[(TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\] (?:\[S\d\] )?`)

// logMarks says where the output of one worker begins in the logs of its slot, which all workers of the slot append to.
type logMarks struct {
	java  bool
	sizes map[string]int64 // by file name
}

// markLogs notes the sizes of the logs before the worker starts.
func (w *Worker) markLogs(java bool) {
	w.marks = &logMarks{java: java, sizes: map[string]int64{}}
	_ = w.user.Do(func() error { // A log whose size is unknown is later read from its start, if at all.
		for _, name := range []string{logName, errorName, outputName} {
			if info, err := os.Stat(w.logPath(name)); err == nil {
				w.marks.sizes[name] = info.Size()
			}
		}
		return nil
	})
}

func (w *Worker) logPath(name string) string {
	return filepath.Join(w.l.cfg.Layout.Worker(w.id), "artifacts", name)
}

// ExitReason returns one line from the logs that says why the worker has exited with an error. It returns "" if there is none, and for a
// worker that was killed or adopted.
func (w *Worker) ExitReason() string {
	if w.marks == nil || w.Exit().Code <= 0 {
		return ""
	}
	if w.marks.java {
		if entry := fatalError(w.tail(logName)); entry != "" {
			return rootcause.Of(entry)
		}
	}
	if words := rootcause.Of(w.tail(errorName)); words != "" {
		return words
	}
	// A JVM that cannot start, for example for lack of memory, says so on stdout in a few lines.
	if out := w.tail(outputName); strings.HasPrefix(out, "Error occurred during initialization") {
		return strings.Join(strings.Fields(out), " ")
	}
	return ""
}

// tail returns the end of what the worker has written to one of its logs, "" if it cannot be read.
func (w *Worker) tail(name string) (text string) {
	_ = w.user.Do(func() error { // the exit code is reported in any case
		f, err := regularfile.OpenFile(w.logPath(name), os.O_RDONLY, 0)
		if err != nil {
			return err
		}
		defer f.Close() //nolint:errcheck // only read from
		info, err := f.Stat()
		if err != nil {
			return err
		}
		from := w.marks.sizes[name]
		if from > info.Size() { // it was rotated
			from = 0
		}
		data, err := io.ReadAll(io.NewSectionReader(f, max(from, info.Size()-maxTail), maxTail))
		text = strings.ToValidUTF8(string(data), "?")
		return err
	})
	return text
}

// deadly matches the messages with which Storm logs an error that a worker does not survive.
var deadly = regexp.MustCompile(`^(Async loop died|Received error in thread|java object instantiation failed)`)

// fatalError returns the message and the trace of the error in a Java worker's log that has ended it: the first deadly one, or else the
// last one before Storm halts the JVM. Those that follow are effects of the halt.
func fatalError(log string) (fatal string) {
	starts := logEntry.FindAllStringSubmatchIndex(log, -1)
	for i, at := range starts {
		level, entry := log[at[2]:at[3]], log[at[1]:]
		if i+1 < len(starts) {
			entry = log[at[1]:starts[i+1][0]]
		}
		switch {
		case level != "ERROR" && level != "FATAL":
		case strings.HasPrefix(entry, "Halting process"):
			return cmp.Or(fatal, entry)
		case deadly.MatchString(entry):
			return entry
		default:
			fatal = entry
		}
	}
	return fatal
}
