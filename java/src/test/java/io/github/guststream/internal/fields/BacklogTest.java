// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.fields;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Tests the estimate of the trees that queue up behind an encoding. */
class BacklogTest {
    @Test
    void itFollowsTheUsualShareOfEncoding() {
        Backlog backlog = new Backlog();
        backlog.encoded(0, 10);
        assertEquals(0, backlog.expected(100, 1000), "one encoding may be an exception");
        backlog.encoded(100, 110);
        assertEquals(200, backlog.expected(200, 1000));
        backlog.encoded(200, 5200);
        assertEquals(2, backlog.expected(10_200, 1000), "a pause of the JVM does not count");
        backlog.encoded(10_200, 15_200);
        assertEquals(1000, backlog.expected(15_300, 1000), "it never exceeds the commit's own trees");
    }
}
