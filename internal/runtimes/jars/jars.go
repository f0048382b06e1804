// SPDX-License-Identifier: Apache-2.0

// This file embeds the JARs. As strings they stay in the binary's file, and use no memory until they are read.

package jars

import _ "embed"

// DemoClass is the main class of [Demo]. Its arguments are the topology's name and a directory for the results.
const DemoClass = "io.github.guststream.demo.WordCount"

//go:embed gust-state.jar
var state string

//go:embed gust-demo.jar
var demo string

//go:embed gust-plugins.jar
var plugins string

//go:embed gust-masking.jar
var masking string

// State returns the library for Java workers: the launcher, the state provider and field state.
func State() []byte { return []byte(state) }

// Demo returns the JAR of the demo topology.
func Demo() []byte { return []byte(demo) }

// Plugins returns the JAR of the plug-in host.
func Plugins() []byte { return []byte(plugins) }

// Masking returns the JAR that makes a Java worker mask passwords when it logs its conf.
func Masking() []byte { return []byte(masking) }
