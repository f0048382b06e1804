// SPDX-License-Identifier: Apache-2.0

// This file passes a tap from a supervisor to a worker, and its tuples back. A worker that can be tapped creates a directory for that. It
// removes each ID.request that it finds there, and later renames its result to ID.answer. Taps.java is the Java workers' side.

package tap

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

const (
	tapRequest, tapAnswer = ".request", ".answer"
	// tapVersion is the first word of a request. The others are the component, the stream, the count and the wait in milliseconds.
	tapVersion = "1"
	// tapLife is the age from which a file belongs to no tap.
	tapLife = 2 * MaxWait
)

// ErrNoTaps means that a worker does not serve taps.
var ErrNoTaps = errors.New("the worker does not serve taps")

// Dir is the directory of one worker's taps.
type Dir string

// DirOf returns the directory of taps within a worker's own.
func DirOf(workerDir string) Dir { return Dir(filepath.Join(workerDir, "gust-taps")) }

// Serve declares that the worker answers requests.
func (d Dir) Serve() error { return os.MkdirAll(string(d), 0o700) }

// Ask writes a request, and returns its id. It also removes what an earlier supervisor has left.
func (d Dir) Ask(q Query) (id string, _ error) {
	entries, err := d.list()
	if errors.Is(err, fs.ErrNotExist) {
		return "", ErrNoTaps
	}
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > tapLife {
			_ = os.Remove(d.path(entry.Name())) // or it goes with the worker's directory
		}
	}
	id = rand.Text()
	text := fmt.Appendf(nil, "%s %s %s %d %d", tapVersion, url.QueryEscape(q.Component), url.QueryEscape(q.Stream), q.Count, q.WaitMillis)
	return id, errors.Join(err, d.write(id+tapRequest, text))
}

// Take removes the waiting requests, and returns them by id.
func (d Dir) Take() (map[string]Query, error) {
	entries, err := d.list()
	queries := map[string]Query{}
	for _, entry := range entries {
		if id, ok := strings.CutSuffix(entry.Name(), tapRequest); ok {
			text, unread := regularfile.ReadAtMost(d.path(entry.Name()), 64<<10)
			q, invalid := parseTap(string(text))
			if fault := errors.Join(unread, invalid, os.Remove(d.path(entry.Name()))); fault == nil {
				queries[id] = q
			} else if !errors.Is(fault, fs.ErrNotExist) {
				err = errors.Join(err, fmt.Errorf("read %s: %w", entry.Name(), fault))
			}
		}
	}
	return queries, err
}

func parseTap(text string) (q Query, _ error) {
	words := strings.Split(text, " ")
	if len(words) != 5 || words[0] != tapVersion {
		return q, errors.New("the request is damaged, or of a newer release")
	}
	var errs [5]error
	q.Component, errs[0] = url.QueryUnescape(words[1])
	q.Stream, errs[1] = url.QueryUnescape(words[2])
	q.Count, errs[2] = strconv.Atoi(words[3])
	q.WaitMillis, errs[3] = strconv.ParseInt(words[4], 10, 64)
	q, errs[4] = q.Complete()
	return q, errors.Join(errs[:]...)
}

// Answer writes the result of a request.
func (d Dir) Answer(id string, tuples []Tuple) error {
	text, err := json.Marshal(tuples)
	if err != nil {
		return fmt.Errorf("encode the tuples: %w", err)
	}
	return d.write(id+tapAnswer, text)
}

// Result reads the answer to a request. The error is fs.ErrNotExist until the worker has written it.
func (d Dir) Result(id string) (tuples []Tuple, _ error) {
	text, err := regularfile.ReadAtMost(d.path(id+tapAnswer), 3*MaxBytes)
	if err == nil {
		err = json.Unmarshal(text, &tuples)
	}
	for _, t := range tuples {
		if len(t.Fields) != len(t.Values) {
			return nil, fmt.Errorf("a tuple has %d fields and %d values", len(t.Fields), len(t.Values))
		}
	}
	return tuples, err
}

// Forget removes a request and its answer. What it cannot remove is left to the next Ask.
func (d Dir) Forget(id string) {
	_, _ = os.Remove(d.path(id+tapRequest)), os.Remove(d.path(id+tapAnswer))
}

func (d Dir) path(name string) string { return filepath.Join(string(d), name) }

func (d Dir) list() ([]fs.DirEntry, error) {
	dir, err := regularfile.OpenDir(string(d))
	if err != nil {
		return nil, err
	}
	entries, err := dir.ReadDir(-1)
	return entries, errors.Join(err, dir.Close())
}

// write does not wait for the disk, because the file is of no use after a crash.
func (d Dir) write(name string, data []byte) error {
	part := d.path(name + ".part")
	f, err := os.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err := errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(part))
	}
	return os.Rename(part, d.path(name))
}
