// SPDX-License-Identifier: Apache-2.0

// What the host and its plug-ins print.

package pluginhost

import (
	"bytes"
	"strings"

	"go.uber.org/zap"
)

const (
	// maxLine is the length in bytes at which a line is cut off.
	maxLine = 4096
	// keptLines is how many lines are kept to explain a failed start. The JVM needs three to refuse an option.
	keptLines = 3
)

// output writes each line to the daemon's log. It is not safe for concurrent use.
type output struct {
	log  *zap.Logger
	line []byte
	last []string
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
		o.log.Info("plug-in output", zap.String("line", line))
		o.last = append(o.last[max(0, len(o.last)+1-keptLines):], line)
	}
}
