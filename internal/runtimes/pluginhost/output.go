// SPDX-License-Identifier: Apache-2.0

// What the host and its plug-ins print.

package pluginhost

import (
	"bytes"
	"fmt"
	"strings"
	"time"
	"unicode"

	"go.uber.org/zap"
)

const (
	// maxLine is the length in bytes at which a line is cut off.
	maxLine = 4096
	// keptLines is how many lines are kept to explain a failed start or an exit. The JVM needs three to refuse an option.
	keptLines = 3
	// maxLogged is how many bytes the output may add to the log in a minute. It leaves room for a consumer that logs the metrics of a
	// thousand supervisors. lineOverhead is about what the log adds to each line.
	maxLogged, lineOverhead = 4 << 20, 128
)

// output writes each line to the daemon's log, up to a limit for each minute. It is not safe for concurrent use.
type output struct {
	log  *zap.Logger
	line []byte
	last []string
	// logged counts the bytes, and dropped the lines, of the minute that began at since.
	since           time.Time
	logged, dropped int
}

func (o *output) Write(data []byte) (int, error) {
	for part := range bytes.Lines(data) {
		o.line = append(o.line, part[:min(len(part), maxLine-len(o.line))]...)
		if bytes.HasSuffix(part, []byte("\n")) {
			o.flush()
		}
	}
	return len(data), nil
}

// flush logs the current line, even if it is incomplete.
func (o *output) flush() {
	line := strings.ToValidUTF8(string(bytes.TrimSpace(o.line)), "?")
	o.line = o.line[:0]
	if line != "" {
		o.logLine(line)
		o.last = append(o.last[max(0, len(o.last)+1-keptLines):], line)
	}
}

func (o *output) logLine(line string) {
	if time.Since(o.since) >= time.Minute {
		o.logDropped()
		o.since, o.logged = time.Now(), 0
	}
	if o.logged < maxLogged {
		o.logged += len(line) + lineOverhead
		o.log.Info("plug-in output", zap.String("line", line))
		return
	}
	if o.dropped++; o.dropped == 1 {
		o.log.Warn("the plug-ins print too much; their output is dropped for up to a minute", zap.Int("limit", maxLogged))
	}
}

func (o *output) logDropped() {
	if o.dropped > 0 {
		o.log.Warn("plug-in output was dropped", zap.Int("lines", o.dropped))
		o.dropped = 0
	}
}

// explain adds the last lines to an error. Each is shortened by itself, because the very last one usually has the cause.
func (o *output) explain(err error) error {
	if len(o.last) == 0 {
		return err
	}
	lines := make([]string, len(o.last))
	for i, line := range o.last {
		lines[i] = fmt.Sprintf("%.300s", strings.Join(strings.FieldsFunc(line, unicode.IsControl), " "))
	}
	return fmt.Errorf("%w; its last output was: %s", err, strings.Join(lines, " | "))
}
