// SPDX-License-Identifier: Apache-2.0

// The front page, and the pages about the cluster's machines, owners and settings.

import type { PageProps } from ".";
import { api, probe, useApi } from "../api";
import * as f from "../format";
import { useSupervisors, useTopologies } from "../names";
import { Card, Facts, Head, Loaded, Meter, Note, Tile, Tiles } from "../parts/basics";
import { DrainButton, Drains, useMachines } from "../parts/drains";
import { Configuration, Events, Nimbuses, States, Supervisors, Topologies, useResources, Workers } from "../parts/lists";
import { Problems } from "../parts/problems";
import { linked, number, Table } from "../parts/table";
import { link, search, to } from "../route";
import type { ClusterSummary, Conf, Overview, Owner, StateLine, Supervisor, Worker } from "../types";

export function Cluster() {
  const overview = useApi<Overview>("overview");
  const sum = (key: "emitted" | "acked" | "failed") => {
    const all = overview.data!.topologies;
    return all.length > 0 && all.every((t) => t[key] === null) ? null : all.reduce((total, t) => total + (t[key] ?? 0), 0);
  };
  const c = useApi<ClusterSummary>(probe).data;
  const own = useMachines()?.ui_version;
  const slots = overview.data?.slots ?? c?.slotsTotal ?? 0;
  return (
    <>
      <Head
        title="Cluster"
        beside={
          c && (
            <small>
              Storm {c.stormVersion}
              {own && ` · served by gust ${own}`}
            </small>
          )
        }
      />
      <Problems answer={overview} />
      {c && (
        <Tiles>
          <Tile name="Topologies" value={f.count(c.topologies)}>
            {f.plural(c.executorsTotal, "executor")}, {f.plural(c.tasksTotal, "task")}
          </Tile>
          <Tile name="Supervisors" value={f.count(c.supervisors)} tone={!c.supervisors && "bad"} />
          <Tile name="Used slots" value={`${f.count(c.slotsUsed)} of ${f.count(slots)}`}>
            <Meter tone="plain" part={c.slotsUsed / slots}>
              {f.count(Math.max(slots - c.slotsUsed, 0))} free
            </Meter>
          </Tile>
          {overview.data && (
            <>
              <Tile name="Emitted" value={f.rate(sum("emitted"))}>
                {f.rate(sum("acked"))} acked
              </Tile>
              <Tile name="Failed" value={f.rate(sum("failed"))} tone={!!sum("failed") && "bad"} />
            </>
          )}
        </Tiles>
      )}
      <Loaded answer={useTopologies()}>{({ topologies }) => <Topologies brief rows={topologies} />}</Loaded>
      <Loaded answer={useSupervisors()}>{({ supervisors }) => <Supervisors rows={supervisors} />}</Loaded>
      <Nimbuses />
      {c && <Resources c={c} />}
    </>
  );
}

function Resources({ c }: { c: ClusterSummary }) {
  const of = (free: number, total: number, unit: string) => `${f.count(free)} of ${f.count(total)}${unit} (${f.percent(1 - free / total)} assigned)`;
  // Only the resource-aware scheduler assigns any, and "0% assigned" would be wrong beside running workers.
  if (c.availMem === c.totalMem)
    return (
      <Card title="Cluster resources">
        <Facts of={{ Memory: `${f.count(c.totalMem)} MB`, CPU: `${f.count(c.totalCpu)}%`, "Generic resources": c.totalGenerics }} />
      </Card>
    );
  return (
    <Card title="Cluster resources">
      <Facts
        of={{
          "Available memory": of(c.availMem, c.totalMem, " MB"),
          "Fragmented memory": `${f.count(c.fragmentedMem)} MB`,
          "Available CPU": of(c.availCpu, c.totalCpu, "%"),
          "Fragmented CPU": `${f.count(c.fragmentedCpu)}%`,
          "Generic resources": c.totalGenerics,
          "Available generic resources": c.availGenerics,
        }}
      />
    </Card>
  );
}

export function TopologyList() {
  return (
    <>
      <Head title="Topologies" />
      <Loaded answer={useTopologies()}>{({ topologies }) => <Topologies rows={topologies} />}</Loaded>
    </>
  );
}

export function SupervisorList() {
  return (
    <>
      <Head title="Supervisors" />
      <Problems answer={useApi<Overview>("overview")} only={(p) => !!p.supervisor && !p.topology} />
      <Drains />
      <Loaded answer={useSupervisors()}>{({ supervisors }) => <Supervisors rows={supervisors} />}</Loaded>
    </>
  );
}

export function SupervisorPage({ query: { id, host } }: PageProps) {
  const answer = useApi<{ supervisors: Supervisor[]; workers: Worker[] }>("supervisor" + search({ id, host, sys: true }));
  const name = answer.data?.supervisors[0]?.host ?? host;
  return (
    <>
      <Head title={name ?? id ?? "Supervisor"} above={[["Supervisors", "./supervisors"]]}>
        {name && (
          <a class="button" href={link("logs", { host: name })}>
            Log files
          </a>
        )}
        {!!answer.data?.supervisors.length && <DrainButton host={id ?? host!} />}
      </Head>
      <Problems answer={useApi<Overview>("overview")} only={(p) => (id ? p.supervisor === id : p.host === host)} />
      <Drains only={[id ?? "", name ?? "", ...(answer.data?.supervisors.map((s) => s.id) ?? [])]} />
      <Loaded answer={answer}>
        {({ supervisors, workers }) =>
          supervisors.length === 0 ? (
            <Note>This supervisor is not currently in the cluster.</Note>
          ) : (
            <>
              <Supervisors rows={supervisors} />
              <Workers of="supervisor" rows={workers} usage={"supervisor/usage" + search({ id, host })} />
            </>
          )
        }
      </Loaded>
    </>
  );
}

export function NimbusPage() {
  return (
    <>
      <Head title="Nimbus">
        <a class="button" href="./configuration">
          Nimbus configuration
        </a>
      </Head>
      <Nimbuses />
    </>
  );
}

export function ConfigurationPage() {
  return (
    <>
      <Head title="Configuration" />
      <Loaded answer={useApi<Conf>("cluster/configuration")}>{(conf) => <Configuration title="Nimbus configuration" conf={conf} />}</Loaded>
    </>
  );
}

const promised = (amount: number | "N/A") => (amount === "N/A" ? undefined : amount);

function Owners({ rows }: { rows: Owner[] }) {
  const resources = useResources();
  const optional = { optional: true };
  return (
    <Table<Owner>
      title="Owner summary"
      rows={rows}
      empty="No user has a running topology."
      columns={[
        linked(
          "Owner",
          (o) => o.owner,
          (o) => to.owner(o.owner),
        ),
        number("Topologies", (o) => o.totalTopologies),
        number("Workers", (o) => o.totalWorkers),
        number("Executors", (o) => o.totalExecutors),
        number("Tasks", (o) => o.totalTasks),
        number("Memory usage (MB)", (o) => o.totalMemoryUsage),
        number("Memory guarantee (MB)", (o) => promised(o.memoryGuarantee), f.count, optional),
        number("Memory remaining (MB)", (o) => promised(o.memoryGuaranteeRemaining), f.count, optional),
        resources && number("CPU usage (%)", (o) => o.totalCpuUsage),
        number("CPU guarantee (%)", (o) => promised(o.cpuGuarantee), f.count, optional),
        number("CPU remaining (%)", (o) => promised(o.cpuGuaranteeRemaining), f.count, optional),
        number("Isolated nodes", (o) => (o.isolatedNodes < 0 ? undefined : o.isolatedNodes), f.count, optional),
      ]}
    />
  );
}

export function OwnerList() {
  return (
    <>
      <Head title="Owners" />
      <Loaded answer={useApi<{ owners: Owner[] }>("owner-resources")}>{({ owners }) => <Owners rows={owners} />}</Loaded>
    </>
  );
}

export function OwnerPage({ query: { id = "" } }: PageProps) {
  return (
    <>
      <Head title={id || "Owner"} above={[["Owners", "./owners"]]} />
      <Loaded answer={useApi<Owner>(api`owner-resources/${id}`)}>
        {(o) => (
          <>
            <Owners rows={[o]} />
            <Card title="Owner resource usage">
              <Facts
                of={{
                  "Requested on-heap (MB)": f.count(o.totalReqOnHeapMem),
                  "Requested off-heap (MB)": f.count(o.totalReqOffHeapMem),
                  "Requested memory (MB)": f.count(o.totalReqMem),
                  "Requested CPU (%)": f.count(o.totalReqCpu),
                  "Assigned on-heap (MB)": f.count(o.totalAssignedOnHeapMem),
                  "Assigned off-heap (MB)": f.count(o.totalAssignedOffHeapMem),
                  "Assigned memory (MB)": f.count(o.totalMemoryUsage),
                  "Assigned CPU (%)": f.count(o.totalCpuUsage),
                }}
              />
            </Card>
            <Topologies rows={o.topologies ?? []} />
          </>
        )}
      </Loaded>
    </>
  );
}

export function StatePage() {
  const topologies = useTopologies().data?.topologies;
  return (
    <>
      <Head title="State" />
      <Loaded answer={useApi<{ states: StateLine[] | null }>("state")}>
        {({ states }) => <States rows={states ?? []} running={(name) => topologies?.find((t) => t.name === name)?.id} />}
      </Loaded>
    </>
  );
}

export function EventsPage() {
  return (
    <>
      <Head title="Events" />
      <Events path="events" />
    </>
  );
}
