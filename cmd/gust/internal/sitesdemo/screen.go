// SPDX-License-Identifier: Apache-2.0

// This file has what the views of both demos share.

package sitesdemo

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/monitor"
)

// draw prints the frames that next returns, until ctx ends or a frame is the last. It prints one each second on a terminal, and
// otherwise every five seconds.
func draw(ctx context.Context, out io.Writer, next func() (lines []string, last bool, err error)) error {
	pause := 5 * time.Second
	erase := ""
	if isTerminal(out) {
		pause = time.Second
		erase = "\x1b[H\x1b[2J"
	}
	for clock.Wait(ctx, pause) == nil {
		lines, last, err := next()
		if err != nil {
			return err
		}
		fmt.Fprint(out, erase)
		if err := termtext.PrintLines(out, lines); err != nil || last {
			return err
		}
	}
	return nil
}

func isTerminal(out io.Writer) bool {
	file, ok := out.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// problemLines returns a line for each problem that is more than a notice.
func problemLines(problems []monitor.Problem) (lines []string) {
	for i := range problems {
		if p := &problems[i]; p.Severity != monitor.Notice {
			lines = append(lines, termtext.Linef("%s: %s", p.Severity, p.What))
		}
	}
	return lines
}
