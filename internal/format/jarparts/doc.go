// SPDX-License-Identifier: Apache-2.0

// Package jarparts lists the Maven artifacts that a JAR consists of, including those that it shades.
package jarparts
