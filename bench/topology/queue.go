// SPDX-License-Identifier: Apache-2.0

// This file reads from a queue that the bench fills, and that outlives the worker.

package main

import (
	"os"
	"path/filepath"
	"strconv"
)

// queue is a directory. The file "offered" has the number of tuples that have arrived, and "taken" has a byte for each that was emitted.
type queue struct {
	dir            string
	file           *os.File
	offered, taken int64
}

func openQueue(dir string) (*queue, error) {
	file, err := os.OpenFile(filepath.Join(dir, "taken"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	return &queue{dir: dir, file: file, taken: info.Size()}, nil
}

// take reports whether a tuple was waiting.
func (q *queue) take() (bool, error) {
	if q.taken >= q.offered {
		text, _ := os.ReadFile(filepath.Join(q.dir, "offered")) // It is empty while it is written.
		if q.offered, _ = strconv.ParseInt(string(text), 10, 64); q.taken >= q.offered {
			return false, nil
		}
	}
	q.taken++
	_, err := q.file.Write([]byte{0})
	return true, err
}
