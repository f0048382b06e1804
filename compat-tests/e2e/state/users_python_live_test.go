// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has two users submit the project of "gust new python" with the same dependency.

package state

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestPythonEnvironmentsOfTwoUsers(t *testing.T) {
	binary := testbed.Gust(t)
	create := exec.CommandContext(t.Context(), binary, "new", "python", "words")
	create.Dir = t.TempDir()
	noFault(t, create.Run())
	project := filepath.Join(create.Dir, "words")
	wheel := testbed.Wheel(t, project, "greeting", "print('imported', __file__)")
	code, err := os.ReadFile(project + "/resources/wordcount.py")
	noFault(t, err, os.WriteFile(project+"/resources/wordcount.py", append(code, "import greeting\n"...), 0o600),
		os.WriteFile(project+"/requirements.txt", []byte("--no-index\n"+filepath.Base(wheel)), 0o600))

	s := newShared(t, nil, "one")
	noFault(t, s.site.PutBlob(s.ctx, "words", []byte("a blob"), false))
	for _, certificate := range []string{"user-nobody", "user-daemon"} {
		if out, err := s.submitAs(certificate, project+"/topology.yaml"); err != nil {
			t.Fatalf("submit as %s: %v\n%s", certificate, err, out)
		}
	}
	var workers []gustcluster.Worker
	s.await("two workers", func() bool {
		workers, _ = s.site.Workers()
		return len(workers) == 2
	})
	for _, w := range workers {
		owner, other := "nobody", "daemon"
		if strings.HasPrefix(w.Topology, "user-daemon") {
			owner, other = other, owner
		}
		var imported []string
		s.await("the counts of "+owner, func() bool {
			log, _ := os.ReadFile(s.logs(w) + "/worker.log")
			imported = regexp.MustCompile(`imported (\S+/greeting\.py)`).FindStringSubmatch(string(log))
			return imported != nil && strings.Contains(string(log), "'cow': ")
		})
		var installed syscall.Stat_t
		noFault(t, syscall.Stat(imported[1], &installed))
		if int(installed.Uid) != s.user(owner).UID {
			t.Errorf("%s imports %s, which belongs to user %d", owner, imported[1], installed.Uid)
		}
		if err := s.open(other, imported[1], os.O_RDONLY); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s opens the package of %s: %v", other, owner, err)
		}
	}
}
