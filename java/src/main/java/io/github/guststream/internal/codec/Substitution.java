// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

/** Lets a codec store other objects in place of those that it cannot store as they are. */
public interface Substitution {
    /** Returns the object itself, or the record or container to store for it. */
    Object replace(Object object);

    /** Returns what a decoded record stands for, which may be the record itself. */
    Object resolve(Record decoded);
}
