// SPDX-License-Identifier: Apache-2.0

// This file lints and renders the chart, without a cluster.

package kubernetes

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/internal/testbed"
)

const chart = "../../../packaging/helm/gust"

func helmProgram(t *testing.T) string {
	t.Helper()
	testbed.Input(chart)
	return filepath.Join(testbed.NeedPart(t, "build/helm", "make helm"), "bin", "helm")
}

// helm runs a command that needs no cluster. The values are merged into a list of trusted networks.
func helm(t *testing.T, values string, args ...string) (string, error) {
	t.Helper()
	return helmWithOnly(t, values, append(args, "--values", "testdata/trusted.yaml")...)
}

func helmWithOnly(t *testing.T, values string, args ...string) (string, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "values.yaml")
	testbed.Must(t, os.WriteFile(file, []byte(values), 0o600))
	cmd := exec.CommandContext(t.Context(), helmProgram(t), append(args, chart, "--values", file)...)
	cmd.Env = append(cmd.Environ(), "KUBECONFIG="+os.DevNull)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// object has the parts of a manifest that the tests look at.
type object struct {
	Kind     string
	Metadata struct {
		Name        string
		Annotations map[string]string
	}
	Data map[string]string
	Spec struct {
		Template struct {
			Metadata struct{ Annotations map[string]string }
			Spec     struct {
				Containers []struct{ Command, Args []string }
				Volumes    []struct {
					Secret struct {
						Name string `yaml:"secretName"`
					}
				}
			}
		}
	}
}

func (o object) secrets() (names []string) {
	for _, volume := range o.Spec.Template.Spec.Volumes {
		if volume.Secret.Name != "" {
			names = append(names, volume.Secret.Name)
		}
	}
	return names
}

// render returns the chart's objects by "Kind/name".
func render(t *testing.T, values string) map[string]object {
	t.Helper()
	text, err := helm(t, "image: gust\n"+values, "template", "gust")
	if err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	objects := map[string]object{}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var o object
		err := decoder.Decode(&o)
		if errors.Is(err, io.EOF) {
			return objects
		}
		testbed.Must(t, err)
		objects[o.Kind+"/"+o.Metadata.Name] = o
	}
}

const everything = `
secureSecret: gust-secure
supervisorSecret: gust-supervisor
secrets: [sites]
drpc: {enabled: true}
gateway: {enabled: true}
zookeeper: {servers: [a, b, c]}
config: {gust.site.name: eu, topology.max.spout.pending: 10000000}
topologies:
  - {name: My_Words, image: words, path: /app/words.jar, mainClass: Words, args: ["$(HOME) 'x'"], config: {a.b: "true"}}
  - {name: flow, image: flow, path: /app/flow}
`

func TestTheChartPassesLint(t *testing.T) {
	t.Parallel()
	for _, values := range []string{"", everything, "zookeeper: {replicas: 3}"} {
		if text, err := helm(t, "image: gust\n"+values, "lint", "--strict"); err != nil {
			t.Errorf("%v: %s", err, text)
		}
	}
}

func TestTheChartsConfSuitsGust(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "storm.yaml")
	conf := render(t, "config: {topology.max.spout.pending: 10000000}")["ConfigMap/gust"].Data["storm.yaml"]
	testbed.Must(t, os.WriteFile(file, []byte(conf), 0o600))
	out, err := exec.CommandContext(t.Context(), testbed.Gust(t), "doctor", file, "--offline", "--daemons", "none").CombinedOutput()
	if err != nil || !strings.Contains(conf, "pending: 10000000\n") {
		t.Errorf("%v: %s\n%s", err, out, conf)
	}
}

func TestValuesChooseTheObjects(t *testing.T) {
	t.Parallel()
	plain := render(t, "")
	full := render(t, everything)
	for name, inPlain := range map[string]bool{"StatefulSet/gust-zookeeper": true, "StatefulSet/gust-drpc": false, "Service/gust-gateway": false} {
		_, isInPlain := plain[name]
		_, isInFull := full[name]
		if isInPlain != inPlain || isInFull == inPlain {
			t.Errorf("%s is rendered by default: %t, and with the other values: %t", name, isInPlain, isInFull)
		}
	}
	var commands []string
	for _, o := range full {
		if o.Kind == "Job" {
			commands = append(commands, strings.Join(o.Spec.Template.Spec.Containers[0].Command[2:], "|"))
		}
	}
	slices.Sort(commands)
	want := []string{
		"gust|submit|/topology/flow|--name|flow|--if-changed",
		`storm|jar|--if-changed|-c|a.b="true"|/topology/words.jar|Words|$$(HOME) 'x'`,
	}
	if !slices.Equal(commands, want) {
		t.Errorf("the Jobs run %q", commands)
	}
}

func TestOnlyTheGatewayHasTheSitesKey(t *testing.T) {
	t.Parallel()
	objects := render(t, "gateway: {enabled: true}\nsecrets: [site, site2]\nconfig: {gust.site.name: eu, gust.site.key: /secrets/site/eu.key}")
	for daemon, want := range map[string][]string{"gateway": {"site", "site2"}, "nimbus": {"site2"}, "supervisor": {"site2"}} {
		if secrets := objects["StatefulSet/gust-"+daemon].secrets(); !slices.Equal(secrets, want) {
			t.Errorf("the %s has the Secrets %q, want %q", daemon, secrets, want)
		}
	}
}

func TestOnlyTheSupervisorsHaveTheirSecret(t *testing.T) {
	t.Parallel()
	for values, ofSupervisors := range map[string]string{"secureSecret: all": "all", "secureSecret: all\nsupervisorSecret: own": "own"} {
		objects := render(t, values)
		for daemon, want := range map[string]string{"nimbus": "all", "zookeeper": "all", "ui": "all", "supervisor": ofSupervisors} {
			if secrets := objects["StatefulSet/gust-"+daemon].secrets(); !slices.Equal(secrets, []string{want}) {
				t.Errorf("with %q, the %s has the Secrets %q", values, daemon, secrets)
			}
		}
		notes, err := helm(t, "image: gust\n"+values, "install", "gust", "--dry-run=client")
		if err != nil || strings.Contains(notes, "\nWARNING: Every topology") != (ofSupervisors == "all") {
			t.Errorf("with %q: %v, and the notes end with: %s", values, err, notes[max(len(notes)-500, 0):])
		}
	}
}

func TestAChangeRestartsOnlyTheDaemonsThatItConcerns(t *testing.T) {
	t.Parallel()
	before := render(t, "")
	for values, want := range map[string][]string{
		"supervisor: {replicas: 5}":                       nil,
		"config: {topology.workers: 2}":                   {"nimbus", "supervisor"},
		"config: {gust.trusted.networks: [10.0.0.0/8]}":   {"zookeeper", "nimbus", "supervisor"},
		"config: {storm.zookeeper.session.timeout: 9000}": {"zookeeper", "nimbus", "supervisor"},
	} {
		after := render(t, values)
		restarted := slices.DeleteFunc([]string{"zookeeper", "nimbus", "supervisor"}, func(daemon string) bool {
			name := "StatefulSet/gust-" + daemon
			return before[name].Spec.Template.Metadata.Annotations["checksum/conf"] == after[name].Spec.Template.Metadata.Annotations["checksum/conf"]
		})
		if !slices.Equal(restarted, want) {
			t.Errorf("%s restarts %v", values, restarted)
		}
	}
}

func TestAChangedTopologyChangesAnObjectThatIsNoHook(t *testing.T) {
	t.Parallel()
	digest := func(image string) string {
		objects := render(t, "topologies: [{name: words, image: "+image+", path: /words/words.yaml}]")
		return objects["ConfigMap/gust"].Metadata.Annotations["checksum/topologies"]
	}
	if first := digest("one"); first == digest("two") {
		t.Errorf("two images of a topology both give the digest %q", first)
	}
}

func TestBadValuesAreNamed(t *testing.T) {
	t.Parallel()
	const flow = "{name: a, image: a, path: /a}"
	for values, want := range map[string]string{
		"supervisors: {replicas: 3}":                         "supervisors",
		"supervisor: {replica: 3}":                           "'replica'",
		"supervisor: {replicas: three}":                      "/supervisor/replicas",
		"supervisor: {stateMemory: 1GB}":                     "/supervisor/stateMemory",
		"supervisor: {stateMemory: 4.9Gi}":                   "raise supervisor.resources.limits.memory",
		"supervisor: {slots: 6}":                             "need 5632Mi, but the memory limit is 5Gi",
		"zookeeper: {replicas: 4}":                           "choose an odd number",
		"zookeeper: {replicas: 3, servers: [a]}":             "remove it or zookeeper.replicas",
		"secureSecret: a\nsupervisorSecret: b\nsecrets: [a]": "must not list a",
		"userId: root":                                       "/userId",
		"ui: {ingress: {enabled: true}}":                     "ui.ingress.host",
		"podLabels: {app.kubernetes.io/name: a}":             "podLabels must not have",
		"supervisor: {replicas: 1}":                          "keyed state needs 2",
		"config: {gust.state.copies: 3}":                     "keyed state needs 4",
		"config: {gust.state.erasure: 4-of-6}":               "keyed state needs 7",
		"config: {nimbus.seeds: [a]}":                        "set the value nimbus.replicas",
		"config: {ui.port: 80}":                              "must not have ui.port",
		"supervisorSecret: own":                              "needs secureSecret",
		"gateway: {enabled: true}":                           "gust.site.name",
		"topologies: [{name: a, image: a}]":                  "'path'",
		"topologies: [{name: a, image: a, path: /a.jar}]":    "needs a mainClass",
		"topologies: [{name: a, image: a, path: /a.yaml}]":   "a directory of its own",
		"topologies: [" + flow + ", " + flow + "]":           "has a twice",
		"topologies: [{name: a b, image: a, path: /flow}]":   "/topologies/0/name",
	} {
		if text, err := helm(t, "image: gust\n"+values, "template", "gust"); err == nil || !strings.Contains(text, want) {
			t.Errorf("%s: %v, and no %q in: %.300s", values, err, want, text)
		}
	}
	if text, err := helm(t, "", "template", "gust"); err == nil || !strings.Contains(text, "--set image=") {
		t.Errorf("without an image: %v: %.300s", err, text)
	}
}
