// SPDX-License-Identifier: Apache-2.0

package localstate

// This file passes a request for a profile from a supervisor to a Go worker, through a file in the worker's directory. Java workers are profiled
// with the JDK's tools instead.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// Profile is one request for a profile.
type Profile struct {
	// Action is Storm's name for the kind of profile.
	Action string `json:"action"`
	// File is where the result goes.
	File string `json:"file"`
	// Fault is the worker's error message if it could not take the profile.
	Fault string `json:"fault,omitempty"`
	// Done is set once the worker has handled the request.
	Done bool `json:"done,omitempty"`
}

// profilePrefix begins the names of requests in a worker's directory.
const profilePrefix = "gust-profile-"

// AskProfile writes a request into a worker's directory and returns its path. The worker checks for requests when it receives SIGUSR1.
func AskProfile(workerDir string, p Profile) (path string, err error) {
	name := filepath.Base(TempName(workerDir, ""))
	path = filepath.Join(workerDir, profilePrefix+strings.TrimPrefix(name, TempPrefix))
	return path, p.write(path)
}

// Profiles returns the pending requests in a worker's directory, by path.
func Profiles(workerDir string) (map[string]Profile, error) {
	paths, err := filepath.Glob(filepath.Join(workerDir, profilePrefix+"*"))
	if err != nil {
		return nil, err
	}
	found := map[string]Profile{}
	for _, path := range paths {
		p, err := ReadProfile(path)
		if errors.Is(err, fs.ErrNotExist) || (err == nil && p.Done) {
			continue
		}
		if err != nil {
			return found, err
		}
		found[path] = p
	}
	return found, nil
}

// ReadProfile reads a request.
func ReadProfile(path string) (Profile, error) {
	text, err := regularfile.ReadAtMost(path, 1<<20)
	if err != nil {
		return Profile{}, err
	}
	var p Profile
	if err := json.Unmarshal(text, &p); err != nil {
		return Profile{}, fmt.Errorf("read %s: %w", path, err)
	}
	return p, nil
}

// Finish records the outcome of a request.
func (p Profile) Finish(path string, fault error) error {
	p.Done = true
	if fault != nil {
		p.Fault = fault.Error()
	}
	return p.write(path)
}

func (p Profile) write(path string) error {
	text, err := json.Marshal(p)
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return WriteFile(path, text, 0o600)
}
