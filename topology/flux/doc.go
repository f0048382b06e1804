// SPDX-License-Identifier: Apache-2.0

// Package flux builds a topology from a YAML file in the format of Storm's Flux, provided that its components are child
// processes: FluxShellSpout, FluxShellBolt, or gust's shorter form with a command. [Load] returns the name, the configuration and
// the StormTopology, and needs no Java. A file that uses other Java classes is refused with an error that names the line and the
// class. Such files can be submitted with "storm jar" and Flux's own JAR.
//
// The package reads no files itself. Included files are supplied through [Options].
//
// This package is a part of gust's implementation, and is not meant to be imported.
package flux
