// SPDX-License-Identifier: Apache-2.0

package localstate

// This file passes a Go worker the settings that a Java worker gets from system properties and from the storm.yaml on its class path.

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/config"
)

// GoWorker holds the settings that a supervisor passes to a Go worker.
type GoWorker struct {
	// Conf is the supervisor's whole conf, Overrides included.
	Conf config.Conf
	// Private are the keys of Conf that a Java worker would not have. They are for the worker, and its components do not see them.
	Private []string
	// LocalDir and Artifacts are those of the Layout.
	LocalDir, Artifacts string
	// MemoryMB is the worker's share of memory, 0 if none was asked for.
	MemoryMB int64
	// Bind is the address that the supervisor listens on, "" for all.
	Bind string
}

// GoWorker is the path of the file that holds a worker's GoWorker.
func (l Layout) GoWorker(workerID string) string {
	return filepath.Join(l.Worker(workerID), GoWorkerFile)
}

// GoWorkerFile is the name of the file that holds a GoWorker.
const GoWorkerFile = "gust-worker.json"

// goWorkerFile is the file's content.
type goWorkerFile struct {
	Conf      json.RawMessage `json:"conf"`
	LocalDir  string          `json:"local_dir"`
	Artifacts string          `json:"artifacts"`
	MemoryMB  int64           `json:"memory_mb"`
	Bind      string          `json:"bind,omitempty"`
	Private   []string        `json:"private,omitempty"`
}

// Write creates the file, which may hold passwords. It is not synced, because the worker does not survive a crash of the machine either.
func (w GoWorker) Write(path string) error {
	conf, err := w.Conf.JSON()
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	text, err := json.Marshal(goWorkerFile{conf, w.LocalDir, w.Artifacts, w.MemoryMB, w.Bind, w.Private})
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	return err
}

// ReadGoWorker reads the file.
func ReadGoWorker(path string) (GoWorker, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return GoWorker{}, err
	}
	var file goWorkerFile
	if err := json.Unmarshal(text, &file); err != nil {
		return GoWorker{}, fmt.Errorf("read %s: %w", path, err)
	}
	conf, err := config.ParseJSON(file.Conf)
	if err != nil {
		return GoWorker{}, fmt.Errorf("read %s: %w", path, err)
	}
	return GoWorker{Conf: conf, LocalDir: file.LocalDir, Artifacts: file.Artifacts, MemoryMB: file.MemoryMB, Bind: file.Bind, Private: file.Private}, nil
}
