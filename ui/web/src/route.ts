// SPDX-License-Identifier: Apache-2.0

// Where the page is, and links to other places. Names go into the query only, under Storm's keys, where no character is special.

import { signal } from "./signal";

export type Query = Record<string, string | number | boolean | undefined | null>;

function read() {
  const page = location.pathname.slice(location.pathname.lastIndexOf("/") + 1).replace(/\.html$/, "");
  return { page, query: Object.fromEntries(new URLSearchParams(location.search)) as Record<string, string | undefined> };
}

export const route = signal(read());

/** search is "?a=b" of the values that are set, or "". */
export function search(query: Query): string {
  const pairs = Object.entries(query).filter(([, value]) => value || value === 0);
  return pairs.length ? "?" + pairs.map(([key, value]) => `${key}=${encodeURIComponent(String(value))}`).join("&") : "";
}

export const link = (page: string, query: Query = {}) => `./${page}${search(query)}`;

/** here is this page with some of its query changed. */
export const here = (change: Query) => link(route.value.page, { ...route.value.query, ...change });

export const to = {
  topology: (id: string, tab?: string) => link("topology", { id, tab }),
  component: (topology_id: string, id: string) => link("component", { topology_id, id }),
  executor: (topology_id: string, component: string, id: string) => link("executor", { topology_id, component, id }),
  worker: (topology_id: string, host: string, port: number) => link("worker", { topology_id, host, port }),
  supervisor: (id: string) => link("supervisor", { id }),
  host: (host: string) => link("supervisor", { host }),
  owner: (id: string) => link("owner", { id }),
  site: (id: string) => link("site", { id }),
  workerLog: (topology: string, host: string, port: number) => link("log", { host, file: `${topology}/${port}/worker.log` }),
  daemonLog: (host: string, daemon: string) => link("log", { host, file: `${daemon}.log`, daemon: true }),
};

export function go(href: string, replace = false) {
  history[replace ? "replaceState" : "pushState"](null, "", href);
  route.set(read());
}

/** followLinks has plain clicks on the page's own links change the route, without loading anew. */
export function followLinks() {
  addEventListener("popstate", () => route.set(read()));
  addEventListener("click", (event) => {
    const href = (event.target as Element).closest("a")?.getAttribute("href");
    if (!href?.startsWith("./") || event.button || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    go(href);
  });
}
