// SPDX-License-Identifier: Apache-2.0

// The lists of topologies and supervisors that many pages need, and the name of a topology of which only the id is at hand.

import { useApi } from "./api";
import { nameOf } from "./format";
import type { Supervisor, TopologySummary } from "./types";

export const useTopologies = () => useApi<{ topologies: TopologySummary[] }>("topology/summary");
export const useSupervisors = () => useApi<{ supervisors: Supervisor[] }>("supervisor/summary");

/** useNameOf asks Nimbus, since the id of a topology that spans sites has its home's name in it too, which nameOf cannot tell from the rest. */
export function useNameOf(): (id: string) => string {
  const names = new Map(useTopologies().data?.topologies.map((t) => [t.id, t.name]));
  return (id) => names.get(id) ?? nameOf(id);
}

/** useCurrentId returns the id under which a topology runs now, given its name or the id of any of its versions. Otherwise it returns what it is given. */
export function useCurrentId(given: string | undefined): string | undefined {
  const all = useApi<{ topologies: TopologySummary[] }>(given ? "topology/summary" : null).data?.topologies ?? [];
  const found = all.find((t) => t.id === given) ?? all.find((t) => t.name === given) ?? all.find((t) => nameOf(t.id) === nameOf(given!));
  return found?.id ?? given;
}
