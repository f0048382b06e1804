// SPDX-License-Identifier: Apache-2.0

// This file holds a requirements file and its local files in a form that does not depend on where they came from.

package pyenv

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// Main is the name of the requirements file that pip is given.
const Main = "requirements.txt"

// Bundle is a set of files that refer to each other by paths relative to the bundle's directory.
type Bundle struct {
	texts    map[string]string // requirements and constraints, by name
	archives map[string]string // the local paths of wheels and source archives, by name
	packages int
	parts    int // numbers the included files and the directories of archives
	read     int // bytes of requirements, in which a file that is included twice counts twice
}

// Empty reports whether the bundle asks for no package.
func (b *Bundle) Empty() bool { return b.packages == 0 }

// expands reports whether pip would put the value of an environment variable into the requirements.
func (b *Bundle) expands(variable string) bool {
	for _, text := range b.texts {
		if strings.Contains(text, "${"+variable+"}") {
			return true
		}
	}
	return false
}

// Names returns the names of the bundle's files, sorted.
func (b *Bundle) Names() []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(b.texts)), maps.Keys(b.archives))
	slices.Sort(names)
	return names
}

// Open opens one of the files that Names returns.
func (b *Bundle) Open(name string) (io.ReadCloser, error) {
	if text, ok := b.texts[name]; ok {
		return io.NopCloser(strings.NewReader(text)), nil
	}
	return regularfile.OpenFile(b.archives[name], os.O_RDONLY, 0)
}

func (b *Bundle) copyFile(to io.Writer, name string) (int64, error) {
	in, err := b.Open(name)
	if err != nil {
		return 0, err
	}
	n, err := io.Copy(to, in)
	return n, errors.Join(err, in.Close())
}

// digest writes all names and contents to a hash.
func (b *Bundle) digest(hash io.Writer) error {
	for _, name := range b.Names() {
		n, err := b.copyFile(hash, name)
		if err != nil {
			return err
		}
		fmt.Fprintf(hash, "\n%q %d\n", name, n)
	}
	return nil
}

// writeTo copies the files into a directory.
func (b *Bundle) writeTo(dir string) error {
	for _, name := range b.Names() {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			return err
		}
		out, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) // an index's URL may contain a password
		if err != nil {
			return err
		}
		_, err = b.copyFile(out, name)
		if err := errors.Join(err, out.Close()); err != nil {
			return err
		}
	}
	return nil
}
