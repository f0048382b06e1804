// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The class files of a topology, which are read when they are first needed. The class loader serves only to find them. */
final class Classes {
    static final String OBJECT = "java/lang/Object";

    private static final int MAX_FILE = 4 << 20;
    private static final int BYTES_PER_STEP = 16;
    private static final Pattern VALUES = Pattern.compile("java/(lang/(String|Boolean|Byte|Short|Character|Integer|Long|Float|Double|Class)"
            + "|math/.*|time/\\w+|util/(UUID|Locale)|net/UR[IL]|io/File|nio/(file/Path|charset/Charset))"
            + "|org/joda/time/(DateTime(Zone)?|Local(Date|Time|DateTime)|Instant|Duration|Interval|Period)");
    private static final Pattern VENDOR = Pattern.compile("(org/apache/storm|org/apache|(com|io)/github|\\w\\w/(co|ac|com|org|edu)|\\w\\w|com|org|net|edu|gov"
            + "|dev|gnu|info|javax?|jakarta|jdk|sun|scala|kotlin|clojure|groovy|redis|kafka|twitter4j|okhttp3|okio)/[^/]+");

    final Budget budget;

    private final ClassLoader files;
    private final Map<String, Optional<ClassInfo>> parsed = new HashMap<>();
    private final Map<String, Set<String>> supertypes = new HashMap<>();
    private final Map<String, Role> roles = new HashMap<>();
    private final Map<String, String> vendors = new HashMap<>();
    private final Map<String, Boolean> values = new HashMap<>();
    private final Set<String> ownVendors = new HashSet<>();

    Classes(ClassLoader files, Budget budget) {
        this.files = files;
        this.budget = budget;
    }

    /** Returns null if the class is missing or damaged. */
    ClassInfo find(String name) {
        return name == null || name.startsWith("[") ? null : parsed.computeIfAbsent(name, this::read).orElse(null);
    }

    private Optional<ClassInfo> read(String name) {
        byte[] file = file(name);
        if (file == null) {
            return Optional.empty();
        }
        budget.spend(isJdk(name) ? 0 : file.length / BYTES_PER_STEP);
        try {
            return Optional.of(Asm.parse(file, !isJdk(name)));
        } catch (RuntimeException e) {
            return Optional.empty(); // ASM has no exception of its own for a damaged file.
        }
    }

    /** Returns null if the class is missing or cannot be read. */
    byte[] file(String name) {
        try (InputStream in = files.getResourceAsStream(name + ".class")) {
            return in == null ? null : in.readNBytes(MAX_FILE);
        } catch (IOException | RuntimeException e) {
            return null;
        }
    }

    static boolean isJdk(String type) {
        return type.startsWith("java/") || type.startsWith("javax/") || type.startsWith("jdk/") || type.startsWith("sun/") || type.startsWith("[");
    }

    /** Reports whether a type is a primitive or one of the JDK's immutable classes, whose instances the analysis does not follow. */
    boolean isValue(String type) {
        return values.computeIfAbsent(type, unused -> Member.isPrimitive(type) || VALUES.matcher(type).matches());
    }

    /** Counts as the application's own all classes from the vendors of a component and of its superclasses. The others are libraries. */
    void adopt(String component) {
        lineage(component).stream().map(ClassInfo::name).filter(name -> !isJdk(name) && !name.matches("org/apache/storm/(task|topology|spout)/.*"))
                .forEach(name -> ownVendors.add(vendor(name)));
    }

    boolean isOwn(String type) {
        return !isJdk(type) && ownVendors.contains(vendor(type));
    }

    private String vendor(String type) {
        return vendors.computeIfAbsent(type, unused -> {
            Matcher matcher = VENDOR.matcher(type);
            return !matcher.lookingAt() ? "" : matcher.end() == type.length() ? matcher.group(1) : matcher.group();
        });
    }

    Role role(String type) {
        return roles.computeIfAbsent(type, unused -> Role.of(type, this));
    }

    /** Returns a class and its superclasses, as far as they are found. */
    List<ClassInfo> lineage(String type) {
        List<ClassInfo> lineage = new ArrayList<>();
        for (ClassInfo c = find(type); c != null; c = find(c.parent())) {
            budget.spend(lineage.size() / 8); // Damaged classes may extend each other.
            lineage.add(c);
        }
        return lineage;
    }

    /** Returns a type, its superclasses and then its interfaces. */
    Set<String> supertypes(String type) {
        return supertypes.computeIfAbsent(type, unused -> {
            Set<String> all = new LinkedHashSet<>(List.of(type));
            lineage(type).stream().map(ClassInfo::parent).filter(Objects::nonNull).forEach(all::add);
            Deque<String> open = new ArrayDeque<>(all);
            while (!open.isEmpty()) {
                Stream.ofNullable(find(open.remove())).flatMap(c -> c.interfaces().stream()).filter(all::add).forEach(open::add);
            }
            all.add(OBJECT);
            return all;
        });
    }

    boolean is(String type, String supertype) {
        return supertypes(type).contains(supertype) || type.startsWith("[") && (supertype.startsWith("[") || supertype.equals("java/io/Serializable"));
    }

    boolean isCollectionOrMap(String type) {
        return is(type, "java/util/Collection") || is(type, Containers.MAP);
    }

    boolean isConcrete(String type) {
        return find(type) != null && !Modifier.isAbstract(find(type).access());
    }

    /** Returns the implementation of a method in a type, or null. */
    ClassInfo.Method resolve(String type, Member method) {
        for (String supertype : supertypes(type)) {
            ClassInfo c = find(supertype);
            for (ClassInfo.Method candidate : c == null ? List.<ClassInfo.Method>of() : c.methods()) {
                if (candidate.member.overrides(method) && !Modifier.isAbstract(candidate.access)) {
                    return candidate;
                }
            }
        }
        return null;
    }

    /** Is like {@link #resolve} for a lambda. Its interface may declare an inherited default method abstract again, as those of Scala do. */
    ClassInfo.Method resolveInLambda(String type, Member method) {
        ClassInfo.Method found = resolve(type, method);
        boolean isHidden = found != null && methods(type).anyMatch(other ->
                Modifier.isAbstract(other.access) && other.member.overrides(method) && is(other.member.owner(), found.member.owner()));
        return isHidden ? null : found;
    }

    /** Returns the instance methods that a type declares or inherits, except constructors and the methods of Object. */
    Stream<ClassInfo.Method> methods(String type) {
        return supertypes(type).stream().map(this::find).filter(Objects::nonNull).flatMap(c -> c.methods().stream())
                .filter(m -> !m.isStatic() && !Modifier.isPrivate(m.access) && !m.member.isConstructor() && resolve(OBJECT, m.member) == null);
    }

    /** Returns the field that a name means in a class, or null. */
    ClassInfo.Field field(String type, String name) {
        return lineage(type).stream().flatMap(c -> c.fields().stream()).filter(field -> field.member().name().equals(name)).findFirst().orElse(null);
    }

    /** Returns the instance fields of a class, without those of the JDK's classes. */
    List<ClassInfo.Field> fields(String type) {
        return lineage(type).stream().filter(c -> !isJdk(c.name())).flatMap(c -> c.fields().stream()).filter(f -> !Modifier.isStatic(f.access())).toList();
    }

    /** Returns the declaration of a field that an instruction names, or the field itself if its class is missing. */
    Member declared(Member field) {
        ClassInfo.Field found = field(field.owner(), field.name());
        return found == null ? field : found.member();
    }

    /** Returns the name of a field in an object of some class. A field that a subclass hides gets the name of its class too. */
    String key(String type, Member field) {
        if (type.equals(field.owner())) {
            return field.name();
        }
        ClassInfo.Field meant = field(field.owner(), field.name());
        ClassInfo.Field visible = field(type, field.name());
        return meant == null || visible == null || meant == visible ? field.name() : Member.simpleName(meant.member().owner()) + "." + field.name();
    }
}
