// SPDX-License-Identifier: Apache-2.0

// Samples the tuples that a component emits. Nothing is sampled until the user asks, and nothing is refreshed.

import { useState } from "preact/hooks";
import { api, post, useApi, type Fault } from "../api";
import { submitted } from "../pages/search";
import type { Session } from "../types";
import { Card } from "./basics";
import { number, Table, text } from "./table";

/** The texts are shown instead of the values, because JavaScript would round long integers. */
interface Tuple {
  time: number;
  task: number;
  stream: string;
  fields: string[] | null;
  texts: string[];
  cut?: boolean;
}

export function Tap({ topology, component, stage }: { topology: string; component: string; stage: boolean }) {
  const allowed = useApi<Session>("session").data?.actionsEnabled;
  const [shown, setShown] = useState<{ busy?: boolean; tuples?: Tuple[]; warnings?: string[]; fault?: string }>({});
  if (!allowed) return null;
  const start = submitted((field) => {
    setShown({ busy: true });
    post<typeof shown>(api`topology/${topology}/component/${component}/tap`, { stream: field("stream"), count: Number(field("count")) }).then(
      setShown,
      (fault: Fault) => setShown({ fault: fault.message }),
    );
  });
  const pairs = (t: Tuple) => t.texts.map((value, i) => `${t.fields?.[i]}=${value}`);
  return (
    <>
      <Card title="Tap">
        <form class="row" onSubmit={start}>
          <input
            class="grow"
            type="search"
            name="stream"
            aria-label={stage ? "Operator" : "Stream"}
            placeholder={stage ? "An operator, or nothing for the stage's output" : "A stream, or nothing for all"}
          />
          <label class="check">
            Tuples
            <input type="number" name="count" required defaultValue="10" min={1} max={1000} />
          </label>
          <button class="primary" disabled={shown.busy}>
            {shown.busy ? "Sampling…" : "Sample"}
          </button>
        </form>
      </Card>
      {shown.fault && (
        <p class="banner bad" role="alert">
          {shown.fault}
        </p>
      )}
      {shown.warnings?.map((why) => (
        <p class="banner warn">{why}</p>
      ))}
      {!!shown.tuples?.length && (
        <Table<Tuple>
          title="Sampled tuples"
          rows={shown.tuples}
          columns={[
            text("Time", (t) => t.time, { show: (t) => new Date(t.time).toLocaleTimeString() }),
            number("Task", (t) => t.task),
            text("Stream", (t) => t.stream),
            text("Values", (t) => pairs(t).join(" "), { kind: "prose", show: (t) => <code>{pairs(t).join(" ") + (t.cut ? " (cut)" : "")}</code> }),
          ]}
        />
      )}
    </>
  );
}
