// SPDX-License-Identifier: Apache-2.0

// Package submit submits a topology without Java.
//
// Source.Read loads the topology from a YAML file or from a Go program. Topology.Pack writes its resources into a JAR, and
// Send uploads that JAR and submits the topology to Nimbus.
package submit
