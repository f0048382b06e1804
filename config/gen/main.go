// SPDX-License-Identifier: Apache-2.0

// This file reads the keys and writes or checks what is made from them.

package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
)

func main() {
	check := flag.Bool("check", false, "compare, do not write")
	root := flag.String("root", ".", "root directory of the module")
	flag.Parse()
	if err := run(*root, *check); err != nil {
		fmt.Fprintln(os.Stderr, "gen:", err)
		os.Exit(1)
	}
}

func run(root string, check bool) error {
	t, err := readTable(filepath.Join(root, "config", "keys.yaml"), filepath.Join(root, "config", "gust.yaml"))
	if err != nil {
		return err
	}
	if err := findReaders(root, t.Keys); err != nil {
		return err
	}
	if err := readYAML(filepath.Join(root, "config", "support.yaml"), &t.support); err != nil {
		return err
	}
	if err := t.support.classify(t.Keys); err != nil {
		return fmt.Errorf("config/support.yaml: %w", err)
	}
	code, err := goSource(t)
	if err != nil {
		return err
	}
	compatibility := filepath.Join(root, "docs", "start", "compatibility.md")
	summary, err := t.support.compatibility(compatibility)
	if err != nil {
		return err
	}
	for _, out := range []struct {
		path string
		data []byte
	}{
		{filepath.Join(root, "config", "keys_gen.go"), code},
		{filepath.Join(root, "docs", "reference", "config.md"), page(t)},
		{compatibility, summary},
	} {
		have, err := os.ReadFile(out.path)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("read the last version: %w", err)
		}
		if bytes.Equal(have, out.data) {
			continue
		}
		if check {
			return fmt.Errorf("%s is out of date: run go run ./config/gen", out.path)
		}
		if err := os.MkdirAll(filepath.Dir(out.path), 0o755); err != nil {
			return fmt.Errorf("make directory: %w", err)
		}
		if err := os.WriteFile(out.path, out.data, 0o644); err != nil {
			return fmt.Errorf("write: %w", err)
		}
	}
	return nil
}
