// SPDX-License-Identifier: Apache-2.0

// The page of a topology.

import { useEffect } from "preact/hooks";
import type { PageProps } from ".";
import { api, reask, useApi, type Answer } from "../api";
import * as f from "../format";
import { useTopologies } from "../names";
import { LogLevels, TopologyActions } from "../parts/actions";
import { Card, Choice, Facts, Head, Loaded, Pill, Tiles } from "../parts/basics";
import { Crossings } from "../parts/crossings";
import { Charts, Dataflow } from "../parts/heavy";
import { Lags } from "../parts/lags";
import { Entries } from "../parts/entries";
import { Configuration, Events, States, useResources, Workers } from "../parts/lists";
import { Problems } from "../parts/problems";
import { ScalingTable } from "../parts/scaling";
import { Checkpoints, DataflowTiles, Phases, Splits, Stages } from "../parts/stages";
import { measured, ErrorAt, RateTiles, statsColumns, useStats, WindowBar, WindowTable } from "../parts/stats";
import { BorderStreams } from "../parts/streams";
import { linked, number, Table, text } from "../parts/table";
import { TopologyStatus, VersionTable } from "../parts/versions";
import { here, link, route, to } from "../route";
import { idOf, type ComponentLine, type Flow, type Graph, type Sites, type StateLine, type TopologyPage, type Worker } from "../types";
import { SearchForm } from "./search";
import { Borders, Parts } from "./sites";

const tabs = {
  "": "Overview",
  workers: "Workers",
  state: "State and sites",
  versions: "Versions",
  scaling: "Scaling",
  events: "Events",
  logs: "Logs",
  configuration: "Configuration",
};

export function Topology({ query: { id = "", tab = "" } }: PageProps) {
  const answer = useStats<TopologyPage>(api`topology/${id}`);
  const flow = useApi<Flow>(api`topology/${id}/flow`);
  const t = answer.data;
  const beside = t && (
    <>
      <TopologyStatus status={t.status} trial={flow.data} />
      {t.debug && <Pill tone="warn">debugging</Pill>}
      <small>
        {flow.data?.version && `version ${flow.data.version} · `}
        up {f.duration(t.uptimeSeconds)} · {f.plural(t.workersTotal, "worker")} · {f.plural(t.executorsTotal, "executor")}
      </small>
    </>
  );
  // The list lags behind an update for a moment, and only it can tell whether the topology has ended or has a new id.
  const listed = useTopologies();
  const missing = answer.fault?.status === 404;
  useEffect(() => void (missing && reask("topology/summary")), [missing]);
  const ended = missing && (!!listed.fault || listed.data?.topologies.every((other) => other.id !== id));
  if (ended) return <Ended id={id} />;
  return (
    <>
      <Head title={t?.name ?? (f.nameOf(id) || "Topology")} above={[["Topologies", "./topologies"]]} beside={beside}>
        {t && <TopologyActions t={t} dataflow={!!flow.data?.dataflow} />}
      </Head>
      <Choice label="Topology tabs" look="tabs" of={Object.entries(tabs).map(([key, name]) => [name, here({ tab: key }), key === tab])} />
      {tab === "events" ? (
        <Events path={api`topology/${id}/events`} />
      ) : (
        <Loaded answer={missing ? {} : answer}>
          {(t) => {
            if (tab === "workers") return <WorkersTab t={t} />;
            if (tab === "state") return <StateTab t={t} />;
            if (tab === "versions") return <VersionTable id={t.id} />;
            if (tab === "scaling") return <Loaded answer={flow}>{(now) => <ScalingTab id={t.id} flow={now} />}</Loaded>;
            if (tab === "logs") return <LogsTab t={t} />;
            if (tab === "configuration") return <Configuration title="Topology configuration" conf={t.configuration} />;
            return <OverviewTab t={t} flow={flow} />;
          }}
        </Loaded>
      )}
    </>
  );
}

/** Ended is what is left of a topology: its events and its logs. */
function Ended({ id }: { id: string }) {
  const name = f.nameOf(id);
  return (
    <>
      <Head title={name || "Topology"} above={[["Topologies", "./topologies"]]} />
      <p class="note alone">No topology {name} is running.</p>
      {id && <Events path={api`topology/${id}/events`} />}
      <SearchForm query={{ id }} />
    </>
  );
}

function ScalingTab({ id, flow }: { id: string; flow: Flow }) {
  if (flow.scaling) return <ScalingTable topology={id} rows={flow.scaling} />;
  return (
    <p class="note alone">{flow.dataflow ? "A dataflow is not autoscaled, because its tasks share all cores of their workers." : "No bolt has advice."}</p>
  );
}

function OverviewTab({ t, flow }: { t: TopologyPage; flow: Answer<Flow> }) {
  const resources = useResources();
  const dataflow = flow.data?.dataflow;
  return (
    <>
      <Problems inside answer={flow} />
      {dataflow && <Phases of={dataflow} />}
      {flow.data && <Tiles>{dataflow ? <DataflowTiles of={dataflow} /> : <RateTiles now={flow.data} />}</Tiles>}
      <Card title="Graph" tools={flow.fault?.status === 501 && <small>10-minute averages</small>}>
        {flow.fault?.status === 501 ? <StormDataflow t={t} /> : <Loaded answer={flow}>{(graph) => <Dataflow topology={t.id} graph={graph} />}</Loaded>}
      </Card>
      {dataflow ? (
        <>
          {dataflow.crossings && <Crossings topology={t.id} rows={dataflow.crossings} />}
          <Stages topology={t.id} rows={dataflow.stages} />
          <Splits topology={t.id} of={dataflow} />
          <Charts topology={t.id} stages />
          <Checkpoints replicas={dataflow.replicas} />
        </>
      ) : (
        <>
          {flow.data?.borders && <BorderStreams topology={t.id} rows={flow.data.borders} />}
          {flow.data && <Charts topology={t.id} />}
          <WindowBar />
          <Components title="Spouts" topology={t.id} rows={t.spouts} />
          <Lags topology={t.id} />
          <Components title="Bolts" topology={t.id} rows={t.bolts} />
          <WindowTable title="Topology stats" rows={t.topologyStats} />
        </>
      )}
      <Card title="Topology summary">
        <Facts
          of={{
            Id: t.id,
            Owner: t.owner && <a href={to.owner(t.owner)}>{t.owner}</a>,
            Workers: <a href={here({ tab: "workers" })}>{f.plural(t.workersTotal, "worker")}</a>,
            Executors: f.count(t.executorsTotal),
            Tasks: f.count(t.tasksTotal),
            "Replication count": t.replicationCount,
            "Assigned memory": `${f.count(t.assignedTotalMem)} MB`,
            "Assigned CPU": resources && `${f.count(t.assignedCpu)}%`,
            "Assigned generic resources": resources && t.assignedGenericResources,
            "Topology version": t.topologyVersion,
            "Storm version": t.stormVersion,
            "Scheduler info": t.schedulerInfo,
          }}
        />
      </Card>
    </>
  );
}

type Visualization = Record<string, { ":inputs": { ":component": string; ":stream": string; ":grouping": string }[] }>;

/** StormDataflow draws from Storm's own routes. They have no rate for a stream, so a bolt's is shared among its inputs by what their sources emit. */
function StormDataflow({ t }: { t: TopologyPage }) {
  const recent = useApi<TopologyPage>(api`topology/${t.id}?window=600`).data ?? t;
  const graph = (inputs: Visualization): Graph => {
    const perSecond = (n = 0) => n / Math.max(1, Math.min(600, t.uptimeSeconds));
    const components = [...recent.spouts, ...recent.bolts].map((c) => ({
      id: idOf(c),
      kind: c.spoutId === undefined ? ("bolt" as const) : ("spout" as const),
      executors: c.executors,
      silent: 0,
      back_pressure: false,
      executed: perSecond(c.executed),
      emitted: perSecond(c.emitted),
      acked: perSecond(c.acked),
      failed: perSecond(c.failed),
      latency_ms: measured(c, c.spoutId === undefined ? "executeLatency" : "completeLatency"),
      capacity: Number(c.capacity ?? 0),
    }));
    const emitted = new Map(components.map((c) => [c.id, c.emitted]));
    const edges = components.flatMap((c) => {
      const all = inputs[c.id]?.[":inputs"] ?? [];
      const offered = all.reduce((sum, input) => sum + (emitted.get(input[":component"]) ?? 0), 0);
      return all.map((input) => ({
        from: input[":component"],
        to: c.id,
        stream: input[":stream"],
        grouping: input[":grouping"].toLowerCase(),
        rate: (c.executed * emitted.get(input[":component"])!) / offered || 0,
        failed: 0,
        back_pressure: false,
      }));
    });
    return { components, edges };
  };
  return <Loaded answer={useApi<Visualization>(api`topology/${t.id}/visualization`)}>{(v) => <Dataflow topology={t.id} graph={graph(v)} />}</Loaded>;
}

function Components({ title, topology, rows }: { title: string; topology: string; rows: ComponentLine[] }) {
  const resources = useResources();
  const { window, sys } = route.value.query;
  const error = (c: ComponentLine) =>
    c.lastError && (
      <>
        <div class={c.errorLapsedSecs < 1800 ? "bad" : ""}>{f.clip(c.lastError, 90)}</div>
        <ErrorAt topology={topology} e={c} />
      </>
    );
  return (
    <Table<ComponentLine>
      title={title}
      rows={rows}
      columns={[
        linked("Id", idOf, (c) => link("component", { topology_id: topology, id: idOf(c), window, sys })),
        number("Executors", (c) => c.executors),
        number("Tasks", (c) => c.tasks),
        ...statsColumns(rows),
        resources && number("Req on-heap (MB)", (c) => c.requestedMemOnHeap),
        resources && number("Req off-heap (MB)", (c) => c.requestedMemOffHeap),
        resources && number("Req CPU (%)", (c) => c.requestedCpu),
        resources && text("Req generic", (c) => c.requestedGenericResourcesComp, { optional: true }),
        text("Last error", (c) => c.lastError, { kind: "prose", optional: true, show: error }),
      ]}
    />
  );
}

function WorkersTab({ t }: { t: TopologyPage }) {
  return (
    <>
      <Workers of="topology" rows={t.workers} usage={api`topology/${t.id}/usage`} />
      <Table<"requested" | "assigned">
        title="Topology resources"
        rows={["requested", "assigned"]}
        columns={[
          text("Resources", (side) => side),
          number("On-heap (MB)", (side) => t[`${side}RegularOnHeapMem`]),
          number("Shared on-heap (MB)", (side) => t[`${side}SharedOnHeapMem`]),
          number("Off-heap (MB)", (side) => t[`${side}RegularOffHeapMem`]),
          number("Shared off-heap (MB)", (side) => t[`${side}SharedOffHeapMem`]),
          number("Total memory (MB)", (side) => t[`${side}TotalMem`]),
          number("CPU (%)", (side) => t[`${side}Cpu`]),
          text("Generic resources", (side) => t[`${side}GenericResources`], { optional: true }),
        ]}
      />
    </>
  );
}

function StateTab({ t }: { t: TopologyPage }) {
  const sites = useApi<Sites>("sites").data;
  const own = <T extends { topology: string }>(all?: T[] | null) => all?.filter((one) => one.topology === t.id) ?? [];
  return (
    <>
      <Loaded answer={useApi<{ states: StateLine[] | null }>(api`topology/${t.id}/state`)}>
        {({ states }) => (
          <>
            <States rows={states ?? []} running={() => t.id} />
            {!!states?.length && <Entries key={t.id} topology={t.id} states={states} />}
          </>
        )}
      </Loaded>
      <Parts rows={own(sites?.parts)} empty="This topology runs only in this site." />
      {own(sites?.flows).length > 0 && <Borders rows={own(sites?.flows)} />}
    </>
  );
}

function LogsTab({ t }: { t: TopologyPage }) {
  return (
    <>
      <SearchForm query={{ id: t.id }} />
      <LogLevels id={t.id} />
      <Table<Worker>
        title="Worker logs"
        rows={t.workers}
        columns={[
          linked(
            "Log",
            (w) => `${w.host}:${w.port}`,
            (w) => to.workerLog(t.id, w.host, w.port),
          ),
          linked(
            "Files",
            () => "all files and dumps",
            (w) => to.worker(t.id, w.host, w.port),
          ),
        ]}
      />
    </>
  );
}
