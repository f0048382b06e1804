// SPDX-License-Identifier: Apache-2.0

// This file provides the libraries of the measured Python bolts.

package rig

import (
	"archive/zip"
	"errors"
	"os"
	"path/filepath"
)

// addPythonPackage adds the packages gust and gust_state to a JAR's resources.
func (s *Site) addPythonPackage(z *zip.Writer) error {
	files, err := filepath.Glob(filepath.Join(s.Root, "python", "gust*", "*.py"))
	for _, file := range files {
		text, readErr := os.ReadFile(file)
		err = errors.Join(err, readErr, addText(z, filepath.Base(filepath.Dir(file))+"/"+filepath.Base(file), string(text)))
	}
	return err
}
