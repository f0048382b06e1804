// SPDX-License-Identifier: Apache-2.0

// Looks up a key in a topology's keyed state, or pages through its entries. Nothing is read until the user asks, and nothing is refreshed.

import { useRef, useState } from "preact/hooks";
import { api, get, type Answer, type Fault } from "../api";
import { submitted } from "../pages/search";
import { search, type Query } from "../route";
import { boltOf, type StateLine } from "../types";
import { Card, Loaded } from "./basics";
import { number, Table, text } from "./table";

/** The texts are shown instead of `key` and `value`, because JavaScript would round long integers. */
interface Entry {
  component: string;
  task: number;
  field?: string;
  key_text: string;
  key_hex?: string;
  value_text: string;
  value_format: string;
  value_bytes: number;
  value_class?: string;
  truncated?: boolean;
}

interface Page {
  entries: Entry[];
  next?: string;
  unread?: string[];
}

const formats = ["auto", "gust", "kryo", "json", "text", "hex", "int64-be", "int64-le"];

/** pageSize is that of a table, so that a page of a scan is not paged again. */
const pageSize = 50;

export function Entries({ topology, states, component }: { topology: string; states: StateLine[]; component?: string }) {
  const components = component ? [component] : [...new Set(states.map(boltOf))];
  const hasFields = states.some((s) => s.component.endsWith("/fields"));
  const [shown, setShown] = useState<{ query: Query; answer: Answer<Page> }>();
  const latest = useRef<Query>({});
  const ask = (query: Query) => {
    latest.current = query;
    const show = (answer: Answer<Page>) => latest.current === query && setShown({ query, answer });
    show({});
    get<Page>(api`topology/${topology}/state/${query.key ? "get" : "scan"}` + search(query)).then(
      (data) => show({ data }),
      (fault: Fault) => show({ fault }),
    );
  };
  const start = submitted((field) =>
    ask({
      component: field("component"),
      field: hasFields && field("field"),
      value_format: field("format"),
      key: field("key"),
      limit: !field("key") && pageSize,
    }),
  );
  const draw = ({ entries, next, unread }: Page) => (
    <>
      {unread?.map((why) => (
        <p class="banner warn">Not read: {why}</p>
      ))}
      <Table<Entry>
        title="Entries"
        empty={shown!.query.key ? "No task has this key." : "There are no further entries."}
        rows={entries}
        tools={next && <button onClick={() => ask({ ...shown!.query, after: next })}>Next entries</button>}
        columns={[
          text("Key", (e) => e.key_text, {
            kind: "prose",
            show: (e) => (e.key_text ? <code>{e.key_text + (e.key_hex ? ` (${e.key_hex})` : "")}</code> : "The whole field"),
          }),
          text("Value", (e) => e.value_text, { kind: "prose", show: (e) => <code>{e.value_text + (e.truncated ? " (cut)" : "")}</code> }),
          text("Format", (e) => (e.value_class ? `${e.value_format} (${e.value_class})` : e.value_format)),
          number("Bytes", (e) => e.value_bytes),
          text("Component", (e) => e.component),
          ...(hasFields ? [text<Entry>("Field", (e) => e.field ?? "")] : []),
          number("Task", (e) => e.task, undefined, { hint: "The task's index within its component, counted from 0." }),
        ]}
      />
    </>
  );
  return (
    <>
      <Card title="Keys and values">
        <form class="row" onSubmit={start}>
          <select name="component" aria-label="Component">
            {components.length > 1 && <option value="">All components</option>}
            {components.map((name) => (
              <option value={name}>{name}</option>
            ))}
          </select>
          {hasFields && <input type="search" name="field" aria-label="Field" placeholder="All fields" />}
          <input class="grow" type="search" name="key" aria-label="Key" placeholder="A key, or nothing to list all" />
          <label class="check">
            Values as
            <select name="format">
              {formats.map((name) => (
                <option>{name}</option>
              ))}
            </select>
          </label>
          <button class="primary">Look up</button>
        </form>
      </Card>
      {shown && <Loaded answer={shown.answer}>{draw}</Loaded>}
    </>
  );
}
