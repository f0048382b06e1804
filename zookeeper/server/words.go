// SPDX-License-Identifier: Apache-2.0

// This file answers the four-letter words that monitoring tools send instead of a first frame.

package server

import "fmt"

// word answers w if it is a four-letter word, and reports whether it was.
func (c *conn) word(w string) bool {
	var text string
	switch w {
	case "ruok":
		text = "imok"
	case "srvr":
		if c.s.cfg.Logins.required() {
			text = "srvr is not answered, because this server requires a login.\n"
			break
		}
		f := &c.s.metrics
		text = fmt.Sprintf("Zookeeper version: gust embedded\nConnections: %d\nZxid: 0x%x\nMode: standalone\nNode count: %d\n",
			c.s.connCount(), f.zxid.Load(), f.nodes.Load())
	default:
		return false
	}
	_, _ = c.stream.Write([]byte(text)) // the connection ends either way
	return true
}
