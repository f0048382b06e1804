// SPDX-License-Identifier: Apache-2.0

package worker

// This file writes the logs that a Java worker keeps beside worker.log: of data points, and of sampled tuples.

import (
	"errors"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/telemetry/logfile"
)

// The files' names are Storm's, where log shippers and viewers look for them.
const (
	metricsName = logName + ".metrics"
	eventsName  = "events.log"
)

// sideLog is a file of plain lines, bounded as worker.log is, that comes into being with its first line.
type sideLog struct {
	mu     sync.Mutex
	file   *logfile.File // nil until then; guarded by mu, as is failed
	failed bool          // the last line was lost, which was told
}

// metric takes a line of the metrics consumer that logs.
func (l *logs) metric(line string) {
	l.writeSide(&l.metrics, metricsName, time.Now().Format("2006-01-02 15:04:05,000 ")+line)
}

// event takes a line of an event logger.
func (l *logs) event(line string) { l.writeSide(&l.events, eventsName, line) }

func (l *logs) writeSide(s *sideLog, name, line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var err error
	file := s.file
	if file == nil {
		file, err = l.file.Beside(name)
	}
	if err == nil {
		s.file = file
		_, err = file.Write([]byte(line + "\n"))
	}
	if err != nil && !s.failed {
		l.logger().Warn("cannot write to a log; lines are lost", zap.Error(err))
	}
	s.failed = err != nil
}

func (s *sideLog) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}

// close ends all logs of the worker.
func (l *logs) close() error { return errors.Join(l.metrics.close(), l.events.close(), l.file.Close()) }
