// SPDX-License-Identifier: Apache-2.0

// Command sdkfiles writes embed_gen.go, which embeds the Go packages that "gust new" copies into projects. Run it in the module's root.
package main
