// SPDX-License-Identifier: Apache-2.0

package worker

// This file is the worker's log: worker.log in its artifacts, cut when it is full.

import (
	"fmt"
	"path/filepath"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gust-stream/gust/internal/telemetry/logfile"
)

// logName is the file's name, as log viewers expect it.
const logName = "worker.log"

// logs makes the loggers of a worker.
type logs struct {
	levels *levels
	file   *logfile.File
	core   zapcore.Core

	metrics, events sideLog
}

// openLogs opens the log in dir. maxBytes is the size at which it is cut, keep how many older parts stay.
func openLogs(dir string, maxBytes int64, keep int) (*logs, error) {
	file, err := logfile.Open(filepath.Join(dir, logName), 0o644, maxBytes, keep)
	if err != nil {
		return nil, fmt.Errorf("open the log: %w", err)
	}
	cfg := zap.NewProductionEncoderConfig()
	cfg.EncodeTime = zapcore.TimeEncoderOfLayout("2006-01-02 15:04:05.000")
	cfg.EncodeLevel = encodeLevel
	cfg.EncodeDuration = zapcore.StringDurationEncoder
	cfg.ConsoleSeparator = " "
	return &logs{
		levels: newLevels(), file: file, core: zapcore.NewCore(zapcore.NewConsoleEncoder(cfg), file, traceLevel),
	}, nil
}

// logger is that of the worker itself.
func (l *logs) logger() *zap.Logger { return zap.New(leveled{l.core, l.levels, false}) }

// component is that of a component's task. Its lines pass unless a level was set for the component.
func (l *logs) component(component string, task int32) *zap.Logger {
	log := zap.New(leveled{l.core, l.levels, true}).Named(component)
	return log.With(zap.String("component_id", component), zap.Int32("task_id", task))
}

func encodeLevel(level zapcore.Level, out zapcore.PrimitiveArrayEncoder) {
	name := level.CapitalString()
	if level == traceLevel {
		name = "TRACE"
	}
	out.AppendString("[" + name + "]")
}
