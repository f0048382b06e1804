// SPDX-License-Identifier: Apache-2.0

// This file lists how each subcommand of storm is compared with Storm's class, and checks that the list is complete.

package client

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// comparison is a command line that Storm's class runs first, and then gust's storm. In its texts, <dir> stands for a directory of the
// test, <id> for the id of the topology shout, <jar> for that topology's JAR and <code> for its stormcode.ser.
type comparison struct {
	line string
	// class is what Storm's script runs. It gets the line without the first word, unless it is followed by arguments here.
	class string
	// status is the exit status that both must have.
	status int
	// given is a line that gust's storm runs before each of the two, and that may fail.
	given string
	// anyOrder is set if Storm prints the lines in the order of a hash table.
	anyOrder bool
	// except is the difference that the manual lists, if the outputs differ. gust's output must then match the pattern prints.
	except, prints string
}

// These quote docs/reference/storm-command.md.
const (
	ownMessages  = "print their outcome instead of Storm's log messages"
	printsJSON   = "They print JSON with Thrift's field names"
	refusesUsage = "exit with status 2 for an unknown option or a surplus argument"
)

// idleComparisons need a cluster without topologies.
func idleComparisons() []comparison {
	const (
		create = "blobstore create one -f <dir>/one -a o::rwa"
		remove = "blobstore delete one"
	)
	return []comparison{
		{line: "version", class: "org.apache.storm.utils.VersionInfo"},
		{line: "jar <jar> org.apache.storm.utils.VersionInfo", class: "org.apache.storm.utils.VersionInfo"},
		{line: "jar <jar> org.apache.storm.command.Blobstore unknown --storm-server-classpath", class: "Blobstore unknown", status: 1},
		{line: "shell <dir>/health echo word", class: "ShellSubmission <dir>/one echo word"},
		{line: "localconfvalue nimbus.seeds", class: "ConfigValue"},
		{line: "localconfvalue topology.message.timeout.secs", class: "ConfigValue"},
		{line: "localconfvalue no.such.key", class: "ConfigValue"},
		{line: "remoteconfvalue nimbus.thrift.port", class: "ConfigValue"},
		{line: "list", class: "ListTopologies"},
		{line: "list surplus", class: "ListTopologies", except: refusesUsage, prints: `^$`},
		{line: "get-errors nope", class: "GetErrors"},
		{line: "activate nope", class: "Activate", status: 1},
		{line: "deactivate nope", class: "Deactivate", status: 1},
		{line: "rebalance nope", class: "Rebalance", status: 1},
		{line: "kill nope", class: "KillTopology", status: 1},
		{line: "monitor nope", class: "Monitor", status: 1},
		{line: "set_log_level nope -l ROOT=WARN:0", class: "SetLogLevel", status: 1},
		{line: "upload-credentials nope user sesame", class: "UploadCredentials", status: 1},

		{line: create, class: "Blobstore", given: remove, except: ownMessages, prints: `^Successfully created one\n$`},
		{line: create, class: "Blobstore", status: 1, except: ownMessages, prints: `^$`},
		{line: "blobstore cat one", class: "Blobstore"},
		{line: "blobstore update one -f <dir>/one", class: "Blobstore"},
		{line: "blobstore set-acl one -s u:someone:rwa,o::r", class: "Blobstore"},
		{line: "blobstore list one nope", class: "Blobstore"},
		{line: "blobstore replication --read one", class: "Blobstore"},
		{line: "blobstore replication --update one -r 2", class: "Blobstore", status: 1},
		{line: "node-health-check", class: "HealthCheck", status: 1, except: ownMessages, prints: `check: `},
		// The script succeeds once this file exists.
		{line: "node-health-check", class: "HealthCheck", given: "blobstore cat one -f <dir>/healthy", except: ownMessages, prints: `check: `},
		{line: remove, class: "Blobstore", given: create},
		{line: remove, class: "Blobstore", status: 1},
		{line: "blobstore cat one", class: "Blobstore", status: 1},
		{line: "blobstore update one -f <dir>/one", class: "Blobstore", status: 1},

		{line: "heartbeats get /workerbeats/nope", class: "Heartbeats", except: ownMessages, prints: `^No Heartbeats found\n$`},
		{line: "admin remove_corrupt_topologies", class: "AdminCommands", except: ownMessages, prints: `^No topology is corrupt\.\n$`},
		{line: "admin print_topo nope", class: "AdminCommands", status: 3, except: printsJSON, prints: `^$`},
		{line: "kill_workers", class: "KillWorkers", except: ownMessages, prints: `^No worker is running in `},
	}
}

// busyComparisons need the topology shout, which serves the DRPC function of that name and has reported an error.
func busyComparisons() []comparison {
	return []comparison{
		{line: "drpc-client -f shout a b", class: "BasicDrpcClient"},
		{line: "drpc-client shout a shout fail", class: "BasicDrpcClient", status: 1},
		{line: "list", class: "ListTopologies"},
		{line: "get-errors shout", class: "GetErrors"},
		{line: "monitor shout", class: "Monitor", anyOrder: true},
		{line: "monitor shout -m nope", class: "Monitor", status: 1, anyOrder: true},
		{line: "blobstore list", class: "Blobstore", anyOrder: true},
		{line: "set_log_level shout -l org.gust=DEBUG:30", class: "SetLogLevel", except: ownMessages, prints: `^Log levels sent to topology shout\n$`},
		{line: "upload-credentials shout user sesame", class: "UploadCredentials", except: ownMessages, prints: `^Uploaded new credentials to topology shout\n$`},
		{line: "admin creds <id>", class: "AdminCommands", anyOrder: true},
		{line: "admin print_topo <code>", class: "AdminCommands", except: printsJSON, prints: `"spouts": `},
		{line: "admin print_super", class: "AdminCommands", except: printsJSON, prints: `"hostname": "localhost"`},
		{line: "admin print_assignment", class: "AdminCommands", except: printsJSON, prints: `"executor_node_port": `},
		{line: "heartbeats list /storms", class: "Heartbeats", except: ownMessages, prints: `^shout-\S+\n$`},
		{line: "deactivate shout", class: "Deactivate", given: "activate shout"},
		{line: "activate shout", class: "Activate", given: "deactivate shout"},
		{line: "rebalance shout -w 0", class: "Rebalance"},
		{line: "rebalance shout -e nope=1", class: "Rebalance", status: 1},
		{line: "kill shout -w 600", class: "KillTopology"},
		{line: "kill nope shout -w 600 -i", class: "KillTopology", status: 1},
	}
}

// notCompared returns the other subcommands, each with the reason.
func notCompared() map[string]string {
	const (
		daemon   = "a daemon runs until a signal, and the manual lists its exit status"
		missing  = "gust does not provide it"
		ofScript = "Storm's script prints it without a class, and the manual lists the difference"
		help     = "it describes gust's own options"
	)
	return map[string]string{
		"nimbus": daemon, "supervisor": daemon, "ui": daemon, "logviewer": daemon, "drpc": daemon, "dev-zookeeper": daemon,
		"pacemaker": missing, "sql": missing, "repl": missing,
		"classpath": ofScript, "server_classpath": ofScript,
		"help": help, "admin help": help, "completion": help,
		"admin zk_cli": "the shell is gust's own, as the manual says",
		"local":        "the output and the status are those of Storm's LocalCluster itself, which TestLocal runs",
	}
}

func TestEverySubcommandIsComparedOrHasAReason(t *testing.T) {
	t.Parallel()
	reasons := notCompared()
	comparisons := slices.Concat(idleComparisons(), busyComparisons())
	for left := subcommandsOf(t, ""); len(left) > 0; left = left[1:] {
		name := left[0]
		if reasons[name] != "" {
			delete(reasons, name)
			continue
		}
		left = append(left, subcommandsOf(t, name)...)
		if !slices.ContainsFunc(comparisons, func(c comparison) bool { return strings.HasPrefix(c.line+" ", name+" ") }) {
			t.Errorf("storm %s has neither a comparison with Storm's class nor a reason", name)
		}
	}
	if len(reasons) > 0 {
		t.Errorf("these subcommands have a reason, but do not exist: %q", slices.Sorted(maps.Keys(reasons)))
	}
}

// subcommandsOf returns the whole names of a command's subcommands, as the shell's completion gets them.
func subcommandsOf(t *testing.T, parent string) (names []string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testbed.Gust(t), slices.Concat([]string{"__complete"}, strings.Fields(parent), []string{""})...)
	cmd.Args[0] = "storm"
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("complete storm %s: %v", parent, err)
	}
	for line := range strings.Lines(string(out)) {
		if name, _, isDescribed := strings.Cut(line, "\t"); isDescribed {
			names = append(names, strings.TrimSpace(parent+" "+name))
		}
	}
	return names
}

func TestTheManualListsEachException(t *testing.T) {
	t.Parallel()
	manual, err := os.ReadFile("../../../docs/reference/storm-command.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := strings.Split(string(manual), "\n")
	for _, c := range slices.Concat(idleComparisons(), busyComparisons()) {
		if c.except == "" {
			continue
		}
		at := slices.IndexFunc(rows, func(row string) bool { return strings.Contains(row, c.except) })
		if at < 0 {
			t.Fatalf("storm %s: the manual does not say %q", c.line, c.except)
		}
		name, _, _ := strings.Cut(c.line, " ")
		if c.except != refusesUsage && !strings.Contains(rows[at], "`"+name) {
			t.Errorf("the manual does not name storm %s in this row: %s", name, rows[at])
		}
	}
}
