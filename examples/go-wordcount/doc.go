// SPDX-License-Identifier: Apache-2.0

// Command go-wordcount is a topology in Go: a spout of sentences, a bolt that splits them, and a bolt that counts words.
package main
