// SPDX-License-Identifier: Apache-2.0

// This file makes the copy of a topology that users get who may only read it.

package topology

import (
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// Redact returns a copy of a topology with its structure but without its secrets. Confs and commands are masked as by [config.Redact].
// Nothing tells which parts of a Java object are secret, so serialized ones become null, and constructors lose their texts and bytes.
func Redact(t *storm.StormTopology) *storm.StormTopology {
	out := *t
	out.Spouts = redactEach(t.Spouts, func(s *storm.SpoutSpec) *storm.SpoutSpec {
		return &storm.SpoutSpec{SpoutObject: redactObject(s.SpoutObject), Common: redactCommon(s.Common)}
	})
	out.Bolts = redactEach(t.Bolts, func(b *storm.Bolt) *storm.Bolt {
		return &storm.Bolt{BoltObject: redactObject(b.BoltObject), Common: redactCommon(b.Common)}
	})
	out.StateSpouts = redactEach(t.StateSpouts, func(s *storm.StateSpoutSpec) *storm.StateSpoutSpec {
		return &storm.StateSpoutSpec{StateSpoutObject: redactObject(s.StateSpoutObject), Common: redactCommon(s.Common)}
	})
	out.WorkerHooks = nil
	for _, hook := range t.WorkerHooks {
		out.WorkerHooks = append(out.WorkerHooks, redactSerialized(hook))
	}
	return &out
}

func redactEach[K comparable, V any](all map[K]*V, redact func(*V) *V) map[K]*V {
	out := make(map[K]*V, len(all))
	for key, value := range all {
		if value != nil {
			out[key] = redact(value)
		}
	}
	return out
}

func redactCommon(c *storm.ComponentCommon) *storm.ComponentCommon {
	if c == nil {
		return nil
	}
	out := *c
	out.Inputs = redactEach(c.Inputs, func(g *storm.Grouping) *storm.Grouping {
		shown := *g
		shown.CustomObject = redactConstructor(g.CustomObject)
		shown.CustomSerialized = redactSerialized(g.CustomSerialized)
		return &shown
	})
	if c.JSONConf != nil {
		out.JSONConf = new(redactJSON(*c.JSONConf))
	}
	return &out
}

// redactJSON returns an empty conf for one that it cannot read.
func redactJSON(text string) string {
	conf, err := config.ParseJSON([]byte(text))
	if err != nil {
		return "{}"
	}
	shown, err := config.Redact(conf).JSON()
	if err != nil {
		return "{}"
	}
	return string(shown)
}

func redactObject(o *storm.ComponentObject) *storm.ComponentObject {
	if o == nil {
		return nil
	}
	out := &storm.ComponentObject{SerializedJava: redactSerialized(o.SerializedJava), JavaObject: redactConstructor(o.JavaObject)}
	if o.Shell != nil {
		words := config.RedactCommand([]string{o.Shell.ExecutionCommand, o.Shell.Script})
		out.Shell = &storm.ShellComponent{ExecutionCommand: words[0], Script: words[1]}
	}
	return out
}

// redactSerialized returns Java's serial form of null, so that a client that deserializes the object does not fail.
func redactSerialized(object []byte) []byte {
	if object == nil {
		return nil
	}
	return []byte{0xac, 0xed, 0x00, 0x05, 0x70}
}

func redactConstructor(o *storm.JavaObject) *storm.JavaObject {
	if o == nil {
		return nil
	}
	out := &storm.JavaObject{FullClassName: o.FullClassName, ArgsList: []*storm.JavaObjectArg{}}
	for _, arg := range o.ArgsList {
		switch {
		case arg.IsSetStringArg():
			arg = &storm.JavaObjectArg{StringArg: new(config.Redacted)}
		case arg.IsSetBinaryArg():
			arg = &storm.JavaObjectArg{BinaryArg: []byte(config.Redacted)}
		}
		out.ArgsList = append(out.ArgsList, arg)
	}
	return out
}
