// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.codec;

/** The first byte of each encoded value. These numbers are stored, so they never change. 0xFF is left to the keys of a state's own records. */
final class Tag {
    static final int NULL = 0;
    static final int FALSE = 1;
    static final int TRUE = 2;
    static final int BYTE = 3;
    static final int SHORT = 4;
    static final int CHAR = 5;
    static final int INT = 6;
    static final int LONG = 7;
    static final int FLOAT = 8;
    static final int DOUBLE = 9;
    static final int UTF8 = 10;
    static final int UTF16 = 11;
    static final int ENUM = 12;
    static final int VALUE = 13;
    static final int PRIMITIVES = 14;
    static final int ARRAY = 15;
    static final int CONTAINER = 16;
    static final int OBJECT = 17;
    static final int REFERENCE = 18;
    static final int SERIALIZED = 19;
    static final int STREAMS = 20;
    static final int MARK = 21;
    static final int ORIGINAL = 22;
    static final int CONSTANT = 23;
    static final int SKIPPED = 24;
    /** The length of a short ASCII string is added to this tag. */
    static final int ASCII = 0x80;
    static final int MAX_ASCII = 126;

    private Tag() {}
}
