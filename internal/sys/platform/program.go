// SPDX-License-Identifier: Apache-2.0

package platform

// This file tells for which system a program was built.

import (
	"encoding/binary"
	"io"
	"os"
	"runtime"
	"strings"
	"syscall"
)

// ThisSystem returns this program's system in the form of SystemOf.
func ThisSystem() string { return runtime.GOOS + "/" + runtime.GOARCH }

// SystemOf returns the system that a program was built for, as "GOOS/GOARCH" or "windows". It returns "" for a script, an unreadable
// file, and an architecture for which gust is not released.
func SystemOf(path string) string {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close() //nolint:errcheck // only read
	var head [20]byte
	if _, err := io.ReadFull(f, head[:]); err != nil {
		return ""
	}
	switch text := string(head[:]); {
	case strings.HasPrefix(text, "\x7fELF"):
		return map[uint16]string{62: "linux/amd64", 183: "linux/arm64"}[binary.LittleEndian.Uint16(head[18:])]
	case strings.HasPrefix(text, "\xcf\xfa\xed\xfe"):
		return map[uint32]string{0x1000007: "darwin/amd64", 0x100000c: "darwin/arm64"}[binary.LittleEndian.Uint32(head[4:])]
	case strings.HasPrefix(text, "MZ"):
		return "windows"
	}
	return ""
}
