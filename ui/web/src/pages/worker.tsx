// SPDX-License-Identifier: Apache-2.0

// The page of a worker: what runs in it, its files, and the actions that reach its process.

import type { PageProps } from ".";
import { api, useApi } from "../api";
import * as f from "../format";
import { profilerOf, WorkerActions } from "../parts/actions";
import { Card, Facts, Head, Loaded, Note, Pill } from "../parts/basics";
import { Problems } from "../parts/problems";
import { linked, number, Table } from "../parts/table";
import { link, to } from "../route";
import type { ComponentPage, Flow, TopologyPage } from "../types";
import { useUsage } from "../usage";
import { useAbove } from "./component";
import { Files } from "./logs";

export function Worker({ query: { topology_id: topology = "", host = "", ...query } }: PageProps) {
  const port = Number(query.port);
  const answer = useApi<TopologyPage>(api`topology/${topology}?sys=true`);
  const w = answer.data?.workers.find((w) => w.host === host && w.port === port);
  const components = Object.entries(w?.componentNumTasks ?? {}).filter(([id]) => id !== "__system");
  const page = useApi<ComponentPage>(components.length ? api`topology/${topology}/component/${components[0][0]}` : null).data;
  const usageOf = useUsage(api`topology/${topology}/usage`);
  const used = w && usageOf(w);
  const profiler = profilerOf(page, { host, port });
  return (
    <>
      <Head
        title={`Worker ${host}:${port}`}
        above={useAbove(topology)}
        beside={profiler && <Pill tone="warn">profiling for {f.duration(-profiler.timestamp / 1000)} more</Pill>}
      >
        {w && <WorkerActions topology={topology} slots={[{ host, port }]} page={page} />}
      </Head>
      <Problems inside answer={useApi<Flow>(api`topology/${topology}/flow`)} only={(p) => p.host === host && p.port === port} />
      <Loaded answer={answer} gone="This worker's topology has ended.">
        {() =>
          !w ? (
            <Note>The topology currently has no worker on this host and port.</Note>
          ) : (
            <>
              <Card title="Worker summary">
                <Facts
                  of={{
                    Supervisor: <a href={to.supervisor(w.supervisorId)}>{w.supervisorId}</a>,
                    Uptime: f.duration(w.uptimeSeconds),
                    Executors: w.executorsTotal,
                    "CPU in use": used && `${f.cpu(used.cpu_percent)} of one core`,
                    "Memory in use": used && `${f.bytes(used.memory_bytes)} in ${f.plural(used.processes, "process", "processes")}`,
                    "Assigned memory": `${f.count(w.assignedMemOnHeap)} MB on heap, ${f.count(w.assignedMemOffHeap)} MB off heap`,
                    "Assigned CPU": `${f.count(w.assignedCpu)}%`,
                    Log: <a href={to.workerLog(topology, host, port)}>worker.log</a>,
                    Profiler: page?.profileActionEnabled === false && "off (worker.profiler.enabled)",
                  }}
                />
              </Card>
              <Table<[string, number]>
                title="Components"
                rows={components}
                columns={[
                  linked(
                    "Component",
                    ([id]) => id,
                    ([id]) => link("component", { topology_id: topology, id, filter: `${host}:${port}`, sys: id.startsWith("__") }),
                  ),
                  number("Tasks here", ([, tasks]) => tasks),
                ]}
              />
            </>
          )
        }
      </Loaded>
      <Files title="Logs and dumps" host={host} topology={topology} port={port} />
    </>
  );
}
