// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

/** An object that takes the place of a bolt's map or set. */
interface Replacement {
    MapTable table();
}
