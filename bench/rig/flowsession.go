// SPDX-License-Identifier: Apache-2.0

// This file runs several jobs in one JVM, so that the earlier ones warm it up.

package rig

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
)

// Job runs a job with the given arguments.
type Job func(args ...any) (Outcome, error)

// Session starts a program, and ends it when use returns. The program reads the arguments of each job as a line, and ends the output of
// that job with its line "measured".
func (p *FlowPrograms) Session(ctx context.Context, argv []string, use func(Job) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var faults bytes.Buffer
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.Stderr = p.Dir, &faults
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return fmt.Errorf("connect to %s: %w", argv[0], err)
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", argv[0], err)
	}
	lines := bufio.NewScanner(out)
	err := use(func(args ...any) (o Outcome, err error) {
		fmt.Fprintln(in, args...) // if the program has ended, so has its output
		for lines.Scan() {
			if last, err := o.read(lines.Text()); last || err != nil {
				return o, err
			}
		}
		return o, fmt.Errorf("%s has ended during the job %v", strings.Join(argv, " "), args)
	})
	cancel()
	_ = cmd.Wait() // it has been killed
	if err != nil {
		return fmt.Errorf("%w\n%s", err, faults.Bytes())
	}
	return nil
}
