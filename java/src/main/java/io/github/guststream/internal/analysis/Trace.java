// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The places in a graph of {@link Flows} about which {@link Shaping}, {@link Replay} and {@link Buffering} ask. */
final class Trace {
    private static final Pattern ACCIDENTS = Pattern.compile("(java/lang/System|org/apache/storm/utils/Time)\\.(nanoTime|currentTime\\w+)|java/time/\\w+\\.now"
            + "|java/util/(Date\\.<init>|Calendar\\.getInstance|UUID\\.randomUUID)|java/lang/Math\\.random|java/[\\w/]*Random\\w*\\..*");
    private static final Pattern INDEXED = Pattern.compile("java/util/(List|BitSet|concurrent/atomic/Atomic\\w+Array)");

    /** A value that chooses a place in an array or a collection. */
    record Key(Flow key, Value container) {}

    /** The length of a new array. */
    record Length(Flow length, Value array) {}

    /** An assignment to an instance field. */
    record Store(Flows.Method method, Member field, Flow stored, Value holder) {
        /** Reports whether it gives the field its first value. */
        boolean initializes() {
            return !method.inExecute() || method.code().member.isConstructor();
        }
    }

    /** A call that leaves the application's code. */
    record Exit(FlowCalls.Site site, String owner, Value result) {
        String name() {
            return site.target().name();
        }

        boolean matches(Pattern methods) {
            return methods.matcher(owner + "." + name()).matches();
        }
    }

    final List<Key> keys = new ArrayList<>();
    /** What goes into an array or a collection outside {@code execute}. */
    final List<Key> fillings = new ArrayList<>();
    final List<Length> lengths = new ArrayList<>();
    final List<Store> stores = new ArrayList<>();
    final List<Exit> exits = new ArrayList<>();
    final List<Branches> branches = new ArrayList<>();
    /** The calls of each of the application's methods. */
    final Map<Flows.Method, List<FlowCalls.Site>> callers = new HashMap<>();
    final Map<String, List<Flow>> literals = new HashMap<>();
    /** The results of remainders and masks, with which an index starts over. */
    final Set<Flow> remainders = new HashSet<>();
    /** The predicates and the uses of connections. What passes them decides which data there is, and not where that data goes. */
    final Set<Flow> filters = new HashSet<>();
    /** The source of the clock's readings and of random numbers, which differ in each run of a main class. */
    final Flow accidents = new Flow();

    void literal(String text, Value value) {
        literals.computeIfAbsent(text, unused -> new ArrayList<>()).add(value.content);
    }

    void call(Flows.Method target, FlowCalls.Site site) {
        callers.computeIfAbsent(target, unused -> new ArrayList<>()).add(site);
    }

    void exit(Exit exit, Classes classes) {
        exits.add(exit);
        List<Value> operands = exit.site.operands();
        if (exit.matches(ACCIDENTS)) {
            accidents.to(exit.site.target().isConstructor() ? operands.get(0).changes : exit.result.content, Edge.DATA);
        }
        if (exit.name().equals("floorMod")) {
            remainders.add(exit.result.content);
        }
        if (exit.site.isStatic() || operands.size() < 2 || !Containers.isContainer(exit.owner, classes)) {
            return;
        }
        if (takesKey(exit, classes)) {
            keys.add(new Key(operands.get(1).content, operands.get(0)));
        }
        if (!exit.site.caller().inExecute()) {
            operands.stream().skip(1).forEach(operand -> fillings.add(new Key(operand.content, operands.get(0))));
        }
    }

    private static boolean takesKey(Exit exit, Classes classes) {
        String first = exit.site.target().parameters().get(0);
        if (classes.supertypes(exit.owner).stream().anyMatch(INDEXED.asMatchPredicate())) {
            return first.equals("I") && !exit.site.target().isConstructor();
        }
        return first.equals(Classes.OBJECT) && !classes.is(exit.owner, "java/util/Queue");
    }

    Stream<Store> storesInto(Member field) {
        return stores.stream().filter(store -> store.field.equals(field));
    }
}
