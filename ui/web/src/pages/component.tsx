// SPDX-License-Identifier: Apache-2.0

// The pages of a spout or bolt, and of one of its executors.

import { useState } from "preact/hooks";
import type { PageProps } from ".";
import { api, useApi } from "../api";
import * as f from "../format";
import { useNameOf } from "../names";
import { Debug, profilerOf, slotName, WorkerActions, type Slot } from "../parts/actions";
import { Card, Facts, Head, Loaded, Note, Pill, Tiles } from "../parts/basics";
import { Charts } from "../parts/heavy";
import { Entries } from "../parts/entries";
import { States } from "../parts/lists";
import { Problems } from "../parts/problems";
import { ScalingTable } from "../parts/scaling";
import { Splits, Stages } from "../parts/stages";
import { ErrorAt, measures, RateTiles, statsColumns, useStats, WindowBar, WindowTable } from "../parts/stats";
import { linked, number, Table, text } from "../parts/table";
import { Tap } from "../parts/tap";
import { link, to } from "../route";
import { boltOf, type ComponentError, type ComponentPage, type Executor as ExecutorLine, type Flow, type StateLine, type Stats } from "../types";

export const useAbove = (topology: string): [string, string][] => [
  ["Topologies", "./topologies"],
  [useNameOf()(topology) || "Topology", to.topology(topology)],
];

const gone = "There is no such component, or its topology has ended.";

export function Component({ query: { topology_id: topology = "", id = "", filter } }: PageProps) {
  const path = api`topology/${topology}/component/${id}`;
  const answer = useStats<ComponentPage>(path);
  const flow = useApi<Flow>(api`topology/${topology}/flow`);
  const states =
    useApi<{ states: StateLine[] | null }>(api`topology/${topology}/state`).data?.states?.filter((s) => s.component === id || boltOf(s) === id) ?? [];
  const now = flow.data?.components.find((c) => c.id === id);
  const dataflow = flow.data?.dataflow;
  const stage = dataflow?.stages.find((s) => s.id === id);
  const c = answer.data;
  const beside = c && (
    <>
      <Pill tone="plain">{stage?.kind ?? c.componentType}</Pill>
      {now?.back_pressure && <Pill tone="warn">back-pressure</Pill>}
      {now?.queued ? <Pill tone="plain">{f.compact(now.queued)} queued</Pill> : null}
      <small>
        {f.plural(c.executors, "executor")} · {f.plural(c.tasks, "task")}
      </small>
    </>
  );
  return (
    <>
      <Head title={id || "Component"} above={useAbove(topology)} beside={beside}>
        {c?.eventLogLink && (
          <a class="button" href={eventLog(c.eventLogLink)}>
            Event log
          </a>
        )}
        {c && <Debug path={path} name={id} on={c.debug} percent={c.samplingPct} dataflow={!!dataflow} loggers={!!c.eventLogLink} />}
      </Head>
      <Problems inside answer={flow} only={(p) => p.component === id} />
      {now && (
        <>
          {stage ? (
            <Stages topology={topology} rows={[stage]} />
          ) : (
            <Tiles>
              <RateTiles now={now} bolt={now.kind === "bolt"} spout={now.kind === "spout"} />
            </Tiles>
          )}
          {dataflow && stage?.kind === "source" && <Splits topology={topology} of={dataflow} source={id} />}
        </>
      )}
      {!!c?.componentErrors.length && <Errors topology={topology} rows={c.componentErrors} />}
      {now && (
        <>
          <Tap key={`${topology} ${id} tap`} topology={topology} component={id} stage={!!stage} />
          <Charts topology={topology} component={id} kind={now.kind} stages={!!dataflow} />
        </>
      )}
      <Loaded answer={answer} gone={gone}>
        {(c) => (
          <>
            <WindowBar />
            <WindowTable title={c.boltStats ? "Bolt stats" : "Spout stats"} rows={c.boltStats ?? c.spoutSummary ?? []} />
            {c.inputStats && (
              <Table<Stats & { component: string; stream: string }>
                title="Input stats"
                rows={c.inputStats}
                columns={[
                  linked(
                    "Component",
                    (s) => s.component,
                    (s) => to.component(topology, s.component),
                  ),
                  text("Stream", (s) => s.stream),
                  ...statsColumns(c.inputStats),
                ]}
              />
            )}
            <Table<Stats & { stream: string }>
              title="Output stats"
              rows={c.outputStats}
              columns={[text("Stream", (s) => s.stream), ...statsColumns(c.outputStats)]}
            />
            <Table<ExecutorLine>
              title="Executors"
              rows={c.executorStats}
              filter={filter}
              columns={[
                linked(
                  "Id",
                  (e) => e.id,
                  (e) => to.executor(topology, id, e.id),
                ),
                linked(
                  "Worker",
                  (e) => `${e.host}:${e.port}`,
                  (e) => to.worker(topology, e.host, e.port),
                ),
                number("Uptime", (e) => e.uptimeSeconds, f.duration),
                ...statsColumns(c.executorStats),
                linked(
                  "Log",
                  () => "log",
                  (e) => to.workerLog(topology, e.host, e.port),
                ),
              ]}
            />
            <ScalingTable topology={topology} rows={flow.data?.scaling?.filter((s) => s.component === id)} />
            {c.componentErrors.length === 0 && <Errors topology={topology} rows={[]} />}
            <Profiling topology={topology} c={c} />
            {states.length > 0 && <States rows={states} running={() => topology} />}
            {states.length > 0 && <Entries key={`${topology} ${id}`} topology={topology} states={states} component={id} />}
            {c.requestedCpu != null && (
              <Card title="Requested for each executor">
                <Facts
                  of={{
                    "On-heap memory": `${f.count(c.requestedMemOnHeap)} MB`,
                    "Off-heap memory": `${f.count(c.requestedMemOffHeap)} MB`,
                    CPU: `${f.count(c.requestedCpu)}%`,
                    "Generic resources": c.requestedGenericResources,
                  }}
                />
              </Card>
            )}
          </>
        )}
      </Loaded>
    </>
  );
}

/** Profiling has the actions for those of a component's workers that are ticked. */
function Profiling({ topology, c }: { topology: string; c: ComponentPage }) {
  const [ticked, setTicked] = useState<string[]>([]);
  const slots = [...new Map<string, Slot>(c.executorStats.map((e) => [slotName(e), e])).values()].sort((a, b) => slotName(a).localeCompare(slotName(b)));
  const chosen = slots.filter((slot) => ticked.includes(slotName(slot)));
  const tick = (name: string) => (
    <label class="check">
      <input
        type="checkbox"
        checked={ticked.includes(name)}
        onChange={(e) => setTicked(e.currentTarget.checked ? [...ticked, name] : ticked.filter((other) => other !== name))}
      />
      {name}
    </label>
  );
  const until = (slot: Slot) => {
    const profiler = profilerOf(c, slot);
    return profiler && `active for ${f.duration(-profiler.timestamp / 1000)} more`;
  };
  return (
    <Table<Slot>
      title="Profiling and debugging"
      rows={slots}
      tools={chosen.length ? <WorkerActions topology={topology} slots={chosen} page={c} /> : <small>Select workers to dump, profile or restart them</small>}
      columns={[
        text("Worker", slotName, { show: (slot) => tick(slotName(slot)) }),
        text("Profiler", until, { optional: true }),
        linked(
          "Files",
          () => "logs and dump files",
          (slot) => to.worker(topology, slot.host, slot.port),
        ),
      ]}
    />
  );
}

/** eventLog turns Storm's link to a logviewer into one to the log page. It is no URL for a browser where the host's name is odd. */
function eventLog(href: string): string {
  const [, host = "", file = ""] = /^\w+:\/\/\[?(.*?)\]?:\d+\/.*\?file=(.*)$/.exec(href) ?? [];
  return link("log", { host: decodeURIComponent(host), file: decodeURIComponent(file) });
}

function Errors({ topology, rows }: { topology: string; rows: ComponentError[] }) {
  const show = ({ error }: { error: string }) => {
    const [first, ...rest] = error.trim().split("\n");
    if (rest.length === 0) return <code>{first}</code>;
    return (
      <details>
        <summary>
          <code>{first}</code>
        </summary>
        <code>{rest.join("\n")}</code>
      </details>
    );
  };
  return (
    <Table<ComponentError>
      title="Errors"
      rows={rows.toReversed()}
      columns={[
        text("Time", (e) => e.errorTime, { show: (e) => f.moment(e.errorTime * 1000) }),
        text("Log", (e) => `${e.errorHost}:${e.errorPort}`, { show: (e) => <ErrorAt topology={topology} e={e} /> }),
        text("Error", (e) => e.error, { kind: "prose", show }),
      ]}
    />
  );
}

export function Executor({ query: { topology_id: topology = "", component = "", id = "" } }: PageProps) {
  const answer = useStats<ComponentPage>(api`topology/${topology}/component/${component}`);
  const flow = useApi<Flow>(api`topology/${topology}/flow`);
  const draw = (c: ComponentPage) => {
    const e = c.executorStats.find((e) => e.id === id);
    if (!e) return <Note>The component has no executor with this id. A rebalance may have changed its executors.</Note>;
    const rows = (Object.keys(measures) as (keyof Stats)[])
      .filter((key) => key in e)
      .map((key) => {
        const all = c.executorStats.map((other) => Number(other[key])).sort((a, b) => a - b);
        const median = (all[(all.length - 1) >> 1] + all[all.length >> 1]) / 2;
        return {
          name: measures[key][0],
          own: Number(e[key]),
          least: all[0],
          median,
          most: all.at(-1)!,
          format: typeof e[key] === "string" ? f.fixed : f.count,
        };
      });
    const column = (name: string, key: "own" | "least" | "median" | "most") =>
      number<(typeof rows)[number]>(name, (row) => row[key], f.count, { show: (row) => row.format(row[key]) });
    return (
      <>
        <Problems inside answer={flow} only={(p) => p.host === e.host && p.port === e.port && (p.component ?? component) === component} />
        <Card title="Executor summary">
          <Facts
            of={{
              Worker: <a href={to.worker(topology, e.host, e.port)}>{`${e.host}:${e.port}`}</a>,
              Host: <a href={to.host(e.host)}>{e.host}</a>,
              Uptime: f.duration(e.uptimeSeconds),
              Log: <a href={to.workerLog(topology, e.host, e.port)}>worker.log</a>,
            }}
          />
        </Card>
        <WindowBar />
        <Table<(typeof rows)[number]>
          title="Comparison with the other executors"
          rows={rows}
          columns={[
            text("Metric", (row) => row.name),
            column("This executor", "own"),
            number(
              "Ratio to median",
              (row) => (row.median ? row.own / row.median : undefined),
              (n) => n?.toFixed(2) ?? "–",
            ),
            column("Minimum", "least"),
            column("Median", "median"),
            column("Maximum", "most"),
          ]}
        />
        <Errors topology={topology} rows={c.componentErrors.filter((error) => error.errorHost === e.host && error.errorPort === e.port)} />
      </>
    );
  };
  return (
    <>
      <Head title={`Executor ${id}`} above={[...useAbove(topology), [component || "Component", to.component(topology, component)]]} />
      <Loaded answer={answer} gone={gone}>
        {draw}
      </Loaded>
    </>
  );
}
