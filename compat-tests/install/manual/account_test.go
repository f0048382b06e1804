// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the part of docs/operate/deploy.md about running a daemon under another account.

package manual

import (
	"strings"
	"testing"
)

func TestAnotherAccountLeavesTheOwnersOfFiles(t *testing.T) {
	_, rest, _ := strings.Cut(string(checkout(t, "docs/operate/deploy.md")), "```ini\n")
	documented, _, _ := strings.Cut(rest, "```")
	h := newLab(t, "worker1").boot("worker1")
	h.installPackage()
	const files = " /var/lib/storm/of-a-worker /var/log/storm/of-a-worker"
	h.run("sudo systemctl start gust-logviewer && sudo touch" + files + " && sudo chown ada" + files)
	ownersWith := func(override string) string {
		h.write("override.conf", []byte(override))
		h.run("sudo install -D -m 644 override.conf /etc/systemd/system/gust-logviewer.service.d/override.conf")
		h.run("sudo systemctl daemon-reload && sudo systemctl restart gust-logviewer")
		h.awaitOutput("pgrep -u root -a gust", "logviewer")
		return h.run("sudo stat -c %U" + files)
	}
	expect(t, ownersWith(documented), `ada\s+ada`)
	expect(t, ownersWith("[Service]\nUser=root\n"), `root\s+root`) // This is what the page warns of.
}
