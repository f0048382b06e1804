// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.List;

/** A call, whose arguments do not include the receiver. {@code nesting} counts the lambdas and callbacks between it and its instruction. */
record Call(Frame caller, Object site, Phase phase, Member method, List<Node> arguments, Node result, int nesting) {
    Call nested(Phase when, Member target, List<Node> values, Node returned) {
        return new Call(caller, site, when, target, values, returned, nesting + 1);
    }

    /** Returns the same call in another phase. */
    Call in(Phase when) {
        return new Call(caller, site, when, method, arguments, result, nesting);
    }

    /** Reports whether going through a collection in this call is certainly a part of {@code execute}. */
    boolean scans() {
        return phase == Phase.EXECUTE && !caller.context.implicit();
    }

    /** Lets the call return an argument that it fills, if the types allow that. */
    void mayReturn(int position) {
        if (method.parameters().get(position).equals(method.type())) {
            arguments.get(position).flowTo(result);
        }
    }

    Instance create(String type) {
        return caller.create(site, type);
    }
}
