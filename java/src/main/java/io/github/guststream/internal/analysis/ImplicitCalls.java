// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Statement.Kind;
import java.util.HashSet;
import java.util.Set;

/** Examines the methods that the JDK and loggers call on their arguments, such as {@code toString}. The interpreter does not follow those calls. */
final class ImplicitCalls {
    private static final Set<String> NAMES = Set.of("toString", "hashCode", "equals", "compareTo");

    private final Classes classes;

    ImplicitCalls(Classes classes) {
        this.classes = classes;
    }

    /** Returns such a method of a type that may store a reference, or null. */
    Member keeperIn(String type) {
        if (!classes.isOwn(type)) {
            return null;
        }
        return classes.lineage(type).stream().flatMap(owner -> owner.methods().stream()).filter(method -> NAMES.contains(method.member.name()))
                .filter(method -> stores(method, new HashSet<>())).map(method -> method.member).findFirst().orElse(null);
    }

    private boolean stores(ClassInfo.Method method, Set<Member> seen) {
        if (method == null || method.statements == null || !classes.isOwn(method.member.owner())) {
            return false;
        }
        return seen.add(method.member) && method.statements.stream().anyMatch(statement -> stores(statement, seen));
    }

    private boolean stores(Statement statement, Set<Member> seen) {
        Member member = statement.member();
        if (statement.kind() == Kind.STORE || statement.kind() == Kind.STORE_STATIC) {
            return !classes.isValue(member.type()) && !member.name().equals(Instance.ELEMENTS);
        } else if (!statement.kind().name().startsWith("CALL")) {
            return false;
        }
        boolean collection = classes.is(member.owner(), "java/util/Collection") || classes.is(member.owner(), Containers.MAP);
        boolean holder = collection || member.owner().matches(".*/(AtomicReference|ThreadLocal)");
        return holder ? Containers.changes(member) : stores(classes.resolve(member.owner(), member), seen);
    }
}
