// SPDX-License-Identifier: Apache-2.0

package multilang

// This file keeps pystorm's word of a lost emit on the pipe, in front of the ack, where the conf would send it to a file, reword it or
// leave it out. The child is told to log to us, and we do with its records what the conf has asked of it.

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
)

// Keys that pystorm reads.
const (
	pystormPath    = "pystorm.log.path"
	pystormFile    = "pystorm.log.file"
	pystormFormat  = "pystorm.log.format"
	pystormLevel   = "pystorm.log.level"
	pystormBytes   = "pystorm.log.max_bytes"
	pystormBackups = "pystorm.log.backup_count"
)

const (
	// recordHead goes in front of the user's format. It also tells records from what Component.log sends, which never goes to the file.
	recordHead = recordMark + "%(levelno)d" + recordMark + "%(name)s - %(message)s" + recordMark
	recordMark = "\x1egust\x1e"
	// critical is Python's number of that level.
	critical = 50
)

// pystormLog takes the records of one child. It is the reader's.
type pystormLog struct {
	cfg   *Config
	log   *zap.Logger
	pid   int64    // as the child told it
	least int      // records of a lower level were not asked for
	file  *os.File // nil: records go where other log messages do
}

// newPystormLog also gives the conf for the handshake. It is nil where pystorm says all that we need by itself.
func newPystormLog(cfg *Config, log *zap.Logger) (*pystormLog, map[string]any) {
	conf := config.Conf(cfg.Conf)
	toFile := conf.String(pystormPath, "") != ""
	quiet := conf.String(pystormLevel, "") == "critical" && !conf.Bool(config.TopologyDebug, false)
	_, worded := conf[pystormFormat]
	if !toFile && !quiet && !worded {
		return nil, conf
	}
	l, told := &pystormLog{cfg: cfg, log: log}, maps.Clone(cfg.Conf)
	format := "%(asctime)s - %(name)s - %(message)s"
	if toFile {
		delete(told, pystormPath)
		format = "%(asctime)s - %(name)s - %(levelname)s - %(message)s"
	}
	if worded {
		format = cmp.Or(conf.String(pystormFormat, ""), "%(message)s")
	}
	if quiet {
		told[pystormLevel], l.least = "error", critical
	}
	told[pystormFormat] = recordHead + format
	return l, told
}

// take gives a log message the text that the conf asks for, and writes it to the file if it belongs there.
func (l *pystormLog) take(m *message) {
	if l.file == nil && strings.HasPrefix(m.text, pystormGreeting) {
		if path := l.path(); path != "" {
			m.logged = l.check(l.open(path))
		}
		return
	}
	parts := strings.SplitN(m.text, recordMark, 4)
	if len(parts) < 4 || parts[0] != "" {
		return
	}
	m.name, m.text = parts[2], parts[3]
	level, _ := strconv.Atoi(parts[1])
	m.logged = level < l.least || l.file != nil && l.check(l.write(m.text+"\n"))
}

// check gives the file up after an error.
func (l *pystormLog) check(err error) bool {
	if err != nil {
		l.log.Warn("pystorm's log file cannot be written, its records go to the worker's log", zap.Error(err))
		closeAll(l.file)
		l.file = nil
	}
	return err == nil
}

// path is the file's, "" if none is asked for. Of Python's format specs it knows those that pad a number.
func (l *pystormLog) path() string {
	conf := config.Conf(l.cfg.Conf)
	dir := conf.String(pystormPath, "")
	if dir == "" {
		return ""
	}
	values := map[string]any{"topology_name": conf.String(config.TopologyName, ""), "component_name": l.cfg.Component, "task_id": l.cfg.Task, "pid": l.pid}
	field := regexp.MustCompile(`\{(topology_name|component_name|task_id|pid)(?::(\d{0,3})[ds]?)?\}`)
	path := field.ReplaceAllStringFunc(conf.String(pystormFile, "pystorm_{topology_name}_{component_name}_{task_id}_{pid}.log"), func(text string) string {
		found := field.FindStringSubmatch(text)
		return fmt.Sprintf("%"+found[2]+"v", values[found[1]])
	})
	for _, above := range []string{dir, l.cfg.Dir} {
		if !filepath.IsAbs(path) {
			path = filepath.Join(above, path)
		}
	}
	return path
}

// open does not wait for the reader of a named pipe.
func (l *pystormLog) open(path string) (err error) {
	closeAll(l.file)
	l.file, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND|syscall.O_NONBLOCK, 0o666)
	return err
}

// write appends as Python's RotatingFileHandler does.
func (l *pystormLog) write(line string) error {
	conf := config.Conf(l.cfg.Conf)
	most, backups := conf.Int(pystormBytes, 1000000), conf.Int(pystormBackups, 10)
	info, err := l.file.Stat()
	if err != nil {
		return err
	}
	if most > 0 && backups > 0 && info.Mode().IsRegular() && info.Size()+int64(len(line)) >= most {
		shift(l.file.Name(), l.file.Name(), 1, backups)
		if err := l.open(l.file.Name()); err != nil {
			return err
		}
	}
	_, err = l.file.WriteString(line)
	return err
}

// shift makes a file backup n of a log, and the one that was that the next, up to the last.
func shift(file, log string, n, last int64) {
	backup := log + "." + strconv.FormatInt(n, 10)
	if _, err := os.Lstat(backup); err == nil && n < last {
		shift(backup, log, n+1, last)
	}
	_ = os.Rename(file, backup) // another task with the same file may have been first
}
