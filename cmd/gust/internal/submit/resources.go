// SPDX-License-Identifier: Apache-2.0

// This file walks the directory of a topology's resources.

package submit

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
)

// directory adds all that is below dir under the given name, except what Python and git keep there. It follows links wherever
// they lead, as the jar tool does. parents are the directories that contain dir.
func (p *packer) directory(dir, name string, parents []fs.FileInfo) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(parents, func(parent fs.FileInfo) bool { return os.SameFile(parent, info) }) {
		p.leaveOut(dir, "it leads back to a directory that contains it")
		return nil
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if len(entries) == 0 {
		_, err := p.zip.Create(path.Join("resources", name) + "/")
		return err
	}
	for _, entry := range entries {
		if entry.Name() == "pyvenv.cfg" { // it is packed all the same, because a component's command may name it
			p.Warnings = append(p.Warnings, dir+" is a virtual environment, and is uploaded with all its files; "+
				"unless the components need it, move it out of the resources")
		}
		if err := p.entry(filepath.Join(dir, entry.Name()), path.Join(name, entry.Name()), append(parents, info)); err != nil {
			return err
		}
	}
	return nil
}

func (p *packer) entry(file, name string, parents []fs.FileInfo) error {
	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist): // editors mark open files with such links
		p.leaveOut(file, "it is a link to a file that does not exist")
	case err != nil:
		return err
	case info.IsDir() && (info.Name() == "__pycache__" || info.Name() == ".git"):
	case info.IsDir():
		return p.directory(file, name, parents)
	case !info.Mode().IsRegular():
		p.leaveOut(file, "it is a socket, a pipe or a device")
	default:
		return p.file(name, info.Mode().Perm(), func() (io.ReadCloser, error) { return os.Open(file) })
	}
	return nil
}

func (p *packer) leaveOut(file, why string) {
	p.Warnings = append(p.Warnings, fmt.Sprintf("%s is left out of the resources: %s", file, why))
}
