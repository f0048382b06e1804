// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.regex.Pattern;

/**
 * The closed lists of the methods whose effect on references is known. {@link UnknownMethods} stands in for all others.
 * JdkMethodsTest compares these lists with what the JDK does.
 */
final class KnownMethods {
    private static final Pattern OF_HOLDERS = Pattern.compile("(add|offer|put|get|remove|poll|peek|take)(First|Last)?|(add|put|remove|retain|contains)All"
            + "|(add|put|compute)IfAbsent|compute(IfPresent)?|merge|replace(All)?|set|push|pop|element|getOrDefault|remove(If|\\w+Occurrence)|forcePut"
            + "|(add|remove|first|last|next)Element|elementAt|contains(Key|Value|Entry)?|(i|lastI)ndexOf|count|setCount|equals|compare(To)?|sort|clone"
            + "|(first|last|floor|ceiling|higher|lower|pollFirst|pollLast)(Key|Entry)?|next|previous|get(Key|Value)|setValue|toArray|drainTo"
            + "|forEach(Remaining|Ordered)?|getAnd(Set|Update|Accumulate)|(update|accumulate)AndGet|(compareAnd|lazy)Set|append|insert|getClass");
    private static final Pattern VIEWS = Pattern.compile("values|keys|elements|entries|reversed|row|column|(i|listI|spli|descendingI)terator"
            + "|(key|entry|element|cell|navigableKey|descendingKey)Set|(sub|head|tail|descending|as)(Map|Set|List|Multiset)");
    private static final Pattern OF_STREAMS = Pattern.compile("(s|parallelS)tream|filter|(map|flatMap)(To\\w+)?|sorted|distinct|limit|skip|boxed|parallel"
            + "|sequential|(take|drop)While|(any|all|none)Match|find(First|Any)|min|max|reduce|collect|toList|ifPresent(OrElse)?|orElse(Get|Throw)?");
    private static final Pattern STATIC = Pattern.compile("java/util/(Objects\\.(equals|deepEquals|hash|hashCode|toString|(is|non)Null)"
            + "|Arrays\\.(asList|copyOf(Range)?|fill|sort|stream|binarySearch|(e|deepE)quals|(t|deepT)oString|(h|deepH)ashCode|compare|mismatch)"
            + "|Collections\\.(sort|shuffle|reverse|swap|rotate|fill|addAll|copy|max|min|frequency|disjoint|binarySearch|nCopies|list|enumeration"
            + "|newSetFromMap|asLifoQueue|(singleton|unmodifiable|synchronized|checked)\\w*)"
            + "|(List|Set|Map|EnumSet|Optional|stream/\\w*Stream)\\.(of|ofNullable|copyOf|entry|concat))"
            + "|java/lang/(System\\.arraycopy|ThreadLocal\\.withInitial)|java/nio/\\w*Buffer\\.wrap");
    private static final Pattern COLLECTORS = Pattern.compile("to(Unmodifiable|Concurrent)?(List|Set|Map|Collection)|counting|joining|(summing|averaging)\\w+"
            + "|(grouping|partitioning|min|max)By(Concurrent)?|mapping|collectingAndThen");
    /** These classes hold only numbers and text. They read their arguments, apart from those that {@link #fills} names. */
    private static final Pattern FLAT = Pattern.compile("java/(util/(Date|\\w*Calendar|\\w*TimeZone|BitSet|Base64.*|HexFormat|Currency|String(Joiner|Tokenizer)"
            + "|\\w+SummaryStatistics|concurrent/TimeUnit)|lang/(Enum|CharSequence|String(Builder|Buffer))|nio/\\w*Buffer|sql/(Timestamp|Date))");
    private static final Pattern CONSTRUCTED = Pattern.compile("java/(util/.*(List|Set|Map|Queue|Deque|Vector|Hashtable|Collection|Entry|atomic/Atomic\\w+)"
            + "|lang/ref/\\w+)");

    /** A method can change an argument only through the type that it declares. */
    private static final Pattern SINKS = Pattern.compile("java/(nio/\\w*Buffer|lang/(Appendable|Readable|String(Builder|Buffer))|text/\\w+Position"
            + "|io/(Writer|Reader|(In|Out)putStream))");
    private static final Pattern HOLDERS = Pattern.compile("\\[.*|java/(lang/ref/ReferenceQueue|util/(?!function/|stream/).*"
            + "(Collection|List|Set|Map|Queue|Deque|[iI]terator|Enumeration|Properties))");
    private static final Pattern COMPARING = Pattern.compile("equals|contentEquals|compare(To)?|mismatch|append|insert|wrap");
    private static final Pattern READING = Pattern.compile("<init>|(write|print|set|send|execute|create|new|copy|of|from|parse|format|invoke|hash|toString"
            + "|get(Declared)?(Method|Constructor)|encodeTo|value|lookup|filter|exists|notExists|is|walk|move|open|all|any)([A-Z]\\w*|f|ln)?"
            + "|put|update|verify|join|concat|and|andNot|or|xor|intersects|disjoint|containsAll|nameUUIDFromBytes|stream|spliterator\\w*");
    /** These fill an array only if they return no new one. */
    private static final Pattern CONVERTING = Pattern.compile("digest|doFinal|encode|decode");

    private KnownMethods() {}

    /** Reports whether {@link Containers} has a precise model of a method that it stands in for. */
    static boolean include(Member method, boolean isStatic, Classes classes) {
        String name = method.name();
        boolean takesValues = method.parameters().stream().allMatch(classes::isValue);
        boolean returnsNothingGiven = isStatic || classes.isValue(method.type());
        boolean movesNoReference = takesValues && returnsNothingGiven;
        if (movesNoReference || isFlat(method)) {
            return true;
        } else if (method.isConstructor()) {
            return !Classes.isJdk(method.owner()) || CONSTRUCTED.matcher(method.owner()).matches();
        } else if (method.owner().equals("java/util/stream/Collectors")) {
            return name.equals("reducing") ? method.parameters().size() == 3 : COLLECTORS.matcher(name).matches();
        } else if (isStatic) {
            return STATIC.matcher(method.owner() + "." + name).matches() || returnsArgument(method);
        }
        // A ConcurrentHashMap has parallel forms of these methods, which pass the results of one function to another.
        boolean parallel = name.matches("forEach|reduce") && method.parameters().indexOf("J") == 0 && classes.is(method.owner(), Containers.MAP);
        boolean listed = OF_HOLDERS.matcher(name).matches() || OF_STREAMS.matcher(name).matches() || returnsView(method);
        return listed && !parallel;
    }

    static boolean isFlat(Member method) {
        return FLAT.matcher(method.owner()).matches();
    }

    static boolean returnsView(Member method) {
        return VIEWS.matcher(method.name()).matches();
    }

    static boolean returnsArgument(Member method) {
        return method.name().matches("requireNonNull(Else)?") && !method.parameters().contains("java/util/function/Supplier");
    }

    /** Reports whether a method of the JDK may change the argument at a position. */
    static boolean fills(Member method, int position, Classes classes) {
        String type = method.parameters().get(position);
        String name = method.name();
        if (COMPARING.matcher(name).matches()) {
            return false;
        } else if (SINKS.matcher(type).matches()) {
            return !classes.isValue(method.owner()) || !method.isConstructor();
        } else if (!HOLDERS.matcher(type).matches()) {
            return method.owner().equals("java/lang/reflect/Array") && name.startsWith("set") && position == 0;
        } else if (CONVERTING.matcher(name).matches()) {
            return Member.isPrimitive(method.type());
        } else if (classes.isValue(method.owner())) {
            return type.startsWith("[") && !method.isConstructor() && method.type().matches("[VI]");
        }
        boolean updatesIntoOutput = name.equals("update") && method.parameters().lastIndexOf("[B") > 0;
        return updatesIntoOutput || name.matches("copyInto|setAll") || !READING.matcher(name).matches();
    }
}
