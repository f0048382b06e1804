// SPDX-License-Identifier: Apache-2.0

// Package schemas is what the formats of a schema registry share: the client, the header of a record, and the cache of schemas by ID.
package schemas
