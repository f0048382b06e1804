// SPDX-License-Identifier: Apache-2.0

// This file builds and runs the programs of the dataflow rows, each time in a process of its own.

package rig

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// FlowPrograms builds each program when it is first needed.
type FlowPrograms struct {
	// Dir has the programs and what they write.
	Dir   string
	site  *Site
	built map[string]bool
}

// NewFlowPrograms builds nothing yet.
func (s *Site) NewFlowPrograms() *FlowPrograms {
	return &FlowPrograms{Dir: filepath.Join(s.Dir, "flow"), site: s, built: map[string]bool{}}
}

func (p *FlowPrograms) build(ctx context.Context, output string, argv ...string) error {
	if p.built[output] {
		return nil
	}
	if err := os.MkdirAll(p.Dir, 0o755); err != nil {
		return fmt.Errorf("create a directory for programs: %w", err)
	}
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir = filepath.Join(p.site.Root, "bench")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("run %s: %w\n%s", strings.Join(argv, " "), err, out)
	}
	p.built[output] = true
	return nil
}

// Go returns the path of the program in a directory of the checkout, such as "examples/ysb".
func (p *FlowPrograms) Go(ctx context.Context, dir string) (string, error) {
	program := filepath.Join(p.Dir, filepath.Base(dir))
	return program, p.build(ctx, program, "go", "build", "-o", program, "github.com/gust-stream/gust/"+dir)
}

// Java returns the command line that runs a main class of bench/flow/java with options for the JVM.
func (p *FlowPrograms) Java(ctx context.Context, class string, options ...string) ([]string, error) {
	flink, err := testbed.Find("GUST_FLINK", filepath.Join("build", "flink"), "kafka", "make flink")
	if err != nil {
		return nil, err
	}
	jars := filepath.Join(flink, "core")
	if class == "FlinkKafka" {
		jars = filepath.Join(flink, "kafka")
	}
	classes, sources := filepath.Join(p.Dir, class), filepath.Join("flow", "java")
	err = p.build(ctx, classes, filepath.Join(filepath.Dir(p.site.Java), "javac"), "-proc:none", "-d", classes, "-cp", filepath.Join(jars, "*"),
		"-sourcepath", sources, filepath.Join(sources, class+".java"))
	argv := append([]string{p.site.Java}, options...)
	return append(argv, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-Ddir="+p.Dir, "-Djava.io.tmpdir="+p.Dir,
		"-cp", classes+":"+filepath.Join(jars, "*"), class), err
}

// Outcome describes one run of a program.
type Outcome struct {
	// Events, Seconds and CPUSeconds are those of the program's line "measured EVENTS SECONDS CPU". Without that line, Events is 0 and the
	// times are those of the whole process.
	Events, Seconds, CPUSeconds float64
	// Result is the last other line of the output.
	Result string
}

// Run runs a program to its end.
func (p *FlowPrograms) Run(ctx context.Context, argv ...string) (o Outcome, err error) {
	var out, faults bytes.Buffer
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = p.Dir, &out, &faults
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return o, fmt.Errorf("start %s: %w", argv[0], err)
	}
	err = cmd.Wait()
	o.Seconds = time.Since(began).Seconds()
	if err != nil {
		return o, fmt.Errorf("run %s: %w\n%s", strings.Join(argv, " "), err, faults.Bytes())
	}
	o.CPUSeconds = (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
	for line := range strings.Lines(out.String()) {
		if _, err := o.read(strings.TrimSpace(line)); err != nil {
			return o, err
		}
	}
	return o, nil
}

// read takes a line of the output, and reports whether it is the line "measured".
func (o *Outcome) read(line string) (measured bool, err error) {
	if !strings.HasPrefix(line, "measured ") {
		o.Result = line
		return false, nil
	}
	if _, err := fmt.Sscanf(line, "measured %g %g %g", &o.Events, &o.Seconds, &o.CPUSeconds); err != nil {
		return true, fmt.Errorf("read the line %q: %w", line, err)
	}
	return true, nil
}
