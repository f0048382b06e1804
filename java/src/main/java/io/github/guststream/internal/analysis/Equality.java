// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Statement.Kind;
import java.util.List;
import java.util.regex.Pattern;

/** What the byte code shows of a class's methods {@code equals} and {@code hashCode}. */
public enum Equality {
    /** The compiler has generated both for a record. */
    OF_RECORD,
    /** They only compare fields for equality and hash them. Whether each field counts is not known. */
    BY_FIELDS,
    OTHER;

    private static final long STEPS = 100_000;
    private static final int MAX_CALLS = 3;
    static final Member EQUALS = Member.of(Classes.OBJECT, "equals", "(Ljava/lang/Object;)Z");
    static final Member HASH_CODE = Member.of(Classes.OBJECT, "hashCode", "()I");
    private static final String BOX = "java/lang/(Boolean|Byte|Short|Character|Integer|Long|Float|Double)";
    private static final Pattern COMPARES = Pattern.compile(".*\\.(equals|getClass)|.*/common/base/Objects\\.equal|kotlin/jvm/internal/Intrinsics\\.areEqual|"
            + BOX + "\\.(compare|valueOf|doubleToLongBits|floatToIntBits)|.*/builder/EqualsBuilder\\.(<init>|append|isEquals)");
    private static final Pattern HASHES = Pattern.compile(".*\\.hashCode|java/util/Objects\\.hash|.*\\.ordinal|"
            + BOX + "\\.(valueOf|doubleToLongBits|floatToIntBits)|.*/builder/HashCodeBuilder\\.(<init>|append|toHashCode)");

    /** Judges a class that has been loaded. */
    public static Equality of(Class<?> type) {
        if (type.getClassLoader() == null) {
            return OTHER;
        }
        return of(new Classes(type.getClassLoader(), new Budget(STEPS)), type.getName().replace('.', '/'));
    }

    /** An inherited method may take an object of another class for an equal one, so the class must declare both. */
    static Equality of(Classes classes, String type) {
        ClassInfo.Method equals = declared(classes, type, EQUALS);
        ClassInfo.Method hashCode = declared(classes, type, HASH_CODE);
        if (equals == null || hashCode == null) {
            return OTHER;
        } else if (isGenerated(equals) && isGenerated(hashCode)) {
            return OF_RECORD;
        }
        return only(COMPARES, classes, equals, MAX_CALLS) && only(HASHES, classes, hashCode, MAX_CALLS) ? BY_FIELDS : OTHER;
    }

    /** Reports whether an object of a class equals only itself. */
    static boolean isIdentity(Classes classes, String type) {
        ClassInfo.Method equals = classes.resolve(type, EQUALS);
        if (equals == null || equals.member.owner().equals(Classes.OBJECT)) {
            return true;
        }
        List<Statement> statements = equals.statements == null ? List.of() : equals.statements;
        return !statements.isEmpty() && statements.stream().allMatch(statement -> statement.kind() == Kind.COMPARE || statement.member().equals(EQUALS));
    }

    private static ClassInfo.Method declared(Classes classes, String type, Member wanted) {
        ClassInfo.Method method = classes.resolve(type, wanted);
        boolean hasCode = method != null && method.statements != null;
        return hasCode && method.member.owner().equals(type) ? method : null;
    }

    private static boolean isGenerated(ClassInfo.Method method) {
        return method.statements.size() == 1 && method.statements.get(0).member().owner().equals("java/lang/runtime/ObjectMethods");
    }

    private static boolean only(Pattern calls, Classes classes, ClassInfo.Method method, int depth) {
        if (method == null || depth == 0) {
            return false;
        } else if (calls == COMPARES && method.computes) {
            return false;
        }
        return method.statements.stream().allMatch(statement -> switch (statement.kind()) {
            case LOAD, CAST, COMPARE, RETURN, NEW -> true;
            case STORE -> statement.member().name().equals(Instance.ELEMENTS); // These are the arguments of Objects.hash.
            case CALL_STATIC, CALL_SPECIAL, CALL_VIRTUAL -> isListed(calls, statement)
                    || only(calls, classes, ownTarget(classes, method, statement.member()), depth - 1);
            default -> false;
        });
    }

    private static ClassInfo.Method ownTarget(Classes classes, ClassInfo.Method caller, Member target) {
        return target.owner().equals(caller.member.owner()) ? declared(classes, target.owner(), target) : null;
    }

    private static boolean isListed(Pattern calls, Statement call) {
        Member target = call.member();
        boolean ofSuperclass = call.kind() == Kind.CALL_SPECIAL && !target.isConstructor() && !target.name().equals("getClass");
        boolean ownStatic = call.kind() == Kind.CALL_STATIC && !target.owner().matches("java/(lang/\\w+|util/Objects)|.*/common/base/Objects|kotlin/.*");
        return !ofSuperclass && !ownStatic && calls.matcher(target.owner() + "." + target.name()).matches();
    }
}
