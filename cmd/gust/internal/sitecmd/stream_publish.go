// SPDX-License-Identifier: Apache-2.0

// This file is "gust stream publish" and "gust stream bolt".

package sitecmd

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/multilang/component"
)

func newStreamBolt() *cobra.Command {
	return &cobra.Command{
		Use:     "bolt STREAM",
		Short:   "Run a multilang bolt that publishes its tuples to a stream",
		Long:    `Use this as the command of a bolt. It takes the stream's fields from each tuple by name.`,
		Example: "  command: gust stream bolt trades", Args: command.Usage(cobra.ExactArgs(1)),
		RunE: func(_ *cobra.Command, args []string) error {
			return component.Main(func(ctx context.Context, p component.Pipes) error {
				return component.ServeBolt(ctx, stream.NewBolt(args[0]), p)
			})
		},
	}
}

func newStreamPublish() *cobra.Command {
	return streamCommand(&cobra.Command{
		Use:   "publish STREAM",
		Short: "Publish rows from standard input",
		Long: `Reads one JSON object per line, and publishes each as a row. A missing field is null. The command
stops at the first invalid line, and all lines before that one are published.`,
		Example: `  echo '{"symbol": "ACME", "price": 12.5}' | gust stream publish trades`, Args: cobra.ExactArgs(1),
	}, func(c streamCall, args []string) error {
		p, err := c.client.Publish(c.Context(), args[0])
		if err != nil {
			return err
		}
		defer p.Close()
		// No signal ends a read of stdin, so it is left to a goroutine that ends with the process.
		in, copied := io.Pipe()
		go func() {
			_, err := bufio.NewReaderSize(struct{ io.Reader }{c.InOrStdin()}, 2*stream.MaxRow).WriteTo(copied)
			copied.CloseWithError(err)
		}()
		defer context.AfterFunc(c.Context(), func() { copied.CloseWithError(c.Context().Err()) })()
		n, err := publishLines(c.Context(), p, bufio.NewReaderSize(in, 4*stream.MaxRow))
		switch {
		case err != nil:
			return fmt.Errorf("%w; rows published: %d", err, n)
		case c.json:
			return termtext.PrintJSON(c.OutOrStdout(), map[string]any{"stream": args[0], "published": n})
		}
		return c.did(nil, fmt.Sprint(n, " published"), args[0])
	})
}

// publishLines flushes whenever it would have to wait for a line.
func publishLines(ctx context.Context, p *stream.Publisher, in *bufio.Reader) (published int, _ error) {
	for number, added := 1, 0; ; number++ {
		line, err := in.ReadSlice('\n')
		last, full := errors.Is(err, io.EOF), false
		if last {
			err = nil
		} else if errors.Is(err, bufio.ErrBufferFull) {
			err = fmt.Errorf("a row has at most %d bytes", stream.MaxRow)
		}
		if err == nil && len(bytes.TrimSpace(line)) > 0 {
			if full, err = addObject(p, line); err == nil {
				added++
			}
		}
		if rest, _ := in.Peek(in.Buffered()); full || err != nil || bytes.IndexByte(rest, '\n') < 0 {
			if err := p.Flush(ctx); err != nil {
				return published, err
			}
			published = added
		}
		if err != nil {
			return published, cmp.Or(ctx.Err(), fmt.Errorf("line %d: %w", number, err))
		}
		if last {
			return published, nil
		}
	}
}

func addObject(p *stream.Publisher, line []byte) (full bool, err error) {
	var object map[string]json.RawMessage
	if json.Unmarshal(line, &object) != nil || object == nil {
		return false, errors.New("not a JSON object")
	}
	values := make([]any, len(p.Schema))
	for i, f := range p.Schema {
		values[i] = object[f.Name]
		delete(object, f.Name)
	}
	for name := range object {
		return false, fmt.Errorf("the stream has no field %q", name)
	}
	return p.Add(values...)
}
