// SPDX-License-Identifier: Apache-2.0

// This file finds the conf files that Storm's script would use.

package stormcli

import (
	"os"
	"path/filepath"
)

// UserConfDir returns ~/.storm if it has a storm.yaml, and "" otherwise. Storm's client commands read that directory instead of the
// cluster's conf directory; the two are not merged.
func UserConfDir() string {
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	dir := filepath.Join(home, ".storm")
	if info, err := os.Stat(filepath.Join(dir, "storm.yaml")); err != nil || info.IsDir() {
		return ""
	}
	return dir
}

// ConfFile returns the file that a value of --config stands for: a directory stands for the storm.yaml in it.
func ConfFile(named string) string {
	if info, err := os.Stat(named); err != nil || !info.IsDir() {
		return named
	}
	file := filepath.Join(named, "storm.yaml")
	if absolute, err := filepath.Abs(file); err == nil { // a relative name would be looked up in the conf directory first
		return absolute
	}
	return file
}
