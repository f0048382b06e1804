// SPDX-License-Identifier: Apache-2.0

// This file gives daemons their logs: standard error, and a file in storm.log.dir for the logviewer.

package daemoncmd

import (
	"cmp"
	"os"
	"path/filepath"
	"syscall"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/telemetry/logfile"
)

// The size at which a daemon's log is cut and the number of older parts are those of Storm's log4j2/cluster.xml.
const daemonLogBytes, daemonLogParts = 100 << 20, 9

// NewLogger writes lines for people to standard error.
func NewLogger(level string) (*zap.Logger, error) {
	parsed, err := zapcore.ParseLevel(level)
	if err != nil {
		return nil, command.Usagef("--log-level takes debug, info, warn or error, not %q", level)
	}
	return zap.New(zapcore.NewCore(lines(), zapcore.Lock(os.Stderr), parsed)), nil
}

func lines() zapcore.Encoder {
	cfg := zap.NewProductionEncoderConfig()
	cfg.EncodeTime = zapcore.ISO8601TimeEncoder
	return zapcore.NewConsoleEncoder(cfg)
}

// withFile gives a logger that also writes to DAEMON.log, which stays open until the process ends. A daemon runs without it too.
func withFile(log *zap.Logger, daemon string, conf config.Conf, sources config.Sources) *zap.Logger {
	if !conf.Bool(config.GustDaemonLogFiles, true) {
		return log
	}
	if conf.Bool(config.SupervisorRunWorkerAsUser, false) {
		syscall.Umask(0o022) // as the supervisor will: its users have to get through the directory
	}
	dir := config.LogDir(conf, sources.StormHome)
	made := os.MkdirAll(dir, 0o755)
	name := daemon + ".log"
	if daemon == "supervisor" {
		name = cmp.Or(os.Getenv("STORM_SUPERVISOR_LOG_FILE"), name)
	}
	file, err := logfile.Open(filepath.Join(dir, name), 0o600, daemonLogBytes, daemonLogParts)
	if err != nil {
		log.Warn("log goes to standard error only, because "+config.StormLogDir+" cannot be written", zap.Error(cmp.Or(made, err)))
		return log
	}
	return log.WithOptions(zap.WrapCore(func(first zapcore.Core) zapcore.Core {
		return zapcore.NewTee(first, zapcore.NewCore(lines(), lossy{file}, first))
	}))
}

// lossy drops lines while the disk is full. Standard error has them, and would get a complaint with each.
type lossy struct{ *logfile.File }

func (l lossy) Write(line []byte) (int, error) {
	_, _ = l.File.Write(line)
	return len(line), nil
}
