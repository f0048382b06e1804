// SPDX-License-Identifier: Apache-2.0

// This file holds all commands to one spelling of what they have in common.

package main

import (
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gust-stream/gust/nimbus/nimbustest"
)

// ownCommands returns a command and all below it, except for Storm's, which keep Storm's spelling.
func ownCommands(cmd *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{cmd}
	for _, sub := range cmd.Commands() {
		if sub.Name() != "storm" {
			all = append(all, ownCommands(sub)...)
		}
	}
	return all
}

func TestCommandsShareTheirSpellings(t *testing.T) {
	t.Parallel()
	shorthands := map[string]string{"dry-run": "d", "follow": "f", "conf": "c"}
	preferred := map[string]string{"off": "undo", "disable": "undo", "seconds": "for", "duration": "for"}
	for _, cmd := range ownCommands(newGust()) {
		if cmd.Name() == "list" || cmd.Name() == "ls" && !cmd.HasAlias("list") {
			t.Errorf("%s must be called ls, and have the alias list", cmd.CommandPath())
		}
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if want := shorthands[f.Name]; want != "" && f.Shorthand != want {
				t.Errorf("%s --%s lacks -%s", cmd.CommandPath(), f.Name, want)
			}
			if want := preferred[f.Name]; want != "" && (!f.Hidden || cmd.Flag(want) == nil) {
				t.Errorf("%s has --%s, which the other commands call --%s", cmd.CommandPath(), f.Name, want)
			}
		})
	}
}

func runGust(t *testing.T, args ...string) error {
	t.Helper()
	root := newGust()
	root.SetArgs(args)
	root.SetOut(io.Discard)
	return root.ExecuteContext(t.Context())
}

func TestOtherToolsWordsNameACommandThatExists(t *testing.T) {
	t.Parallel()
	advised := regexp.MustCompile(`(gust|storm) ([a-z]+)`)
	for _, word := range []string{"update", "deploy", "status", "scale", "list", "ls", "stop"} {
		err := runGust(t, word, "words", "--force")
		if err == nil || !advised.MatchString(err.Error()) || strings.Contains(err.Error(), "unknown") {
			t.Fatalf("gust %s: %v", word, err)
		}
		for _, found := range advised.FindAllStringSubmatch(err.Error(), -1) {
			path := slices.DeleteFunc(found[1:], func(name string) bool { return name == "gust" })
			if cmd, _, _ := newGust().Find(path); cmd.Name() != path[len(path)-1] {
				t.Errorf("gust %s advises %s", word, found[0])
			}
		}
	}
}

func TestAMissingTopologyHasOneWording(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	host, port, err := net.SplitHostPort(site.Addr())
	noFault(t, err)
	for _, line := range []string{
		"history nope", "rollback nope", "topology nope", "logs nope", "tap nope bolt", "move nope bolt", "autoscale nope", "autoscale nope bolt --undo",
		"autoscale nope bolt --off", "copy nope bolt -d", "slide nope bolt --to us", "explain nope",
	} {
		err := runGust(t, append(strings.Fields(line), "-c", "nimbus.seeds=["+host+"]", "-c", "nimbus.thrift.port="+port)...)
		if err == nil || !strings.HasPrefix(err.Error(), `no topology "nope" is running`) {
			t.Errorf("gust %s: %v", line, err)
		}
	}
}
