// SPDX-License-Identifier: Apache-2.0

// Searches the logs of a topology's workers on all hosts, or one file. The query's keys are those of Storm's search pages.

import { useEffect, useState } from "preact/hooks";
import type { PageProps } from ".";
import { api, get, useApi, type Answer, type Fault } from "../api";
import { useNameOf, useTopologies } from "../names";
import { Card, Head, Loaded } from "../parts/basics";
import { linked, Table, text } from "../parts/table";
import { go, here, link, search } from "../route";
import { around, isDaemon, logPath } from "./logs";

interface Found {
  fileName?: string;
  nextByteOffset?: number;
  matches: { byteOffset: number; beforeString: string; matchString: string; afterString: string }[];
}

interface HostFound {
  host: string;
  error?: string;
  ports: { matches: Found[] }[];
}

/** submitted makes the handler of a form; `then` gets its fields by name. */
export const submitted = (then: (field: (name: string) => string) => void) => (event: Event) => {
  event.preventDefault();
  const values = new FormData(event.target as HTMLFormElement);
  then((name) => String(values.get(name) ?? ""));
};

const archived = (query: PageProps["query"]) => ["on", "true", "checked"].includes(query["search-archived"] ?? query.searchArchived ?? "");

export function SearchForm({ query }: PageProps) {
  const { id, host, file } = query;
  const topologies = useTopologies().data?.topologies ?? [];
  const history = useApi<{ "topo-history": string[] }>(file || id ? null : "history/summary").data?.["topo-history"] ?? [];
  const ended = history.filter((one) => !topologies.some((t) => t.id === one));
  const nameOf = useNameOf();
  const start = submitted((field) => {
    const where = file ? { host, file, daemon: isDaemon(query) } : { id: id ?? field("id"), "search-archived": field("archived") };
    go(link("search", { ...where, search: field("search"), count: field("count") }));
  });
  return (
    <Card title={file ? `Search ${file}` : id ? `Search the logs of ${nameOf(id)}` : "Search the logs of a topology"}>
      <form class="row" onSubmit={start}>
        {!file && !id && (
          <select name="id" aria-label="Topology" required>
            {topologies.map((t) => (
              <option value={t.id}>{t.name}</option>
            ))}
            {ended.length > 0 && (
              <optgroup label="Ended">
                {ended.map((one) => (
                  <option value={one}>{one}</option>
                ))}
              </optgroup>
            )}
          </select>
        )}
        <input class="grow" type="search" name="search" required aria-label="Text to find" placeholder="Exact text" defaultValue={query.search} />
        <label class="check">
          Matches in each log <input type="number" name="count" min={1} max={1000} defaultValue={query.count ?? "20"} />
        </label>
        {!file && (
          <label class="check">
            <input type="checkbox" name="archived" defaultChecked={archived(query)} /> Archived logs too
          </label>
        )}
        <button class="primary">Search</button>
      </form>
    </Card>
  );
}

/** useOnce asks without a time limit and never again: a search may read gigabytes. Leaving the page ends it. */
function useOnce<T>(path: string): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({});
  useEffect(() => {
    const leaving = new AbortController();
    get<T>(path, { signal: leaving.signal }).then(
      (data) => setAnswer({ data }),
      (fault: Fault) => setAnswer({ fault }),
    );
    return () => leaving.abort();
  }, []);
  return answer;
}

export function Search({ query }: PageProps) {
  return (
    <>
      <Head title="Search" above={[["Logs", "./logs"]]} />
      <SearchForm query={query} />
      {query.search && (query.id || query.file) && <Results key={JSON.stringify(query)} query={query} />}
    </>
  );
}

function Results({ query }: PageProps) {
  const { id = "", host = location.hostname, file, offset } = query;
  const daemon = isDaemon(query);
  const wanted = { "search-string": query.search, "num-matches": query.count ?? 20 };
  const answer = useOnce<Found | { hosts: HostFound[] }>(
    file
      ? logPath(host, "search", daemon, { ...wanted, file, "start-byte-offset": offset })
      : api`topology/${id}/logs/search` + search({ ...wanted, "search-archived": archived(query), "all-hosts": true }),
  );
  const draw = (data: Found | { hosts: HostFound[] }) => {
    const hosts: HostFound[] = "hosts" in data ? data.hosts : [{ host, ports: [{ matches: [{ ...data, fileName: file }] }] }];
    const files = hosts.flatMap(({ host, ports }) => ports.flatMap((port) => port.matches.map((found) => ({ ...found, host, file: found.fileName! }))));
    const rows = files.flatMap(({ host, file, matches }) => matches.map((m) => ({ ...m, host, file })));
    const where = (one: { host: string; file: string }) => `${one.host} ${one.file.replace(/^[^/]*\//, "")}`;
    const more = files.filter((one) => one.nextByteOffset);
    const line = (m: (typeof rows)[number]) => (
      <code>
        {m.beforeString.split("\n").at(-1)}
        <mark>{m.matchString}</mark>
        {m.afterString.split("\n")[0]}
      </code>
    );
    return (
      <>
        {hosts.map(
          (one) =>
            one.error && (
              <p class="banner warn">
                {one.host} was not searched: {one.error}
              </p>
            ),
        )}
        <Table<(typeof rows)[number]>
          title="Matches"
          empty="The text was not found."
          rows={rows}
          columns={[
            linked<(typeof rows)[number]>("Log", where, (m) => around(m.host, m.file, daemon, m.byteOffset, m.matchString)),
            text("Line", (m) => m.beforeString + m.matchString + m.afterString, { kind: "prose", show: line }),
          ]}
        />
        <div class="row">
          {more.map((one) => (
            <a class="button" href={here({ id: undefined, host: one.host, file: one.file, offset: one.nextByteOffset })}>
              Continue searching in {where(one)}
            </a>
          ))}
        </div>
      </>
    );
  };
  return <Loaded answer={answer}>{draw}</Loaded>;
}
