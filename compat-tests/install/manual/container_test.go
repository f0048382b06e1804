// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests the container image, as the compose file and as Helm charts use it.

package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	containerLogs = "cat /logs/workers-artifacts/words-*/*/worker.log"
	shmWarning    = "--shm-size"
)

func TestImageByTheComposeFile(t *testing.T) {
	im := newLab(t, "zookeeper", "nimbus", "supervisor", "ui", "client").buildImage()
	var compose struct {
		Services map[string]struct {
			Hostname                string
			Environment             map[string]string
			Command, Volumes, Tmpfs []string
			ReadOnly                bool   `yaml:"read_only"`
			ShmSize                 string `yaml:"shm_size"`
		}
		Networks map[string]struct {
			IPAM struct{ Config []struct{ Subnet string } }
		}
	}
	testbed.Must(t, yaml.Unmarshal(checkout(t, "packaging/container/compose.yaml"), &compose))
	services, containers := map[string]container{}, map[string]running{}
	for name, s := range compose.Services {
		c := container{host: s.Hostname, readOnly: s.ReadOnly, shm: strings.TrimSuffix(s.ShmSize, "b"), command: s.Command}
		if trusted := s.Environment["GUST_TRUSTED_NETWORKS"]; trusted != compose.Networks["default"].IPAM.Config[0].Subnet {
			t.Errorf("%s trusts %q, which is not the file's subnet", name, trusted)
		}
		c.env = im.trustLab()
		for _, volume := range s.Volumes {
			_, target, _ := strings.Cut(volume, "/") // a name may come first
			_, mount := im.volume("/"+target, 0o755)
			c.mounts = append(c.mounts, mount)
		}
		for _, tmpfs := range s.Tmpfs {
			_, mount := im.volume(strings.Split(tmpfs, ":")[0], 0o777|os.ModeSticky)
			c.mounts = append(c.mounts, mount)
		}
		services[name], containers[name] = c, im.run(c)
	}
	ui, supervisor := im.exec(containers["ui"]), im.exec(containers["supervisor"])
	ui.awaitOutput("curl -fsS http://ui:8080/api/v1/cluster/summary", `"supervisors": ?1`)
	expect(t, supervisor.run("ps -o user=,args= 1"), `^storm +storm supervisor`)

	submit := regexp.MustCompile(`docker run .*/app.jar:ro" gust (.*)`).FindSubmatch(checkout(t, "docs/operate/deploy.md"))
	im.run(container{host: "client", mounts: []string{im.jar + ":/app.jar:ro"}, command: strings.Fields(string(submit[1]))}).awaitExit(0)
	supervisor.awaitOutput(containerLogs, `words acked: 90`)

	// A process whose parent has ended is reaped when it ends.
	orphan := strings.TrimSpace(supervisor.run("sleep 1000 >/dev/null 2>&1 & echo $!"))
	expect(t, supervisor.run("ps -o ppid= "+orphan+"; kill "+orphan), `^ *1\n`)
	supervisor.awaitOutput("test ! -e /proc/"+orphan, "^$")

	// The container is stopped and replaced. Only its volumes stay.
	containers["supervisor"].signal(syscall.SIGTERM)
	if out := containers["supervisor"].awaitExit(0); strings.Contains(out, shmWarning) {
		t.Errorf("a warning although shm_size is set:\n%s", out)
	}
	im.exec(im.run(services["supervisor"])).awaitOutput(containerLogs, `(?s)spout closed.*cows restored: [1-9]\d.*words acked`)

	// The status of a daemon that is killed is that of the container.
	ui.try("kill -KILL $(pgrep --parent 1 --exact 'gust|storm')")
	containers["ui"].awaitExit(128 + int(syscall.SIGKILL))
}

// Charts replace the entry point, mount a read-only /conf, and may choose any uid. This one's storm.yaml names no directories.
func TestImageAsAHelmChartRunsIt(t *testing.T) {
	im := newLab(t, "zk", "nimbus-0", "supervisor-0", "job").buildImage()
	conf, _ := im.volume("/conf", 0o755)
	testbed.Must(t, os.WriteFile(filepath.Join(conf, "storm.yaml"), []byte("storm.zookeeper.servers: [zk]\nnimbus.seeds: [nimbus-0]\nnimbus.childopts: -Xmx1g\n"+
		"gust.trusted.networks: [10.0.0.0/8]\n"+
		"topology.state.provider: io.github.guststream.state.KeyValueStateProvider\n"), 0o644))
	pod := func(host string, command ...string) running {
		c := container{host: host, user: strconv.Itoa(nameless), readOnly: true, direct: true, command: command, mounts: []string{conf + ":/conf:ro", im.jar + ":/app.jar:ro"}}
		c.env = im.trustLab()
		for _, target := range []string{"/data", "/logs", "/tmp"} {
			_, mount := im.volume(target, 0o777)
			c.mounts = append(c.mounts, mount)
		}
		return im.run(c)
	}
	im.exec(pod("zk", "gust", "zookeeper"))
	im.exec(pod("nimbus-0", "storm", "nimbus", "-c", "storm.local.hostname=nimbus-0")).awaitOutput("storm list", "No topologies")
	pod("supervisor-0", "sh", "-c", "until storm list; do sleep 1; done").awaitExit(0)
	supervisor := pod("supervisor-0", "storm", "supervisor", "-c", "supervisor.slots.ports=[6800]")
	pod("job", "storm", "jar", "/app.jar", "com.example.WordCount", "words").awaitExit(0)
	inside := im.exec(supervisor)
	inside.awaitOutput("cat /logs/workers-artifacts/words-*/6800/worker.log", `words acked: 90`)
	inside.awaitOutput("gust state ls", `\nwords .*count`)
	inside.run("! touch /file; ps aux | grep -v grep | grep supervisor")
	expect(t, supervisor.Output(), `shared memory is small.*"size_mb": 64.*`+shmWarning)
	pod("job", "storm", "kill", "no-such-topology").awaitExit(1)
}

func TestImageEntryPoint(t *testing.T) {
	im := newLab(t, "one").buildImage()
	localDir := []string{"storm", "localconfvalue", "storm.local.dir"}
	empty, _ := im.volume("/conf", 0o755)
	own := filepath.Join(t.TempDir(), "storm.yaml")
	testbed.Must(t, os.WriteFile(own, []byte("storm.local.dir: /mine\n"), 0o644))
	for name, c := range map[string]struct {
		container
		status int
		want   string
	}{
		"any uid, read-only":    {container{user: "4711", readOnly: true, command: localDir}, 0, "/data"},
		"another data dir":      {container{env: []string{"STORM_DATA_DIR=/it's here"}, command: localDir}, 0, "/it's here"},
		"a mounted storm.yaml":  {container{mounts: []string{own + ":/conf/storm.yaml:ro"}, env: []string{"STORM_DATA_DIR=/x"}, command: localDir}, 0, "/mine"},
		"an unwritable /conf":   {container{mounts: []string{empty + ":/conf:ro"}, command: localDir}, 1, "cannot write /conf/storm.yaml"},
		"another program":       {container{command: []string{"sh", "-c", "id -u; id -u storm"}}, 0, "^0\n1000\n"},
		"Storm's path":          {container{command: []string{"/apache-storm/bin/storm", "version"}}, 0, `Storm \S+ \(/apache-storm\)`},
		"a terminal and Ctrl-C": {container{env: im.trustLab(), command: []string{"python3", "-c", pressCtrlC}}, 0, "status 0"},
		"no trusted networks":   {container{command: []string{"storm", "nimbus"}}, 1, `gust\.trusted\.networks: \[`},
		"two trusted networks": {
			container{env: []string{"GUST_TRUSTED_NETWORKS=10.1.0.0/16,fd00::/8"}, command: []string{"storm", "localconfvalue", "gust.trusted.networks"}},
			0, `10\.1\.0\.0/16.*fd00::/8`,
		},
	} {
		t.Log(name)
		c.host = "one"
		expect(t, im.run(c.container).awaitExit(c.status), c.want)
	}
}

// pressCtrlC is "docker run -it": gust is process 1 on a terminal, and one Ctrl-C has to end it in good order.
const pressCtrlC = `
import os, pty
pid, terminal = pty.fork()
if pid == 0:
    os.execvp("unshare", ["unshare", "--pid", "--fork", "--mount-proc", "setsid", "--ctty", "gust", "zookeeper"])
seen = b""
while b"listens" not in seen:
    seen += os.read(terminal, 4096)
os.write(terminal, b"\x03")
print("status", os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
`
