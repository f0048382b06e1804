// SPDX-License-Identifier: Apache-2.0

// The tables that are on more than one page.

import { probe, useApi } from "../api";
import * as f from "../format";
import { useNameOf } from "../names";
import { link, to } from "../route";
import { boltOf, type Conf, type Nimbus, type Overview, type SiteEvent, type StateLine, type Supervisor, type TopologySummary, type Worker } from "../types";
import { useUsage } from "../usage";
import { Loaded, Meter, Pill, Status } from "./basics";
import { toneOf } from "./problems";
import { DrainPill, drainStatus, useMachines } from "./drains";
import { linked, number, Table, text } from "./table";
import { TopologyStatus } from "./versions";

/** useResources says whether the cluster shows CPU and generic resources (scheduler.display.resource). */
export const useResources = () => useApi<{ schedulerDisplayResource: boolean }>(probe).data?.schedulerDisplayResource ?? false;

/** Topologies lists those with problems first. `brief` leaves Storm's rarer columns out. */
export function Topologies({ rows, brief }: { rows: TopologySummary[]; brief?: boolean }) {
  const overview = useApi<Overview>("overview").data;
  const resources = useResources() && !brief;
  const now = new Map(overview?.topologies.filter((t) => t.time).map((t) => [t.id, t]));
  const trials = new Map(overview?.topologies.map((t) => [t.id, t]));
  const problems = overview?.problems ?? [];
  const worst = new Map(problems.map((p, rank) => [p.topology, rank] as const).reverse());
  const rank = (t: TopologySummary) => worst.get(t.id) ?? problems.length;
  const status = (t: TopologySummary) => {
    const own = worst.has(t.id) ? problems.filter((p) => p.topology === t.id) : [];
    return (
      <>
        <TopologyStatus status={t.status} trial={trials.get(t.id)} /> {own.length > 0 && <Pill tone={toneOf(own[0])}>{f.plural(own.length, "problem")}</Pill>}
      </>
    );
  };
  const capacity = (t: TopologySummary) => now.get(t.id)?.capacity;
  const failed = (t: TopologySummary) => now.get(t.id)?.failed;
  const live = !!overview;
  return (
    <Table<TopologySummary>
      title="Topology summary"
      empty="No topology is running. Submit one with “storm jar” or “gust submit”."
      rows={rows.toSorted((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name))}
      tools={brief && <a href="./topologies">All columns</a>}
      columns={[
        linked(
          "Name",
          (t) => t.name,
          (t) => to.topology(t.id),
        ),
        text("Status", (t) => t.status, { show: status }),
        live && number("Emitted", (t) => now.get(t.id)?.emitted, f.rate),
        live && number("Failed", failed, f.rate, { show: (t) => <span class={failed(t) ? "bad" : ""}>{f.rate(failed(t))}</span> }),
        live && number("Latency", (t) => now.get(t.id)?.latency_ms, f.latency),
        live && number("Busiest bolt", capacity, f.percent, { show: (t) => <Meter part={capacity(t) ?? 0}>{f.percent(capacity(t))}</Meter> }),
        linked(
          "Owner",
          (t) => t.owner,
          (t) => to.owner(t.owner!),
          { optional: true },
        ),
        number("Uptime", (t) => t.uptimeSeconds, f.duration),
        number("Workers", (t) => t.workersTotal),
        number("Executors", (t) => t.executorsTotal),
        !brief && number("Tasks", (t) => t.tasksTotal),
        !brief && number("Replication count", (t) => t.replicationCount),
        !brief && number("Assigned mem (MB)", (t) => t.assignedTotalMem),
        resources && number("Assigned CPU (%)", (t) => t.assignedCpu),
        !brief && text("Generic resources", (t) => t.assignedGenericResources, { optional: true }),
        !brief && text("Topology version", (t) => t.topologyVersion, { optional: true }),
        !brief && text("Storm version", (t) => t.stormVersion, { optional: true }),
        !brief && text("Scheduler info", (t) => t.schedulerInfo, { optional: true, kind: "prose" }),
      ]}
    />
  );
}

/** gustVersion is a column that leaves the commit of a development build to its tooltip. */
const gustVersion = <Row,>(of: (row: Row) => string | undefined) =>
  text<Row>("gust", of, { optional: true, show: (row) => <span title={of(row)}>{f.clip(of(row) ?? "", 16)}</span> });

export function Supervisors({ rows }: { rows: Supervisor[] }) {
  const resources = useResources();
  const machines = useMachines();
  const drain = (s: Supervisor) => machines?.drains.find((d) => d.host === s.host || d.host === s.id);
  const used = (name: string, of: (s: Supervisor) => [number, number]) =>
    number<Supervisor>(name, (s) => of(s)[0], f.count, {
      show: (s) => (
        <Meter tone="plain" part={of(s)[0] / of(s)[1]}>
          {of(s).map(f.count).join(" of ")}
        </Meter>
      ),
    });
  return (
    <Table<Supervisor>
      title="Supervisor summary"
      empty="No supervisor is running. Start one with “gust supervisor”."
      rows={rows}
      columns={[
        linked(
          "Host",
          (s) => s.host,
          (s) => to.host(s.host),
        ),
        linked(
          "Id",
          (s) => s.id,
          (s) => to.supervisor(s.id),
          {
            show: (s) => (
              <a href={to.supervisor(s.id)} title={s.id}>
                {f.clip(s.id, 14)}
              </a>
            ),
          },
        ),
        text("Blacklisted", (s) => (s.blacklisted ? "blacklisted" : ""), { optional: true, show: (s) => s.blacklisted && <Pill tone="bad">blacklisted</Pill> }),
        text("Drain", (s) => drainStatus(drain(s)), { optional: true, show: (s) => <DrainPill of={drain(s)} /> }),
        number("Uptime", (s) => s.uptimeSeconds, f.duration),
        used("Used slots", (s) => [s.slotsUsed, s.slotsTotal]),
        number("Free slots", (s) => (drain(s) ? 0 : s.slotsFree)),
        rows.some((s) => s.usedMem > 0) && used("Assigned mem (MB)", (s) => [s.usedMem, s.totalMem]),
        resources && number("Free mem (MB)", (s) => s.availMem),
        resources && used("Used CPU (%)", (s) => [s.usedCpu, s.totalCpu]),
        resources && number("Free CPU (%)", (s) => s.availCpu),
        resources && text("Generic resources", (s) => s.totalGenericResources, { optional: true }),
        resources && text("Used generic", (s) => s.usedGenericResources, { optional: true }),
        resources && text("Free generic", (s) => s.availGenericResources, { optional: true }),
        text("Version", (s) => s.version),
        gustVersion((s) => machines?.supervisor_versions[s.id]),
        linked(
          "Log",
          () => "log",
          (s) => to.daemonLog(s.host, "supervisor"),
        ),
      ]}
    />
  );
}

export function Nimbuses() {
  const machines = useMachines();
  return (
    <Loaded answer={useApi<{ nimbuses: Nimbus[] }>("nimbus/summary")}>
      {({ nimbuses }) => (
        <Table<Nimbus>
          title="Nimbus summary"
          rows={nimbuses}
          columns={[
            text("Host", (n) => n.host),
            text("Port", (n) => (n.tlsPort ? `${n.tlsPort} (TLS)` : n.port)),
            text("Status", (n) => n.status, { show: (n) => <Status status={n.status} /> }),
            number("Uptime", (n) => Number(n.nimbusUpTimeSeconds), f.duration),
            text("Version", (n) => n.version),
            gustVersion((n) => machines?.nimbus_versions?.[`${n.host}:${n.port}`]),
            linked(
              "Log",
              () => "log",
              (n) => to.daemonLog(n.host, "nimbus"),
            ),
          ]}
        />
      )}
    </Loaded>
  );
}

/** Counted lists components with their numbers of tasks. */
export function Counted({ of, href }: { of: Record<string, number> | null; href: (component: string) => string }) {
  const all = Object.entries(of ?? {});
  const chips = all.map(([id, tasks]) => (
    <a class="chip" href={href(id)}>
      {id} <small>×{tasks}</small>
    </a>
  ));
  if (all.length <= 8) return <>{chips}</>;
  return (
    <details>
      <summary>{all.length} components</summary>
      {chips}
    </details>
  );
}

/** Workers takes the route that has their measured CPU and memory as `usage`. */
export function Workers({ rows, of, usage }: { rows: Worker[]; of: "topology" | "supervisor"; usage: string }) {
  const used = useUsage(usage);
  const measured = rows.some(used);
  const resources = useResources();
  const components = (w: Worker) => <Counted of={w.componentNumTasks} href={(id) => to.component(w.topologyId, id)} />;
  return (
    <Table<Worker>
      title="Worker resources"
      empty="No worker is assigned."
      rows={rows}
      columns={[
        linked(
          "Worker",
          (w) => `${w.host}:${w.port}`,
          (w) => to.worker(w.topologyId, w.host, w.port),
        ),
        of === "topology" &&
          linked(
            "Supervisor",
            (w) => w.supervisorId,
            (w) => to.supervisor(w.supervisorId),
          ),
        of === "supervisor" &&
          linked(
            "Topology",
            (w) => w.topologyName,
            (w) => to.topology(w.topologyId),
          ),
        of === "supervisor" &&
          linked(
            "Owner",
            (w) => w.owner,
            (w) => to.owner(w.owner!),
            { optional: true },
          ),
        number("Uptime", (w) => w.uptimeSeconds, f.duration),
        number("Executors", (w) => w.executorsTotal),
        measured && number("CPU", (w) => used(w)?.cpu_percent, f.cpu, { hint: "Used by the worker and its child processes. 100% is one core." }),
        measured && number("Memory", (w) => used(w)?.memory_bytes, f.bytes, { hint: "Resident memory of the worker and its child processes." }),
        number("Assigned mem (MB)", (w) => w.assignedMemOnHeap + w.assignedMemOffHeap),
        resources && number("Assigned CPU (%)", (w) => w.assignedCpu),
        text("Components", (w) => Object.keys(w.componentNumTasks ?? {}).join(" "), { kind: "prose", show: components }),
        linked(
          "Log",
          () => "log",
          (w) => to.workerLog(w.topologyId, w.host, w.port),
        ),
      ]}
    />
  );
}

export function Configuration({ title, conf }: { title: string; conf: Conf }) {
  const rows = Object.entries(conf).map(([key, value]) => ({ key, value: JSON.stringify(value, null, 1).replace(/\n */g, " ") }));
  return (
    <Table<(typeof rows)[number]>
      title={title}
      rows={rows.sort((a, b) => a.key.localeCompare(b.key))}
      columns={[text("Key", (row) => row.key), text("Value", (row) => row.value, { kind: "prose", show: (row) => <code>{row.value}</code> })]}
    />
  );
}

function eventTone(kind: string): f.Tone {
  if (["supervisor lost", "no room", "no copies"].includes(kind)) return "bad";
  if (["cannot start", "crash loop", "state full", "state unreachable"].includes(kind)) return "bad";
  if (["limits unenforced", "out of memory", "plug-in failed", "assignment refused", "state conflict", "state lost", "version failed"].includes(kind))
    return "bad";
  if (["straggler", "few copies", "move given up", "move recovers", "update given up", "rolled back"].includes(kind)) return "warn";
  if (["evicted", "few blob replicas", "new leader", "gateway failover"].includes(kind)) return "warn";
  return ["supervisor back", "straggler cured", "updated", "drained"].includes(kind) ? "good" : "plain";
}

function eventDetails({ straggler: s, moves = [] }: SiteEvent): string {
  const place = (at: { host: string; port: number }) => (at.host ? `${at.host}:${at.port}` : "nowhere");
  const lines = moves.map((m) => `${f.plural(m.executors, "executor")}: ${place(m.from)} → ${place(m.to)}`);
  return (s ? [`${s.component} [${s.first_task}-${s.last_task}]: ${s.cause}`, ...lines] : lines).join("\n");
}

export function Events({ path }: { path: string }) {
  const nameOf = useNameOf();
  return (
    <Loaded answer={useApi<{ events: SiteEvent[] }>(path)}>
      {({ events }) => (
        <Table<SiteEvent>
          title="Latest events"
          empty="No events have been recorded."
          rows={events.toReversed()}
          columns={[
            text("Time", (e) => e.time, { show: (e) => f.moment(e.time) }),
            text("Event", (e) => e.kind, { show: (e) => <Pill tone={eventTone(e.kind)}>{e.kind}</Pill> }),
            linked(
              "Topology",
              (e) => e.topology && nameOf(e.topology),
              (e) => to.topology(e.topology!, "events"),
              { optional: true },
            ),
            linked(
              "Host",
              (e) => e.host,
              (e) => to.host(e.host!),
              { optional: true },
            ),
            text("Details", eventDetails, { kind: "prose", optional: true }),
            text("Reason", (e) => e.why, { kind: "prose" }),
          ]}
        />
      )}
    </Loaded>
  );
}

function copiesOf({ copies: c }: StateLine): [f.Tone, string] {
  if (!c?.wanted) return ["plain", "not replicated"];
  const wanted = c.data ? `${c.data}-of-${c.wanted} erasure code` : f.plural(c.wanted, "replica");
  if (c.missing?.length) return ["bad", `waiting for ${f.plural(c.missing.length, "supervisor")}`];
  if (c.lacking) return ["warn", `${wanted} configured, ${f.plural(c.lacking, "supervisor")} short`];
  return c.complete ? ["good", wanted] : ["warn", `${wanted}, ${c.making ? "replicating" : "incomplete"}`];
}

/** States lists keyed states; `running` gives the id of the topology of a name, if one runs. */
export function States({ rows, running }: { rows: StateLine[]; running: (name: string) => string | undefined }) {
  const component = (s: StateLine) => {
    const id = running(s.topology);
    return id ? <a href={to.component(id, boltOf(s))}>{s.component}</a> : s.component;
  };
  return (
    <Table<StateLine>
      title="Keyed state"
      empty="No component uses gust's keyed state."
      rows={rows}
      columns={[
        text("Topology", (s) => s.topology),
        text("Component", (s) => s.component, { show: component }),
        linked(
          "Host",
          (s) => (s.down ? `${s.host} (down)` : s.host),
          (s) => link("supervisor", { id: s.node }),
        ),
        number("Tasks on host", (s) => s.here?.length ?? 0, f.count, { show: (s) => `${s.here?.length ?? 0} of ${s.tasks}` }),
        number("Entries", (s) => s.entries),
        number("Size", (s) => s.bytes, f.bytes),
        text("Replicas", (s) => copiesOf(s)[1], { show: (s) => <Pill tone={copiesOf(s)[0]}>{copiesOf(s)[1]}</Pill> }),
        number("Replica hosts", (s) => Object.keys(s.copies?.nodes ?? {}).length, f.count, { hint: "The number of supervisors that store replicas." }),
        number("Last commit", (s) => s.committed, f.ago, { hint: "This time and the sizes can be up to a minute old." }),
        number("Opened", (s) => s.opened, f.ago),
      ]}
    />
  );
}
