// SPDX-License-Identifier: Apache-2.0

// This file passes on the output of a main class. StormSubmitter logs the topology's ZooKeeper password there (CVE-2026-82434), and the
// names of the topologies that it has submitted.

package stormcmd

import (
	"bytes"
	"io"
	"os"
	"regexp"
)

var (
	// secretLine matches from the point in a line at which a password may follow.
	secretLine    = regexp.MustCompile(`secret payload for MD5-digest: |auth\.payload`)
	secretValue   = regexp.MustCompile(`(secret payload for MD5-digest: )\S+|(auth\.payload"\s*:\s*")(?:[^"\\]|\\.)*`)
	submittedLine = regexp.MustCompile(`Finished submitting topology: (\S+)`)
	refusedLine   = regexp.MustCompile(`Topology submission exception: (.+)`)
)

// maxLineBytes bounds what is kept of a line without a password.
const maxLineBytes = 4 << 10

// submitLog masks passwords in one stream of output. It delays only the rest of a line in which one may follow, so that prompts appear.
type submitLog struct {
	to        io.Writer
	line      []byte // the current line
	shown     int    // how much of the line has been passed on
	submitted []string
	refusal   string // the reason for which Nimbus has last refused a submit
}

func (s *submitLog) Write(data []byte) (int, error) {
	var out []byte
	for piece := range bytes.Lines(data) {
		s.line = append(s.line, piece...)
		switch {
		case bytes.HasSuffix(piece, []byte("\n")):
			out = append(out, s.endLine()...)
		case !secretLine.Match(s.line):
			out = append(out, piece...)
			s.line = s.line[max(len(s.line)-maxLineBytes, 0):]
			s.shown = len(s.line)
		}
	}
	_, err := s.to.Write(out)
	return len(data), err
}

// endLine returns what remains to be shown of the line.
func (s *submitLog) endLine() []byte {
	if found := submittedLine.FindSubmatch(s.line); found != nil {
		s.submitted = append(s.submitted, string(found[1]))
	}
	if found := refusedLine.FindSubmatch(s.line); found != nil {
		s.refusal = string(found[1])
	}
	rest := secretValue.ReplaceAll(s.line, []byte("${1}${2}*****"))[s.shown:]
	s.line = nil
	s.shown = 0
	return rest
}

// flush passes on a last line without an end.
func (s *submitLog) flush() {
	_, _ = s.to.Write(s.endLine()) // Nothing could report the error.
}

// newSubmitLogs returns the logs for this process's output and errors. They are one if both go to one file, which keeps their order.
func newSubmitLogs() (stdout, stderr *submitLog) {
	stdout = &submitLog{to: os.Stdout}
	first, _ := os.Stdout.Stat() // A closed stream is the same as no other.
	second, _ := os.Stderr.Stat()
	if os.SameFile(first, second) {
		return stdout, stdout
	}
	return stdout, &submitLog{to: os.Stderr}
}
