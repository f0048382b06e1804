// SPDX-License-Identifier: Apache-2.0

// This file tests the active gateway's end of a handover with malformed input.

package stream

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

func FuzzHandover(f *testing.F) {
	const offered = `{"name":"notes","id":"A"}` + "\n"
	for _, text := range []string{
		`{"name":"../notes"}`, offered + `{"file":"../../escaped","data":"AA=="}` + "\n{}\n", offered + `{"file":"terms","data":"AA=="}` + "\n{}\n",
		offered + `{"file":"terms","da`, offered + "{}\n",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		dir := t.TempDir()
		h := NewHub(Config{Site: "eu", Dir: filepath.Join(dir, "streams")}, nil, zap.NewNop())
		testbed.Must(t, h.load(t.Context()))
		conn, _ := net.Pipe()
		stored, err := h.TakeOver(t.Context(), sitestore.GatewayID{}, &script{Conn: conn, in: strings.NewReader(text)})
		inside, _ := os.ReadDir(h.cfg.Dir)
		beside, _ := os.ReadDir(dir)
		if stored != "" || err == nil || len(inside) > 0 || len(beside) > 1 {
			t.Errorf("stored %q with the error %v, and left %v and %v", stored, err, inside, beside)
		}
	})
}
