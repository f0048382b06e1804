// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

/** A field to keep. If its byte code allows that a HashMap in it is replaced, {@code obstacle} is null. Otherwise it says why not. */
record FieldChoice(String path, String obstacle) {}
