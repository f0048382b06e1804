// SPDX-License-Identifier: Apache-2.0

// This file computes the digest for "storm jar --if-changed".

package stormcmd

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/gust-stream/gust/cmd/gust/internal/versions"
)

// build covers what the main class is given. What it submits is unsuitable, because serialized components often hold random values.
func (l *JarLine) build() (versions.Build, error) {
	sum := sha256.New()
	fmt.Fprintf(sum, "%q %q %q %q", l.Class, l.Args, l.Options, l.artifacts.Artifacts)
	for _, name := range append([]string{l.Jar}, l.jars...) {
		file, err := os.Open(name)
		if err != nil {
			return nil, fmt.Errorf("topology JAR: %w", err)
		}
		_, err = io.Copy(sum, file)
		if err := errors.Join(err, file.Close()); err != nil {
			return nil, fmt.Errorf("topology JAR: %w", err)
		}
	}
	return sum.Sum(nil), nil
}
