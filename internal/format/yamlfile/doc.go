// SPDX-License-Identifier: Apache-2.0

// Package yamlfile reads the YAML files that people write: storm.yaml and topologies. It accepts the encodings in which editors
// save them, and reports a syntax error with its line and its likely cause. It gives no meaning to values.
package yamlfile
