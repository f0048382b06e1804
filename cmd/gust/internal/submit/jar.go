// SPDX-License-Identifier: Apache-2.0

// This file packs the resources of a topology into a JAR.

package submit

import (
	"archive/zip"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
)

// Packed summarizes the contents of a JAR.
type Packed struct {
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
	// Warnings name the files that were left out, and those that are probably packed by mistake.
	Warnings []string `json:"-"`
}

// Pack writes a JAR with all of the topology's resources.
func (d *Topology) Pack(out io.Writer) (Packed, error) {
	p := &packer{zip: zip.NewWriter(out), names: map[string]bool{}}
	if err := d.packAll(p); err != nil {
		return Packed{}, fmt.Errorf("pack the resources: %w", err)
	}
	if err := p.zip.Close(); err != nil {
		return Packed{}, fmt.Errorf("pack the resources: %w", err)
	}
	return p.Packed, nil
}

func (d *Topology) packAll(p *packer) error {
	if d.binary != "" {
		name := d.Conf.String(config.GustTopologyGoBinary, "")
		if !fs.ValidPath(name) || name == "." {
			return fmt.Errorf("%s is %q, but it must be the binary's name below resources", config.GustTopologyGoBinary, name)
		}
		if err := p.file(name, 0o755, func() (io.ReadCloser, error) { return os.Open(d.binary) }); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.files)) {
		text := d.files[name]
		if err := p.file(name, 0o644, func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }); err != nil {
			return err
		}
	}
	if err := d.packPython(p); err != nil {
		return err
	}
	if d.Dir == "" {
		if p.Files == 0 { // Storm's supervisor wants a file with an entry
			_, err := p.zip.Create("resources/")
			return err
		}
		return nil
	}
	return p.directory(d.Dir, "", nil)
}

// packer adds files below resources/.
type packer struct {
	Packed

	zip   *zip.Writer
	names map[string]bool
}

func (p *packer) file(name string, mode fs.FileMode, open func() (io.ReadCloser, error)) error {
	if !fs.ValidPath(strings.ToValidUTF8(name, "?")) { // a file system takes any bytes
		return fmt.Errorf("%q is not a valid file name", name)
	}
	if p.names[name] {
		return fmt.Errorf("two files are called %s", name)
	}
	p.names[name] = true
	in, err := open()
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // only read
	header := &zip.FileHeader{Name: path.Join("resources", name), Method: zip.Deflate}
	header.SetMode(mode)
	out, err := p.zip.CreateHeader(header)
	if err != nil {
		return err
	}
	n, err := io.Copy(out, in)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	p.Files++
	p.Bytes += n
	return nil
}
