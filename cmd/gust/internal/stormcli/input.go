// SPDX-License-Identifier: Apache-2.0

// This file lets Ctrl-C interrupt a command that waits for standard input.

package stormcli

import (
	"context"
	"io"
)

// Interruptible returns a reader of in whose reads fail when ctx ends. A read of a terminal cannot be cancelled, so a goroutine stays
// blocked in it until the process exits.
func Interruptible(ctx context.Context, in io.Reader) io.Reader {
	reader, writer := io.Pipe()
	stop := context.AfterFunc(ctx, func() { writer.CloseWithError(ctx.Err()) })
	go func() {
		defer stop()
		_, err := io.Copy(writer, in)
		writer.CloseWithError(err)
	}()
	return reader
}
