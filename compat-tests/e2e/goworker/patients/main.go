// SPDX-License-Identifier: Apache-2.0

// This file is the bolt.

package main

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
)

func main() {
	t := component.NewTopology("patients")
	t.Spout("unused", func() component.Spout { return nil }).Output("number")
	for _, ailment := range []string{"well", "slow", "crawls", "hangs", "complains", "fails", "forgets"} {
		t.Bolt(ailment, func() component.Bolt { return &patient{ailment: ailment} }).From("unused").Shuffle()
	}
	program.Main(t)
}

type patient struct{ ailment, onset string }

func (p *patient) Prepare(ctx *component.Context, _ *component.Output) error {
	dir, _ := ctx.Conf["test.out"].(string)
	p.onset = filepath.Join(dir, "onset")
	return nil
}

func (p *patient) Execute(t *component.Tuple, out *component.Output) error {
	if _, err := os.Stat(p.onset); err == nil {
		<-time.After(map[string]time.Duration{"slow": 150 * time.Millisecond, "crawls": 2 * time.Second, "hangs": time.Hour}[p.ailment])
		switch p.ailment {
		case "complains":
			p.ailment = ""
			return errors.New("no database")
		case "fails":
			out.Fail(t)
			return nil
		case "forgets":
			return nil
		}
	}
	out.Ack(t)
	return nil
}
