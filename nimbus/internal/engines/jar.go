// SPDX-License-Identifier: Apache-2.0

// The content of a topology's JAR, as a file system.

package engines

import (
	"archive/zip"
	"io/fs"
	"os"
	"sync"
)

// jarFS is the content of a JAR. It opens the file lazily, because most topologies never need it. Its creator must close it.
type jarFS struct {
	open func() (*os.File, error)

	once sync.Once
	file *os.File
	zip  *zip.Reader
	err  error
}

// Open implements fs.FS.
func (j *jarFS) Open(name string) (fs.File, error) {
	j.once.Do(j.read)
	if j.err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: j.err}
	}
	return j.zip.Open(name)
}

func (j *jarFS) read() {
	if j.file, j.err = j.open(); j.err != nil {
		return
	}
	info, err := j.file.Stat()
	if err == nil {
		j.zip, err = zip.NewReader(j.file, info.Size())
	}
	j.err = err
}

func (j *jarFS) close() {
	if j.file != nil {
		_ = j.file.Close() // only read from
	}
}
