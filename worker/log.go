// SPDX-License-Identifier: Apache-2.0

package worker

// This file is the worker's log: worker.log in its artifacts, cut when it is full.

import (
	"fmt"
	"path/filepath"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gust-stream/gust/internal/telemetry/logfile"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/tuple"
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
	file, err := logfile.Open(filepath.Join(dir, logName), 0o600, maxBytes, keep)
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
func (l *logs) logger() *zap.Logger { return zap.New(leveled{Core: l.core, levels: l.levels}) }

// A Java worker writes the lines of child processes to these loggers.
const (
	shellBoltLogger  = "org.apache.storm.task.ShellBolt"
	shellSpoutLogger = "org.apache.storm.spout.ShellSpout"
)

// componentsOf returns what makes the logger of a task of a topology. A level for the component's id comes first, and then the one that
// would apply on a Java worker. There, ROOT does not silence a console reporter, which writes under the system's component.
func (l *logs) componentsOf(t *storm.StormTopology) func(component string, task int32) *zap.Logger {
	return func(component string, task int32) *zap.Logger {
		core := leveled{Core: l.core, levels: l.levels}
		switch {
		case component == tuple.SystemComponent:
			core.ignoresRoot = true
		case t.Spouts[component] != nil:
			core.parent = shellSpoutLogger
		default:
			core.parent = shellBoltLogger
		}
		return zap.New(core).Named(component).With(zap.String("component_id", component), zap.Int32("task_id", task))
	}
}

func encodeLevel(level zapcore.Level, out zapcore.PrimitiveArrayEncoder) {
	name := level.CapitalString()
	if level == traceLevel {
		name = "TRACE"
	}
	out.AppendString("[" + name + "]")
}
