// SPDX-License-Identifier: Apache-2.0

package stormcmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
)

// parseJarLine parses a line as "storm jar" does.
func parseJarLine(args []string) (*JarLine, error) {
	line, cmd := &JarLine{}, &cobra.Command{}
	line.register(cmd)
	args, err := parseLine(cmd, args, userConf, true)
	if err == nil {
		err = cmd.Args(cmd, args)
	}
	if err != nil {
		return nil, err
	}
	line.Jar, line.Class, line.Args = args[0], args[1], args[2:]
	return line, nil
}

// TestEveryOptionOfStorm lists the commands and options of Apache Storm 2.8: those of its script, and those of the classes that the script runs.
func TestEveryOptionOfStorm(t *testing.T) {
	t.Parallel()
	const jar = "--jars --artifacts --artifactRepositories --mavenLocalRepositoryDirectory --proxyUrl --proxyUsername --proxyPassword"
	commands := map[string]string{
		"jar":                   jar + " --storm-server-classpath",
		"local":                 jar + " --local-ttl --java-debug --local-zookeeper",
		"kill":                  "-w --wait --wait-time-secs -i --ignore-errors",
		"rebalance":             "-w --wait --wait-time-secs -n --num-workers -e --executor -r --resources -t --topology-conf",
		"set_log_level":         "-l --log-setting -r --remove-log-setting",
		"upload-credentials":    "-f --file -u --user -e --exception-when-empty",
		"monitor":               "-i --interval -m --component -s --stream -w --watch",
		"blobstore cat":         "-f --file --FILE",
		"blobstore create":      "-f --file -a --acl -r --replication-factor",
		"blobstore update":      "-f --file --FILE",
		"drpc":                  "",
		"drpc-client":           "-f --function",
		"blobstore set-acl":     "-s --set",
		"blobstore replication": "--read --update -r --replication-factor",
		"admin zk_cli":          "-s --server -t --time-out -w --write -n --no-root -j --jaas",
	}
	for _, name := range []string{
		"localconfvalue", "remoteconfvalue", "activate", "deactivate", "list", "get-errors", "node-health-check", "kill_workers", "shell",
		"nimbus", "supervisor", "ui", "logviewer", "dev-zookeeper", "version", "classpath", "server_classpath", "blobstore list",
		"blobstore delete", "heartbeats list", "heartbeats get", "admin remove_corrupt_topologies", "admin creds", "admin print_topo",
		"admin print_super", "admin print_assignment",
	} {
		commands[name] = ""
	}
	root := NewStorm()
	for name, options := range commands {
		cmd, _, err := root.Find(strings.Fields(name))
		if err != nil || cmd.CommandPath() != "storm "+name {
			t.Errorf("storm %s is missing: %v", name, err)
			continue
		}
		for _, option := range slices.Concat(strings.Fields(options), []string{"-c", "-storm_config_opts", "--config"}) {
			if _, unknown := stormcli.Normalize([]string{option}, cmd.Flags()); len(unknown) > 0 {
				t.Errorf("storm %s does not take %s", name, option)
			}
		}
	}
}
