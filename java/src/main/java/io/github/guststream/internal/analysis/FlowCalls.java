// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Flow.Edge;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Adds calls to {@link Flows}. The application's methods are followed, and the others are judged by their classes. */
record FlowCalls(Flows flows) {
    private static final Pattern METRICS = Pattern.compile("org/apache/storm/(metric/api|metrics2)/.*|(com/codahale/metrics|io/micrometer|io/prometheus)/.*");
    /** These change nothing but their receivers and arguments. */
    private static final Pattern LOCAL = Pattern.compile("java/lang/(invoke/StringConcatFactory|runtime/\\w+|(Strict)?Math)|java/(text|time)/.*");
    private static final Pattern CLOCKS = Pattern.compile("(java/lang/System|org/apache/storm/utils/Time)\\.(nanoTime|currentTime\\w+|delta\\w+"
            + "|getProperty|lineSeparator)");
    private static final Pattern FILES = Pattern.compile("java/io/\\w*(Writer|OutputStream|PrintStream)");
    private static final Pattern QUANTITIES = Pattern.compile("java/(lang/(Long|Double|Math)|util/concurrent/(TimeUnit|atomic/AtomicLong))");
    private static final Pattern FUNCTIONS = Pattern.compile("java/util/(function/.*|Comparator|stream/Collector)|java/lang/Runnable");
    private static final Pattern OUTCOMES = Pattern.compile("ack|fail|reportError|resetTimeout|flush");
    private static final Set<Role> TOOLS = Set.of(Role.TOOL, Role.LOGGER, Role.CONNECTION);

    /** A call. Its operands include the receiver, and {@code control} decides whether it runs. */
    record Site(Flows.Method caller, boolean isStatic, boolean isVirtual, Member target, List<Value> operands, Flow control, Branches.Segment place) {}

    static boolean isMetric(String type, Classes classes) {
        return classes.supertypes(type).stream().anyMatch(METRICS.asMatchPredicate());
    }

    /** Returns the call's result. */
    Value call(Site site) {
        Value result = new Value();
        List<Flows.Method> targets = flows.targets(site.target, site.isVirtual);
        for (Flows.Method target : targets) {
            enter(target, site.operands);
            flows.trace.call(target, site);
            site.control.to(target.control(), Edge.CONTROL);
            target.result().copyTo(result);
        }
        if (site.target.isConstructor()) {
            // Whoever gets the object may call such a method, which may read the fields of the component.
            flows.implicitMethodsOf(site.target.owner()).forEach(method -> method.result().content.to(site.operands.get(0).changes, Edge.DATA));
        }
        ClassInfo.Method resolved = flows.classes.resolve(site.target.owner(), site.target);
        String owner = resolved != null && flows.classes.isOwn(site.target.owner()) ? resolved.member.owner() : site.target.owner();
        if (!flows.classes.isOwn(owner) || targets.isEmpty()) {
            foreign(site, owner).copyTo(result);
        }
        return flows.partOf(result, site.target.type());
    }

    private static void enter(Flows.Method target, List<Value> operands) {
        for (int i = 0; i < operands.size(); i++) {
            operands.get(i).copyTo(target.parameters().get(i));
        }
    }

    /** Returns a lambda, whose content is what it has captured and what it returns. A call of it counts as a change, and so comes back here. */
    Value lambda(String type, Member lambda, List<Value> captured) {
        Value created = new Value();
        created.lambda = lambda;
        created.captures = captured.size();
        if (type.matches("java/util/function/\\w*Predicate")) {
            flows.trace.filters.add(created.content);
        }
        captured.forEach(value -> value.content.to(created.content, Edge.DATA));
        if (Containers.changes(lambda) && !captured.isEmpty()) {
            created.changes.to(captured.get(0).changes, Edge.CONTROL);
        }
        List<Flows.Method> targets = lambda.isConstructor() ? List.of() : flows.targets(lambda, true);
        for (Flows.Method target : targets) {
            enter(target, captured);
            created.changes.to(target.control(), Edge.CONTROL);
            target.result().content.to(created.content, Edge.DATA);
            if (isMetric(type, flows.classes)) {
                target.result().content.to(flows.log, Edge.DATA);
            }
        }
        return created;
    }

    private Value foreign(Site site, String owner) {
        Classes classes = flows.classes;
        Role role = classes.role(owner);
        String name = site.target.name();
        Flow operands = new Flow();
        Edge edge = QUANTITIES.matcher(owner).matches() ? Edge.QUANTITY : Edge.DATA;
        List<String> types = site.target.operandTypes(site.isStatic(), site.target.owner());
        for (int i = 0; i < types.size(); i++) {
            // A spout's message id only names a tuple. It is the one parameter of a collector that takes any object.
            boolean isId = role == Role.COLLECTOR && types.get(i).equals(Classes.OBJECT);
            Flow use = new Flow();
            site.operands.get(i).content.to(use, Edge.QUANTITY);
            use.to(isId ? flows.log : operands, edge);
            if (TOOLS.contains(classes.role(types.get(i)))) {
                flows.toolUses.add(use);
            }
            if (classes.role(types.get(i)) == Role.CONNECTION && !types.get(i).startsWith("java/io/")) {
                flows.trace.filters.add(use);
            }
        }
        Flow action = new Flow();
        operands.to(action, Edge.QUANTITY);
        site.control.to(action, Edge.CONTROL);
        Value result = Value.origin();
        operands.to(result.content, Edge.QUANTITY);
        flows.trace.exit(new Trace.Exit(site, owner, result), classes);
        if (CLOCKS.matcher(owner + "." + name).matches()) {
            if (name.equals("nanoTime")) {
                flows.clock.to(result.content, Edge.QUANTITY);
            }
        } else if (role == Role.LOGGER || isMetric(owner, classes) || role == Role.CONTEXT && name.matches("register(Metric|Gauge)")
                || !site.isStatic() && site.operands.get(0).console) {
            action.to(flows.log, Edge.DATA);
        } else if (FILES.matcher(owner).matches() && !site.caller.inExecute()) {
            action.to(flows.report, Edge.DATA);
        } else if (isLocal(owner, role)) {
            change(site, action, result);
        } else {
            if (role != Role.TUPLE && !(role == Role.CONTEXT && name.startsWith("get"))) {
                action.to(flows.effect, Edge.DATA);
            }
            result.changes.to(flows.effect, Edge.DATA);
            noteTargets(site, types, action);
        }
        return result;
    }

    /** Unknown code may emit with a collector that it gets, and may change the object that it is called on. */
    private void noteTargets(Site site, List<String> types, Flow action) {
        boolean hasCollector = types.stream().anyMatch(type -> flows.classes.role(type) == Role.COLLECTOR);
        if (hasCollector && !OUTCOMES.matcher(site.target.name()).matches()) {
            action.to(flows.emit, Edge.DATA);
        }
        if (!site.isStatic() && flows.classes.role(site.target.owner()).isState() && !ReadOnlyMethods.include(site.target)) {
            action.to(site.operands.get(0).changes, Edge.CONTROL);
        }
    }

    private boolean isLocal(String owner, Role role) {
        Classes classes = flows.classes;
        return classes.isValue(owner) && !owner.matches("java/(io|net)/.*") || LOCAL.matcher(owner).matches()
                || role == Role.DATA && !classes.isOwn(owner) && Containers.isContainer(owner, classes);
    }

    /** Stands in for a collection, a builder or a computation. */
    private void change(Site site, Flow action, Value result) {
        Member target = site.target;
        List<String> types = target.operandTypes(site.isStatic(), target.owner());
        boolean stores = !site.isStatic() && !flows.classes.isValue(target.owner()) && (target.isConstructor() || Containers.changes(target));
        boolean fills = target.name().matches("toArray|drainTo") || site.isStatic() && target.type().matches("[VZ]") && !target.name().startsWith("eq");
        if (target.isConstructor()) { // This includes a value, which nothing changes afterwards.
            action.to(site.operands.get(0).changes, Edge.DATA);
        }
        for (int i = 0; i < types.size(); i++) {
            Value operand = site.operands.get(i);
            if (FUNCTIONS.matcher(types.get(i)).matches()) {
                apply(operand, site, action);
            } else if (!flows.classes.isValue(types.get(i))) {
                result.changes.to(operand.changes, Edge.DATA);
                int position = site.isStatic() ? i : i - 1;
                boolean filled = position < 0 ? stores : KnownMethods.fills(target, position, flows.classes) && !stores;
                if (fills || filled) {
                    action.to(operand.changes, Edge.DATA);
                } else if (stores) {
                    site.operands.get(0).changes.to(operand.changes, Edge.DATA);
                }
            }
        }
    }

    /** Calls a function with what the other operands hold. */
    private void apply(Value function, Site site, Flow action) {
        Member target = function.lambda;
        if (target != null && isLocal(target.owner(), flows.classes.role(target.owner())) && !Containers.changes(target)) {
            return;
        }
        Flows.Method method = target == null ? null : flows.method(target);
        if (method == null) {
            action.to(flows.effect, Edge.DATA);
            return;
        }
        action.to(method.control(), Edge.CONTROL);
        for (Value parameter : method.parameters().subList(function.captures, method.parameters().size())) {
            site.operands.stream().filter(operand -> operand != function).forEach(operand -> operand.copyTo(parameter));
        }
    }
}
