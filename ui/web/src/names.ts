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
