// SPDX-License-Identifier: Apache-2.0

// This file calls a Java topology through the DRPC server of gust dev.

package drpc

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

// limit is how long anything may take, including the start of a worker on a busy machine.
const limit = 3 * time.Minute

func startDev(t *testing.T, conf ...string) *gustcluster.Site {
	t.Helper()
	dev := gustcluster.NewDev(t, append(conf, gustcluster.StormWorkers)...)
	testbed.Must(t, dev.Start(t.Context()))
	return dev
}

func submit(t *testing.T, dev *gustcluster.Site, main, name string) {
	t.Helper()
	_, err := harness.Submit(t.Context(), dev.Dir, harness.Submission{Main: "org.gust.compat." + main, Args: []string{name, dev.Dir}})
	testbed.Must(t, err)
}

// get returns the status and the body of a call over HTTP.
func get(t *testing.T, host string, port int, path string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s:%d/drpc/%s", host, port, path), nil)
	testbed.Must(t, err)
	response, err := http.DefaultClient.Do(request)
	testbed.Must(t, err)
	body, err := io.ReadAll(response.Body)
	testbed.Must(t, err, response.Body.Close())
	return fmt.Sprint(response.StatusCode, " ", string(body))
}

// client runs "storm drpc-client" with the conf that gust dev has written, and returns its output.
func client(t *testing.T, dev *gustcluster.Site, args ...string) string {
	t.Helper()
	binary := testbed.Gust(t)
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, append([]string{"storm", "drpc-client"}, args...)...)
	cmd.Env = append(os.Environ(), "STORM_CONF_DIR="+filepath.Join(dev.Dir, "dev", "conf"))
	out, _ := cmd.CombinedOutput() // the status is part of the result
	return fmt.Sprint(cmd.ProcessState.ExitCode(), " ", string(out))
}

func want(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("got %q, want %q in it", got, part)
		}
	}
}

func TestLinearTopologyNeedsNoConf(t *testing.T) {
	dev := startDev(t)
	submit(t, dev, "DrpcLinear", "shout")
	want(t, client(t, dev, "-f", "shout", "a", "ä b"), "0 shout \"a\" => \"a!\"\nshout \"ä b\" => \"ä b!\"\n")
	want(t, client(t, dev, "shout", "a", "shout", "", "--json"), `{"function":"shout","args":"","result":"!"}`)
	want(t, client(t, dev, "shout", "fail"), "1 ", "FAILED_REQUEST: Request failed")
	text, err := os.ReadFile(filepath.Join(dev.Dir, "dev", "conf", "storm.yaml"))
	testbed.Must(t, err)
	conf, err := config.ParseYAML(text)
	testbed.Must(t, err)
	want(t, get(t, "127.0.0.1", int(conf.Int(config.DrpcHttpPort, 3774)), "shout/web"), "200 web!")
}
