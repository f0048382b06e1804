// SPDX-License-Identifier: Apache-2.0

// This file carries out "launcher USER COMMAND ARGUMENT...".

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/gust-stream/gust/internal/sys/osuser"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "launcher:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) < 3 {
		return errors.New("usage: launcher USER COMMAND ARGUMENT [ARGUMENT]")
	}
	user, err := osuser.Lookup(args[0])
	if err != nil {
		return err
	}
	command, first, last := args[1], args[2], args[len(args)-1]
	switch command {
	case "code-dir", "blob":
		return give(first, user, 0, fs.ModeSetgid)
	case "artifacts-dir":
		return give(first, user, 0o200, fs.ModeSetgid)
	case "rmr":
		return os.RemoveAll(first)
	case "signal":
		pid, err := strconv.Atoi(first)
		signal, err2 := strconv.Atoi(last)
		if err := errors.Join(err, err2, become(user)); err != nil {
			return err
		}
		return syscall.Kill(pid, syscall.Signal(signal))
	case "worker":
		_, err := syscall.Setsid()
		err = errors.Join(err, give(first, user, 0o200, fs.ModeSetgid), give(filepath.Join(first, "tmp"), user, 0o200, 0))
		if err := errors.Join(err, become(user), os.Chdir(first)); err != nil {
			return err
		}
		syscall.Umask(0o027)
		return syscall.Exec("/bin/bash", []string{"bash", last}, os.Environ())
	}
	return fmt.Errorf("unknown command %q", command)
}

// give hands a tree to the user and to the supervisor's group, and closes it to all others.
func give(root string, user *osuser.Account, write, directory fs.FileMode) error {
	return filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.Mode()&fs.ModeSymlink != 0 {
			return err
		}
		mode := info.Mode()&0o500 | write | 0o060
		if info.IsDir() {
			mode |= 0o010 | directory
		}
		return errors.Join(os.Lchown(path, user.UID, os.Getegid()), os.Chmod(path, mode))
	})
}

func become(user *osuser.Account) error {
	return errors.Join(syscall.Setgroups(user.Groups), syscall.Setgid(user.GID), syscall.Setuid(user.UID))
}
