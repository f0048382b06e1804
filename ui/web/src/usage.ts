// SPDX-License-Identifier: Apache-2.0

// The CPU and memory that workers use, as their supervisors measure it.

import { useApi } from "./api";
import type { Usage, Worker } from "./types";

/** useUsage asks a usage route, and returns a lookup. It finds nothing if Nimbus or the supervisor is Storm's or an older gust's. */
export function useUsage(path: string): (w: Worker) => Usage | undefined {
  const all = useApi<{ workers: Usage[] }>(path).data?.workers ?? [];
  const byWorker = new Map(all.map((u) => [`${u.topology} ${u.supervisor} ${u.port}`, u]));
  return (w) => byWorker.get(`${w.topologyId} ${w.supervisorId} ${w.port}`);
}
