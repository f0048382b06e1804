// SPDX-License-Identifier: Apache-2.0

// This file walks the commands of a binary.

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "usage: manpages BINARY VERSION DIRECTORY")
		os.Exit(2)
	}
	m := manual{binary: os.Args[1], version: os.Args[2], dir: os.Args[3]}
	if err := m.write(context.Background(), nil, ""); err != nil {
		fmt.Fprintln(os.Stderr, "manpages:", err)
		os.Exit(1)
	}
}

type manual struct{ binary, version, dir string }

// write writes the page of the command that words name, and those of its subcommands. summary is its line in its parent's help.
func (m manual) write(ctx context.Context, words []string, summary string) error {
	path := slices.Concat([]string{filepath.Base(m.binary)}, words)
	text, err := exec.CommandContext(ctx, m.binary, slices.Concat([]string{"help"}, words)...).Output()
	if err != nil {
		return fmt.Errorf("get the help of %s: %w", strings.Join(path, " "), err)
	}
	h, err := parseHelp(string(text))
	if err != nil {
		return fmt.Errorf("read the help of %s: %w", strings.Join(path, " "), err)
	}
	if err := os.WriteFile(filepath.Join(m.dir, strings.Join(path, "-")+".1"), []byte(h.roff(path, summary, m.version)), 0o644); err != nil {
		return err
	}
	for _, c := range h.commands {
		if c.hasPage() {
			if err := m.write(ctx, slices.Concat(words, []string{c.name}), c.summary); err != nil {
				return err
			}
		}
	}
	return nil
}
