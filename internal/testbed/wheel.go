// SPDX-License-Identifier: Apache-2.0

// This file builds Python packages for tests that have no package index.

package testbed

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

// Wheel writes version 1.0 of a package with one module into dir, and returns the file's path.
func Wheel(tb testing.TB, dir, name, source string) string {
	tb.Helper()
	var data bytes.Buffer
	z, info := zip.NewWriter(&data), name+"-1.0.dist-info/"
	for _, file := range [][2]string{
		{name + ".py", source},
		{info + "METADATA", "Metadata-Version: 2.1\nName: " + name + "\nVersion: 1.0\n"},
		{info + "WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n"},
		{info + "RECORD", ""},
	} {
		w, err := z.Create(file[0])
		if err == nil {
			_, err = io.WriteString(w, file[1])
		}
		if err != nil {
			tb.Fatal(err)
		}
	}
	file := filepath.Join(dir, name+"-1.0-py3-none-any.whl")
	if err := errors.Join(z.Close(), os.MkdirAll(dir, 0o755), os.WriteFile(file, data.Bytes(), 0o600)); err != nil {
		tb.Fatal(err)
	}
	return file
}
