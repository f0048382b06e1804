// SPDX-License-Identifier: Apache-2.0

// A card with a table that sorts, filters and pages. Only one page is in the document, so thousands of rows cost little.

import { useState } from "preact/hooks";
import { count } from "../format";
import { Card, Note, type Children } from "./basics";

type Value = string | number | null | undefined;

export interface Column<Row> {
  name: string;
  hint?: string;
  /** value is what is sorted and filtered by, and shown unless there is `show`. */
  value: (row: Row) => Value;
  show?: (row: Row) => Children;
  /** A number stands at the right and sorts from the largest; prose wraps. */
  kind?: "number" | "prose";
  /** optional hides the column while no row has a value. */
  optional?: boolean;
}

export function text<Row>(name: string, value: (row: Row) => Value, more?: Partial<Column<Row>>): Column<Row> {
  return { name, value, ...more };
}

export function number<Row>(name: string, value: (row: Row) => number | null | undefined, format = count, more?: Partial<Column<Row>>): Column<Row> {
  return { name, value: (row) => value(row) ?? undefined, kind: "number", show: (row) => format(value(row)), ...more };
}

export function linked<Row>(name: string, value: (row: Row) => Value, href: (row: Row) => string, more?: Partial<Column<Row>>): Column<Row> {
  return { name, value, show: (row) => (value(row) ? <a href={href(row)}>{value(row)}</a> : ""), ...more };
}

const pageSize = 50;
const collator = new Intl.Collator("en", { numeric: true });

function compare(a: Value, b: Value) {
  return typeof a === "string" || typeof b === "string" ? collator.compare(String(a ?? ""), String(b ?? "")) : (a ?? -1) - (b ?? -1);
}

/** keyed identifies rows by their first column, so that a link that has the focus or is being clicked keeps its target when the rows are reordered. */
function keyed<Row>(rows: Row[], first: Column<Row>): [string, Row][] {
  const seen = new Map<Value, number>();
  return rows.map((row) => {
    const value = first.value(row);
    const earlier = seen.get(value) ?? 0;
    seen.set(value, earlier + 1);
    return [`${earlier} ${value}`, row];
  });
}

interface Props<Row> {
  title: string;
  rows: Row[];
  columns: (Column<Row> | false)[];
  empty?: string;
  tools?: Children;
  /** filter is what the filter holds at first. */
  filter?: string;
}

export function Table<Row>(p: Props<Row>) {
  const [order, setOrder] = useState<{ name: string; sign: number }>();
  const [filter, setFilter] = useState(p.filter ?? "");
  const [wanted, setPage] = useState(0);
  const columns = p.columns.filter((c): c is Column<Row> => c && (!c.optional || p.rows.some((row) => c.value(row))));

  const needle = filter.trim().toLowerCase();
  const has = (row: Row) => columns.some((c) => c.kind !== "number" && `${c.value(row) ?? ""}`.toLowerCase().includes(needle));
  const rows = needle ? p.rows.filter(has) : [...p.rows];
  const by = columns.find((c) => c.name === order?.name);
  if (by) rows.sort((a, b) => order!.sign * compare(by.value(a), by.value(b)));
  const last = Math.max(0, Math.ceil(rows.length / pageSize) - 1);
  const page = Math.min(wanted, last);

  const sort = (c: Column<Row>) => {
    setOrder({ name: c.name, sign: c === by ? -order!.sign : c.kind === "number" ? -1 : 1 });
    setPage(0);
  };
  const tools = (
    <div class="row">
      {p.tools}
      {(p.rows.length > 8 || filter) && (
        <input
          type="search"
          placeholder="Filter"
          aria-label={`Filter ${p.title}`}
          value={filter}
          onInput={(e) => (setFilter(e.currentTarget.value), setPage(0))}
        />
      )}
    </div>
  );
  return (
    <Card title={p.title} tools={tools}>
      {rows.length === 0 ? (
        <Note>{p.rows.length ? "Nothing matches the filter." : (p.empty ?? "None.")}</Note>
      ) : (
        <div class="scroll">
          <table aria-label={p.title}>
            <thead>
              <tr>
                {columns.map((c) => (
                  <th key={c.name} scope="col" class={c.kind} aria-sort={c !== by ? undefined : order!.sign > 0 ? "ascending" : "descending"}>
                    <button title={c.hint} onClick={() => sort(c)}>
                      {c.name}
                    </button>
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {keyed(rows.slice(page * pageSize, (page + 1) * pageSize), columns[0]).map(([key, row]) => (
                <tr key={key}>
                  {columns.map((c) => (
                    <td key={c.name} class={c.kind}>
                      {(c.show ?? c.value)(row)}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {last > 0 && (
        <footer>
          <span>
            {count(page * pageSize + 1)}–{count(Math.min(rows.length, (page + 1) * pageSize))} of {count(rows.length)}
          </span>
          <button disabled={page === 0} onClick={() => setPage(page - 1)}>
            Previous
          </button>
          <button disabled={page === last} onClick={() => setPage(page + 1)}>
            Next
          </button>
        </footer>
      )}
    </Card>
  );
}
