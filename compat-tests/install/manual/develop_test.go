// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the commands of docs/develop/python.md and docs/develop/go.md.

package manual

import "testing"

func TestPythonPage(t *testing.T) {
	h, p := newLab(t, "laptop").bootDeveloper("laptop"), readPage(t, "docs/develop/python.md")
	h.installPackage()
	h.writeShownFiles(p.name, ".")
	p.leaveOut("pip install", "the host has no package index, and python/tests/test_install.py installs from a git URL")
	h.run(p.take("zipfile"))
	h.run(p.take("mvn"))
	h.run("sudo rm /usr/bin/java") // the page says that the rest needs none
	expect(t, h.run(p.take("unittest")), `Ran 1 test`)
	expect(t, h.run(p.take("gust run")), `count .*[1-9]`)
	h.foreground(p.take("gust dev"), "gust ready")
	expect(t, h.run(p.take("gust submit")), `split`)
	h.awaitOutput("gust topology words --json", `"acked": [1-9]`)
	h.run(p.take("storm kill"))
	h.awaitOutput("storm list", "No topologies")
}

func TestGoPage(t *testing.T) {
	h, p := newLab(t, "laptop").bootDeveloper("laptop"), readPage(t, "docs/develop/go.md")
	h.installPackage()
	h.run(p.take("gust new"))
	h.writeShownFiles(p.name, "words")
	expect(t, h.run(p.take("go test")), `(?m)^ok\s+example.com/words`)
	expect(t, h.run(p.take("--run")), `count .*[1-9]`)
	h.foreground("gust dev --dir ~/gust-dev", "gust ready")
	h.run(p.take("gust submit"))
	h.awaitOutput("gust topology words --json", `"acked": [1-9]`)
}
