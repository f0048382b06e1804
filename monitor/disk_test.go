// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestADaemonWhoseDiskHangsIsNotReady(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	disk := testbed.NewPowerDisk(t)
	s := New(ConfigFrom(config.Conf{}, config.GustMetricsDevPort), zap.NewNop())
	s.add(daemon{name: "test", directories: map[string]string{"local": disk.Dir}})
	s.Started()
	await := func(code int, text string) {
		t.Helper()
		testbed.Until(t, "the answer "+text, func() bool {
			w := httptest.NewRecorder()
			s.route(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/health/ready", nil))
			return w.Code == code && strings.Contains(w.Body.String(), text)
		})
	}
	await(http.StatusOK, "ready")
	thaw := disk.Freeze()
	await(http.StatusServiceUnavailable, "the disk of the directory local does not answer")
	thaw()
	await(http.StatusOK, "ready")
}
