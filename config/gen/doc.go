// SPDX-License-Identifier: Apache-2.0

// Command gen makes keys_gen.go and docs/reference/config.md from keys.yaml, keys_storm2.yaml and gust.yaml. Run it from the root of the module:
//
//	go run ./config/gen          writes the two files
//	go run ./config/gen -check   fails if they are not what would be written
package main
