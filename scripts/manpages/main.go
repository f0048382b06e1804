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
	var err error
	switch args := os.Args[1:]; {
	case len(args) == 2 && args[0] == "--markdown":
		err = printMarkdown(context.Background(), args[1])
	case len(args) == 3:
		err = walk(context.Background(), args[0], nil, "", func(path []string, summary string, h help) error {
			return os.WriteFile(filepath.Join(args[2], strings.Join(path, "-")+".1"), []byte(h.roff(path, summary, args[1])), 0o644)
		})
	default:
		fmt.Fprintln(os.Stderr, "usage: manpages BINARY VERSION DIRECTORY, or manpages --markdown BINARY")
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "manpages:", err)
		os.Exit(1)
	}
}

// walk calls visit for the command that words name, and then for its subcommands. summary is its line in its parent's help.
func walk(ctx context.Context, binary string, words []string, summary string, visit func(path []string, summary string, h help) error) error {
	path := slices.Concat([]string{filepath.Base(binary)}, words)
	text, err := exec.CommandContext(ctx, binary, slices.Concat([]string{"help"}, words)...).Output()
	if err != nil {
		return fmt.Errorf("get the help of %s: %w", strings.Join(path, " "), err)
	}
	h, err := parseHelp(string(text))
	if err != nil {
		return fmt.Errorf("read the help of %s: %w", strings.Join(path, " "), err)
	}
	if err := visit(path, summary, h); err != nil {
		return err
	}
	for _, c := range h.commands {
		if c.hasPage() {
			if err := walk(ctx, binary, slices.Concat(words, []string{c.name}), c.summary, visit); err != nil {
				return err
			}
		}
	}
	return nil
}
