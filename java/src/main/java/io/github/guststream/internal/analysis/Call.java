// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.List;

/** A call, whose arguments do not include the receiver. {@code nesting} counts the lambdas and callbacks between it and its instruction. */
record Call(Frame caller, Object site, Phase phase, Member method, List<Node> arguments, Node result, int nesting) {
    Call nested(Phase when, Member target, List<Node> values, Node returned) {
        return new Call(caller, site, when, target, values, returned, nesting + 1);
    }

    Instance create(String type) {
        return caller.create(site, type);
    }
}
