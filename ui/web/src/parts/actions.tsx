// SPDX-License-Identifier: Apache-2.0

// What can be done to a topology, a component and a worker.

import { act, api, probe, useApi } from "../api";
import { count, moment, plural } from "../format";
import { idOf, type ClusterSummary, type ComponentPage, type TopologyPage } from "../types";
import { Loaded } from "./basics";
import { Action, Field, NumberField, Unavailable } from "./dialog";
import { Table, text } from "./table";

export function TopologyActions({ t, dataflow }: { t: TopologyPage; dataflow: boolean }) {
  const path = api`topology/${t.id}`;
  const settled = t.status === "ACTIVE" || t.status === "INACTIVE";
  const wait = <NumberField label="Wait" hint="seconds, with the spouts stopped" name="wait" value={t.msgTimeout} min={0} />;
  return (
    <>
      {t.status === "INACTIVE" ? (
        <Action label="Activate" question={`Activate ${t.name}?`} done={`${t.name} is active.`} run={() => act(`${path}/activate`)}>
          <p>Its spouts resume emitting.</p>
        </Action>
      ) : (
        <Action label="Deactivate" question={`Deactivate ${t.name}?`} done={`${t.name} is inactive.`} disabled={!settled} run={() => act(`${path}/deactivate`)}>
          <p>Its spouts stop emitting. Workers keep running and process the tuples in flight.</p>
        </Action>
      )}
      <Rebalance t={t} disabled={!settled} wait={wait} />
      <Debug
        path={path}
        name={t.name}
        on={t.debug}
        percent={t.samplingPct}
        dataflow={dataflow}
        loggers={t.configuration["topology.eventlogger.executors"] !== 0}
      />
      <Action label="Kill" danger question={`Kill ${t.name}?`} done={`${t.name} is killed.`} run={(field) => act(`${path}/kill/${Number(field("wait"))}`)}>
        <p>Its workers stop after the wait. This cannot be undone; to run the topology again, resubmit it.</p>
        {wait}
      </Action>
    </>
  );
}

function Rebalance({ t, disabled, wait }: { t: TopologyPage; disabled: boolean; wait: preact.ComponentChild }) {
  const free = useApi<ClusterSummary>(probe).data?.slotsFree ?? 0;
  const components = [...t.spouts, ...t.bolts].filter((c) => !idOf(c).startsWith("__"));
  const workers = t.workersTotal || Number(t.configuration["topology.workers"] ?? 1);
  // Only what was changed is sent: a topology may want more workers than it has, and that wish is to stay.
  const run = (field: (name: string) => string) => {
    const changed = (name: string, now: number) => (field(name) && Number(field(name)) !== now ? Number(field(name)) : undefined);
    const executors = Object.fromEntries(components.map((c, i) => [idOf(c), changed(`executors${i}`, c.executors)]));
    return act(api`topology/${t.id}/rebalance/${Number(field("wait"))}`, { rebalanceOptions: { numWorkers: changed("workers", t.workersTotal), executors } });
  };
  return (
    <Action label="Rebalance" question={`Rebalance ${t.name}?`} done={`${t.name} is rebalancing.`} disabled={disabled} run={run}>
      <p>After the wait, its executors are redistributed over the workers.</p>
      {wait}
      <NumberField
        label="Workers"
        hint={`currently ${count(t.workersTotal)}; ${plural(free, "more slot is", "more slots are")} free`}
        name="workers"
        value={workers}
        min={1}
      />
      <fieldset>
        <legend>Executors, at most one for each task</legend>
        {components.map(
          (c, i) =>
            c.tasks > 0 && <NumberField label={idOf(c)} hint={plural(c.tasks, "task")} name={`executors${i}`} value={c.executors} min={1} max={c.tasks} />,
        )}
      </fieldset>
    </Action>
  );
}

/** Debug turns the sampling of tuples on or off, for the topology or the component at `path`. */
export function Debug(p: { path: string; name: string; on: boolean; percent: number; dataflow: boolean; loggers: boolean }) {
  if (p.on) {
    return (
      <Action label="Stop debug" question={`Stop debugging ${p.name}?`} done="Debugging is off." run={() => act(`${p.path}/debug/disable/0`)}>
        <p>No more tuples are written to events.log.</p>
      </Action>
    );
  }
  if (p.dataflow || !p.loggers) {
    return (
      <Unavailable label="Debug" title={`Nothing can be sampled in ${p.name}`}>
        {p.dataflow
          ? "A dataflow has no event loggers, which write the sampled tuples."
          : "The topology has no running event logger, which writes the sampled tuples. Update it with topology.eventlogger.executors set to 1 or more."}{" "}
        Tap, on a component's page, needs no event logger.
      </Unavailable>
    );
  }
  return (
    <Action label="Debug" question={`Debug ${p.name}?`} done="Debugging is on." run={(field) => act(`${p.path}/debug/enable/${Number(field("percent"))}`)}>
      <p>A sample of the emitted tuples is written to events.log, with their values.</p>
      <NumberField label="Sample" hint="percent" name="percent" value={p.percent} min={1} max={100} />
    </Action>
  );
}

type Levels = Record<string, { target_level: string; timeout_epoch: number }>;

export function LogLevels({ id }: { id: string }) {
  const path = api`topology/${id}/logconfig`;
  const set = (logger: string, level: string | null, timeout: number) => act(path, { namedLoggerLevels: { [logger]: { target_level: level, timeout } } });
  const change = (label: string, logger = "ROOT", current = "DEBUG") => (
    <Action label={label} question="Change a log level?" done="The log level is set." run={(f) => set(f("logger"), f("level"), Number(f("timeout")))}>
      <Field label="Logger" hint="ROOT, or a name such as com.example">
        <input name="logger" required defaultValue={logger} />
      </Field>
      <Field label="Level">
        <select name="level">
          {[...new Set([current, "ALL", "TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"])].map((level) => (
            <option>{level}</option>
          ))}
        </select>
      </Field>
      <NumberField label="Timeout" hint="seconds; 0 never expires" name="timeout" value={30} min={0} />
    </Action>
  );
  const clear = (logger: string) => (
    <Action label="Clear" question={`Clear the level of ${logger}?`} done="The log level is cleared." run={() => set(logger, null, 0)}>
      <p>The logger returns to its original level.</p>
    </Action>
  );
  return (
    <Loaded answer={useApi<{ namedLoggerLevels: Levels }>(path)}>
      {({ namedLoggerLevels }) => (
        <Table<[string, Levels[string]]>
          title="Log levels"
          tools={change("Change log level")}
          empty="No level has been changed."
          rows={Object.entries(namedLoggerLevels)}
          columns={[
            text("Logger", ([name]) => name),
            text("Level", ([, l]) => l.target_level),
            text("Expires at", ([, l]) => (l.timeout_epoch ? moment(l.timeout_epoch) : "never")),
            text("Actions", () => "", {
              show: ([name, l]) => (
                <div class="row">
                  {change("Change", name, l.target_level)}
                  {clear(name)}
                </div>
              ),
            }),
          ]}
        />
      )}
    </Loaded>
  );
}

export interface Slot {
  host: string;
  port: number;
}

export const slotName = ({ host, port }: Slot) => `${host}:${port}`;

export const profilerOf = (page: ComponentPage | undefined, { host, port }: Slot) =>
  page?.profilerActive.find((p) => p.host === host && Number(p.port) === port);

/** WorkerActions go to each of some workers. They need the page of a component that runs there, which knows about the profiler. */
export function WorkerActions({ topology, slots, page }: { topology: string; slots: Slot[]; page?: ComponentPage }) {
  const worker = slots.length === 1 ? slotName(slots[0]) : plural(slots.length, "worker");
  const ask = async (what: string, more = "") => {
    for (const [done, { host, port }] of slots.entries()) {
      const address = host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
      await act(api`topology/${topology}/profiling/${what}/${address}` + more, undefined, "GET").catch((fault: Error) => {
        throw done ? new Error(`The request reached only the workers before ${address}: ${fault.message}`) : fault;
      });
    }
  };
  const soon = "Request sent. The file will appear in the worker's logs and dumps.";
  const profiling = slots.every((slot) => profilerOf(page, slot));
  return (
    <>
      <Action label="JStack" question={`Dump the stacks of ${worker}?`} done={soon} run={() => ask("dumpjstack")}>
        <p>The stack trace of each thread or goroutine is written to a file.</p>
      </Action>
      <Action label="Heap dump" question={`Dump the heap of ${worker}?`} done={soon} run={() => ask("dumpheap")}>
        <p>A Java worker pauses during the dump, and the file is as large as its heap.</p>
      </Action>
      {profiling ? (
        <>
          <Action label="Dump profile" question={`Dump the profile of ${worker}?`} done={soon} run={() => ask("dumpprofile")}>
            <p>The profile recorded so far is written to a file.</p>
          </Action>
          <Action label="Stop profiler" question={`Stop profiling ${worker}?`} done={soon} run={() => ask("stop")}>
            <p>The recording ends and is written to a file.</p>
          </Action>
        </>
      ) : (
        page?.profileActionEnabled && (
          <Action label="Start profiler" question={`Profile ${worker}?`} done="Profiler start requested." run={(f) => ask("start", `/${Number(f("minutes"))}`)}>
            <NumberField label="Stop after" hint="minutes" name="minutes" value={10} min={1} />
          </Action>
        )
      )}
      <Action label="Restart worker" danger question={`Restart ${worker}?`} done="Restart requested." run={() => ask("restartworker")}>
        <p>The worker process is restarted. Its in-flight tuples fail, and its bolts lose their in-memory data.</p>
      </Action>
    </>
  );
}
