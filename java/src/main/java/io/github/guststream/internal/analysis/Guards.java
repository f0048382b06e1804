// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import io.github.guststream.internal.analysis.Finding.How;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Lets restored fields survive the bolt's own lazy set-up. If the set-up only gives fields values that can be stored, those fields and the guard are
 * kept too, so that it does not run again. Otherwise the bolt is not advised.
 */
final class Guards {
    /**
     * A field that {@code execute} changes.
     *
     * @param storable whether it may be kept for the sake of other fields, although it is no state
     */
    record Place(Member field, boolean storable) {}

    private final SetUps setUps;
    private final Map<String, Place> places;
    private final List<Finding> found;

    private Guards(SetUps setUps, Map<String, Place> places, List<Finding> found) {
        this.setUps = setUps;
        this.places = places;
        this.found = new ArrayList<>(found);
    }

    /** Returns the findings as the set-ups change them. The places are given by their paths. */
    static List<Finding> apply(SetUps setUps, Map<String, Place> places, List<Finding> found) {
        Guards guards = new Guards(setUps, places, found);
        List<Finding> placed = found.stream().filter(finding -> places.containsKey(finding.path())).toList();
        placed.stream().filter(finding -> !finding.canBeKept() && !finding.reason().equals(Analysis.TEMPORARY))
                .forEach(finding -> guards.examine(finding.path()));
        placed.stream().filter(Finding::canBeKept).forEach(guards::examineKept);
        return guards.found;
    }

    private void examine(String guard) {
        SetUps.SetUp setUp = setUps.behind(places.get(guard).field);
        if (setUp == null) {
            return;
        }
        List<String> paths = places.keySet().stream().filter(path -> path.equals(guard) || setUp.fields.contains(places.get(path).field)).toList();
        Map<Boolean, List<Finding>> byKept = found.stream().filter(finding -> !finding.reason().equals(Analysis.TEMPORARY))
                .filter(finding -> paths.stream().anyMatch(path -> covers(finding, path)))
                .collect(Collectors.partitioningBy(Finding::canBeKept));
        List<Finding> erased = byKept.get(true);
        if (erased.isEmpty()) {
            return;
        }
        String what = "the set-up of the field " + erased.get(0).path();
        String obstacle = obstacle(setUp, byKept.get(false));
        erased.forEach(finding -> replace(finding.with(new Traits(Set.of(), List.of(), List.of(), List.of(), List.of(guard)))));
        if (obstacle == null) {
            byKept.get(false).forEach(finding -> replace(new Finding(finding.path(), How.SNAPSHOT, what + " would run again without it")
                    .with(Traits.of(Traits.Flag.NEWLY_SELECTED))));
        } else if (found.stream().noneMatch(Guards::isRefusedByAllReleases)) {
            replace(new Finding(guard, How.REFUSED, "it guards " + what + ", which would overwrite what is restored, and must run because " + obstacle)
                    .with(Traits.of(Traits.Flag.UNADVISED)));
        }
    }

    /** A guard that is state anyway is restored, so the objects that only its set-up creates would be missing unless they are kept too. */
    private void examineKept(Finding guard) {
        Member field = places.get(guard.path()).field;
        boolean testsWhetherSet = field.type().equals("Z") || !Member.isPrimitive(field.type());
        List<Finding> unkept = found.stream().filter(this::isNullAfterRestore).toList();
        SetUps.SetUp setUp = testsWhetherSet && !unkept.isEmpty() ? setUps.behind(field) : null;
        if (setUp == null || !setUp.assigned.contains(field)) {
            return;
        }
        for (Finding finding : unkept) {
            Member member = places.get(finding.path()).field;
            if (setUp.assigned.contains(member) && setUps.behind(member) == null) {
                replace(keptOrRefused(finding, guard.path()));
            }
        }
    }

    private boolean isNullAfterRestore(Finding finding) {
        boolean unkept = finding.how() == How.NOT_COVERED || finding.isLeftOut();
        Place place = places.get(finding.path());
        return unkept && place != null && !Member.isPrimitive(place.field.type()) && !finding.reason().equals(Analysis.TEMPORARY);
    }

    /** A statistic can be stored, and any other field that is not kept cannot. */
    private static Finding keptOrRefused(Finding finding, String guard) {
        String reason = "execute sets it up together with the field " + guard + ", and would not do so again once that is restored";
        if (!finding.isLeftOut()) {
            return new Finding(finding.path(), How.REFUSED, reason).with(Traits.of(Traits.Flag.UNADVISED));
        }
        return new Finding(finding.path(), How.SNAPSHOT, reason).with(finding.traits())
                .with(new Traits(Set.of(Traits.Flag.NEWLY_SELECTED), List.of(), List.of(), List.of(), List.of(guard)));
    }

    private static boolean isRefusedByAllReleases(Finding finding) {
        return finding.how() == How.REFUSED && !finding.has(Traits.Flag.UNADVISED);
    }

    private static boolean covers(Finding finding, String path) {
        return (path + ".").startsWith(finding.path() + ".");
    }

    private String obstacle(SetUps.SetUp setUp, List<Finding> unkept) {
        if (setUp.effect != null) {
            return "it uses " + setUp.effect;
        }
        return unkept.stream().filter(finding -> !finding.isLeftOut() && !places.get(finding.path()).storable).findFirst()
                .map(finding -> "the field " + finding.path() + " cannot be stored").orElse(null);
    }

    private void replace(Finding next) {
        found.replaceAll(finding -> finding.path().equals(next.path()) ? next : finding);
    }
}
