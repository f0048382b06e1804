// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows docs/develop/projects.md.

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestProjectsPage(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "develop", "projects.md"))
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != 2 || strings.Count(blocks[0][1], "\n") != 5 {
		t.Fatalf("the page should have five commands for Python, and a block for Go: %q", blocks)
	}
	goEnv, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir: filepath.Join("testdata", "projects"), RequireExplicitExec: true,
		Setup: func(env *testscript.Env) error {
			caches := strings.Split(string(goEnv), "\n")
			four, fifth, _ := strings.Cut(blocks[0][1], "&\n")
			env.Vars = append(env.Vars, "GOCACHE="+caches[0], "GOMODCACHE="+caches[1], "GOPROXY=off", "GOFLAGS=-trimpath", "CGO_ENABLED=0",
				"FOUR="+four, "FIFTH="+fifth, "GO_BLOCK="+blocks[1][1], "PYENV_ROOT="+os.Getenv("PYENV_ROOT"))
			testbed.Wheel(t, filepath.Join(env.WorkDir, "wheels"), "greeting", "TEXT = 'hello from a wheel'")
			err := setupScript(env)
			env.Vars = append(env.Vars, "STORM_HOME=", "XDG_CACHE_HOME="+filepath.Join(env.WorkDir, "cache"))
			return err
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"await": await, "pidsgone": pidsgone},
	})
}
