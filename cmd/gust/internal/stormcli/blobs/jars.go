// SPDX-License-Identifier: Apache-2.0

// This file downloads the JARs of a topology for an analysis.

package blobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/thrift/storm"
)

// SaveJar stores a blob with a topology's code in a file. Its errors are explained already.
func (c Client) SaveJar(ctx context.Context, key, path string) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	if c.Progress == nil {
		c.Progress = io.Discard
	}
	err = c.Download(ctx, key, func() (io.Writer, error) { return file, nil })
	if _, denied := errors.AsType[*storm.AuthorizationException](err); denied {
		err = fmt.Errorf("you may not download %s (%w); run this as the topology's owner or as an administrator", key, stormcli.Explain(err))
	} else if err != nil {
		err = fmt.Errorf("download %s: %w", key, stormcli.Explain(Explain(key, err)))
	}
	return errors.Join(err, file.Close())
}
