// SPDX-License-Identifier: Apache-2.0

// This file has the commands of the shell.

package zkshell

import (
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/go-zookeeper/zk"
)

// call is one command line. options has the letters of its options.
type call struct {
	*Shell

	options string
	args    []string
	out     io.Writer
}

type command struct {
	name, options, arguments string
	minArgs, maxArgs         int
	writes                   bool
	run                      func(call) error
}

func commands() []command {
	return []command{
		{"ls", "sR", "PATH", 1, 1, false, call.list},
		{"get", "s", "PATH", 1, 1, false, call.get},
		{"stat", "", "PATH", 1, 1, false, call.stat},
		{"getAcl", "", "PATH", 1, 1, false, call.getACL},
		{"sync", "", "PATH", 1, 1, false, call.sync},
		{"addauth", "", "SCHEME AUTH", 2, 2, false, call.addAuth},
		{"create", "es", "PATH [DATA]", 1, 2, true, call.create},
		{"set", "", "PATH DATA", 2, 2, true, call.set},
		{"setAcl", "", "PATH SCHEME:ID:PERMISSIONS,...", 2, 2, true, call.setACL},
		{"delete", "", "PATH", 1, 1, true, call.remove},
		{"deleteall", "", "PATH", 1, 1, true, call.removeAll},
	}
}

func (c command) usage() string {
	words := []string{c.name}
	for _, letter := range c.options {
		words = append(words, "[-"+string(letter)+"]")
	}
	return strings.Join(append(words, c.arguments), " ")
}

// Help lists the commands, one on each line.
func Help() string {
	var lines []string
	for _, c := range commands() {
		lines = append(lines, "  "+c.usage())
	}
	return strings.Join(append(lines, "  quit"), "\n")
}

// Execute runs one command.
func (s *Shell) Execute(words []string, out io.Writer) error {
	if words[0] == "help" {
		_, err := fmt.Fprintln(out, Help())
		return err
	}
	all := commands()
	at := slices.IndexFunc(all, func(c command) bool { return c.name == words[0] })
	if at < 0 {
		return fmt.Errorf(`unknown command %q; "help" lists the commands`, words[0])
	}
	found, c := all[at], call{Shell: s, args: words[1:], out: out}
	for len(c.args) > 0 && strings.HasPrefix(c.args[0], "-") {
		c.options, c.args = c.options+c.args[0][1:], c.args[1:]
	}
	switch {
	case strings.Trim(c.options, found.options) != "" || len(c.args) < found.minArgs || len(c.args) > found.maxArgs:
		return errors.New("usage: " + found.usage())
	case found.name != "addauth" && !strings.HasPrefix(c.args[0], "/"):
		return fmt.Errorf("%s: a path must begin with /", found.name)
	case found.writes && !s.Writable:
		return fmt.Errorf("%s: the shell is read-only; start it with --write to change nodes", found.name)
	}
	if err := found.run(c); err != nil {
		return fmt.Errorf("%s %s: %w", found.name, c.args[0], err)
	}
	return nil
}

func (c call) has(option string) bool { return strings.Contains(c.options, option) }

func (c call) list() error {
	if c.has("R") {
		return c.walk(path.Clean(c.args[0]), func(node string) { fmt.Fprintln(c.out, node) })
	}
	names, err := c.Children(c.args[0])
	if err != nil {
		return err
	}
	fmt.Fprintf(c.out, "[%s]\n", strings.Join(names, ", "))
	return c.statIfAsked()
}

// walk visits a node and then its descendants. It skips those that vanish meanwhile.
func (c call) walk(node string, visit func(node string)) error {
	names, err := c.Children(node)
	if err != nil {
		return err
	}
	visit(node)
	for _, name := range names {
		if err := c.walk(path.Join(node, name), visit); err != nil && !errors.Is(err, zk.ErrNoNode) {
			return err
		}
	}
	return nil
}

func (c call) get() error {
	data, err := c.Get(c.args[0])
	if err != nil {
		return err
	}
	text := string(data)
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }) {
		text = strconv.QuoteToASCII(text) // most of Storm's nodes are compressed, and would garble a terminal
	}
	fmt.Fprintln(c.out, text)
	return c.statIfAsked()
}

func (c call) statIfAsked() error {
	if c.has("s") {
		return c.stat()
	}
	return nil
}

func (c call) stat() error {
	exists, s, err := c.conn.Exists(c.full(c.args[0]))
	if err != nil {
		return err
	}
	if !exists {
		return zk.ErrNoNode
	}
	date := func(millis int64) string { return time.UnixMilli(millis).Format(time.UnixDate) }
	_, err = fmt.Fprintf(c.out, "cZxid = %#x\nctime = %s\nmZxid = %#x\nmtime = %s\npZxid = %#x\ncversion = %d\ndataVersion = %d\n"+
		"aclVersion = %d\nephemeralOwner = %#x\ndataLength = %d\nnumChildren = %d\n", s.Czxid, date(s.Ctime), s.Mzxid, date(s.Mtime), s.Pzxid,
		s.Cversion, s.Version, s.Aversion, uint64(s.EphemeralOwner), s.DataLength, s.NumChildren)
	return err
}

// permissions has the letter of each permission bit, from the lowest.
const permissions = "rwcda"

func (c call) getACL() error {
	acl, _, err := c.conn.GetACL(c.full(c.args[0]))
	for _, entry := range acl {
		granted := strings.Map(func(letter rune) rune {
			if entry.Perms&(1<<strings.IndexRune(permissions, letter)) == 0 {
				return -1
			}
			return letter
		}, "cdrwa") // the order in which ZooKeeper prints them
		fmt.Fprintf(c.out, "'%s,'%s\n: %s\n", entry.Scheme, entry.ID, granted)
	}
	return err
}

func (c call) setACL() error {
	var acl []zk.ACL
	for text := range strings.SplitSeq(c.args[1], ",") {
		first, last := strings.IndexByte(text, ':'), strings.LastIndexByte(text, ':')
		if first == last || strings.Trim(text[last+1:], permissions) != "" {
			return fmt.Errorf("want SCHEME:ID:PERMISSIONS with permissions of %s, not %q", permissions, text)
		}
		entry := zk.ACL{Scheme: text[:first], ID: text[first+1 : last]}
		for _, letter := range text[last+1:] {
			entry.Perms |= 1 << strings.IndexRune(permissions, letter)
		}
		acl = append(acl, entry)
	}
	_, err := c.conn.SetACL(c.full(c.args[0]), acl, -1)
	return err
}

func (c call) sync() error {
	_, err := c.conn.Sync(c.full(c.args[0]))
	return err
}

func (c call) addAuth() error { return c.conn.AddAuth(c.args[0], []byte(c.args[1])) }

func (c call) create() error {
	var flags int32
	if c.has("e") {
		flags |= zk.FlagEphemeral
	}
	if c.has("s") {
		flags |= zk.FlagSequence
	}
	created, err := c.conn.Create(c.full(c.args[0]), []byte(strings.Join(c.args[1:], "")), flags, c.acl)
	if err == nil {
		fmt.Fprintln(c.out, "Created", path.Join("/", strings.TrimPrefix(created, c.full("/"))))
	}
	return err
}

func (c call) set() error {
	_, err := c.conn.Set(c.full(c.args[0]), []byte(c.args[1]), -1)
	return err
}

func (c call) remove() error { return c.conn.Delete(c.full(c.args[0]), -1) }

func (c call) removeAll() error {
	var nodes []string
	if err := c.walk(c.args[0], func(node string) { nodes = append(nodes, node) }); err != nil {
		return err
	}
	for _, node := range slices.Backward(nodes) {
		if err := c.conn.Delete(c.full(node), -1); err != nil && !errors.Is(err, zk.ErrNoNode) {
			return err
		}
	}
	return nil
}
