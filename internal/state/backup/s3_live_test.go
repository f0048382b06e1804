// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file makes exports on a real S3-compatible server.

package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/state/s3"
	"github.com/gust-stream/gust/internal/testbed/s3test"
)

func TestOnS3(t *testing.T) {
	if !s3test.Isolated(t) {
		return
	}
	env, ctx := s3test.Start(t), t.Context()
	open := func(prefix string, env map[string]string) Store {
		for name, value := range env {
			t.Setenv(name, value)
		}
		store, err := Open(ctx, "s3://"+s3test.Bucket+"/"+prefix, s3.Options{})
		noError(t, err)
		return store
	}
	testSeries(t, open("with space+and=ü/words/", env), 300<<10)

	store := open("many", env)
	var puts errgroup.Group
	puts.SetLimit(8)
	const count = 1010 // more than a page of a listing
	for i := range count {
		puts.Go(func() error { return store.Put(ctx, strconv.Itoa(i), []byte("four")) })
	}
	noError(t, puts.Wait())
	if files := listing(t, store); len(files) != count || files["7"] != 4 {
		t.Errorf("%d files are listed", len(files))
	}
	if err := store.ReadAt(ctx, "absent", make([]byte, 1), 0); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file gives %v", err)
	}
	if err := store.ReadAt(ctx, "7", make([]byte, 3), 2); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a short file gives %v", err)
	}

	wrong := maps.Clone(env)
	wrong["AWS_SECRET_ACCESS_KEY"] = "not-the-secret"
	_, err := randomStates(1, 10).export(ctx, open("denied", wrong), "words", ExportOptions{})
	if text := fmt.Sprint(err); !strings.Contains(text, "SignatureDoesNotMatch") || strings.Contains(text, "not-the-secret") {
		t.Errorf("a wrong secret gives %v", err)
	}
}
