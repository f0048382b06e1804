// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Statement.Kind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the stores that fill a new object before its first use, as in {@code x = new K(); x.a = a; return x;}. It follows an object only within one
 * block, where all copies of a reference are the same {@link Variable}. {@link Constructors} decides whether the constructor has passed the object on.
 */
final class NewObjects {
    /** The objects whose constructors have not been called yet. */
    private final Set<Variable> allocated = new HashSet<>();
    /** The objects that have had only stores into their fields since their constructors, with those constructors. */
    private final Map<Variable, Member> constructed = new HashMap<>();

    void endBlock() {
        allocated.clear();
        constructed.clear();
    }

    /** Takes the next statement, and sets {@link Variable#constructorOfTarget} in its result if it fills a new object. */
    void follow(Statement statement) {
        List<Variable> operands = statement.operands();
        if (operands.isEmpty()) {
            if (statement.kind() == Kind.NEW) {
                allocated.add(statement.result());
            }
            return;
        }
        operands.stream().skip(1).forEach(this::forget);
        Variable target = operands.get(0);
        if (statement.kind() == Kind.STORE) {
            statement.result().constructorOfTarget = constructed.get(target);
        } else if (statement.callsConstructor() && allocated.contains(target)) {
            allocated.remove(target);
            constructed.put(target, statement.member());
        } else {
            forget(target);
        }
    }

    private void forget(Variable object) {
        allocated.remove(object);
        constructed.remove(object);
    }
}
