// SPDX-License-Identifier: Apache-2.0

// Package config reads and validates the configuration of a Storm cluster: storm.yaml, the defaults of the Storm release in use,
// values from the command line, and gust's own keys.
//
// [Conf] is a plain map, because a topology's configuration may hold keys that only the topology knows. Settings that Storm has
// use Storm's keys, and gust's additions are named gust.*. Three files define the keys: keys.yaml has the data read from Storm's
// JARs, gust.yaml has gust's keys and the descriptions for the reference page, and support.yaml says what gust does with each of
// Storm's keys. "go run ./config/gen" generates keys_gen.go and docs/reference/config.md from them. Each key has a constant with
// its name in camel case: [NimbusThriftPort] is "nimbus.thrift.port".
//
// [Load] merges defaults and files. [Validate] and [ValidateTopology] report errors with Storm's messages, and [CheckDaemon] also
// refuses settings that gust does not support. [Redact] removes secrets before a configuration is shown, and the functions in
// paths.go locate files on disk.
//
// The package corresponds to Storm's Config, DaemonConfig, ConfigValidation, ConfigUtils, ObjectReader and the reading half of
// Utils. Settings structs do not belong here: each package has its own small Config, which cmd/gust fills from a Conf. The
// package starts nothing, keeps no state and logs nothing. The daemons, the CLI and Nimbus's submit path call it.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package config
