// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** What the analysis needs of a class file. */
record ClassInfo(String name, int access, String parent, List<String> interfaces, List<Field> fields, List<Method> methods) {
    /** A field. Its signature is the generic one, or else its descriptor. */
    record Field(Member member, int access, String signature) {
        private static final Pattern TYPE = Pattern.compile("T[^;<]+;|L([^;<]+)");

        /** Returns the class of the field and those of its type arguments, with Object for a type variable. */
        List<String> mentionedTypes() {
            return TYPE.matcher(signature).results().map(match -> match.group(1) == null ? Classes.OBJECT : match.group(1)).toList();
        }
    }

    /** A method. It has no statements if it is abstract, native or part of the JDK, or if its code was not understood. */
    static final class Method {
        final Member member;
        final int access;
        /** The receiver, if there is one, comes first. */
        final List<Variable> parameters = new ArrayList<>();
        List<Statement> statements;
        /** Whether it compares a reference with a string constant. */
        boolean comparesStrings;
        /** Whether it does arithmetic, compares by order, or has a constant other than null, 0, 1 and classes. */
        boolean computes;
        List<Jumps.Condition> conditions = List.of();

        Method(Member member, int access) {
            this.member = member;
            this.access = access;
        }

        boolean isStatic() {
            return Modifier.isStatic(access);
        }
    }
}
