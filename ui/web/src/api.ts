// SPDX-License-Identifier: Apache-2.0

// Asks the REST API, and keeps what is on the screen current: by the server's events, and by the clock where there are none.

import { useEffect, useMemo } from "preact/hooks";
import { signal, type Signal } from "./signal";
import type { Session } from "./types";

const root = "api/v1/";

/** Times in milliseconds. */
const pace = { least: 2000, retry: 2000, poll: 10_000, slow: 3000, limit: 20_000, reconnect: 5000 };

/** api makes a path of a template; each value becomes one part of it. */
export function api(text: TemplateStringsArray, ...values: (string | number)[]): string {
  return text.reduce((path, part, i) => path + encodeURIComponent(values[i - 1]) + part);
}

export const apiHref = (path: string) => root + path;

/** A Fault's status is that of Gust-Status; 0 says that the UI's own server gave no answer. */
export class Fault extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

async function text(path: string, init: RequestInit = {}): Promise<string> {
  let response, body;
  try {
    response = await fetch(root + path, { signal: AbortSignal.timeout(pace.limit), ...init });
    body = await response.text();
  } catch {
    throw new Fault(0, "The UI server does not answer.");
  }
  if (response.ok && response.headers.get("Content-Type")?.includes("json")) return body;
  let message;
  try {
    message = JSON.parse(body).errorMessage;
  } catch {
    throw new Fault(0, `A server other than gust, such as a proxy, answered with status ${response.status}.`); // a proxy, or its login page
  }
  throw new Fault(Number(response.headers.get("Gust-Status") ?? response.status), message);
}

export async function get<T>(path: string, init?: RequestInit): Promise<T> {
  return JSON.parse(await text(path, init));
}

/** post makes a request that needs the CSRF token. The token is fetched each time, since a restart of the server ends it. */
export async function post<T>(path: string, body?: unknown, method = "POST"): Promise<T> {
  const { csrfToken } = await get<Session>("session");
  return get(path, { method, headers: { "X-Csrf-Token": csrfToken }, body: body === undefined ? undefined : JSON.stringify(body) });
}

/** act does an action, and refreshes what is on the screen. */
export async function act(path: string, body?: unknown, method = "POST") {
  await post(path, body, method);
  watched.forEach((resource) => resource.refresh(0));
}

/** After a fault, data is what came last, unless the thing is gone or forbidden. time is when it came. */
export interface Answer<T> {
  data?: T;
  fault?: Fault;
  time?: number;
}

/** A Resource is one path that is on the screen. It has one request under way at most. */
class Resource {
  readonly answer: Signal<Answer<unknown>> = signal({});
  users = 0;
  slow = false;
  private body = "";
  private asked = -Infinity;
  private busy = false;
  private again = false;
  private timer = 0;
  private due = Infinity;

  constructor(readonly path: string) {}

  /** refresh asks once `after` milliseconds have passed since the last time, unless that is planned sooner. */
  refresh(after = pace.least) {
    const due = this.asked + after;
    if (this.busy) this.again = true;
    else if (due < this.due) {
      clearTimeout(this.timer);
      this.due = due;
      this.timer = window.setTimeout(() => this.ask(), Math.max(0, due - performance.now()));
    }
  }

  private async ask() {
    this.due = Infinity;
    if (!this.users || (document.hidden && this.body)) return;
    this.busy = true;
    const began = performance.now();
    const slow = setTimeout(() => ((this.slow = true), judge()), pace.slow);
    const last = this.answer.value;
    try {
      const body = await text(this.path);
      if (body !== this.body || last.fault) this.answer.set({ data: JSON.parse(body) });
      this.body = body;
      this.answer.value.time = Date.now();
    } catch (thrown) {
      const fault = thrown instanceof Fault ? thrown : new Fault(500, "The answer is not JSON.");
      this.answer.set(passing(fault) ? { ...last, fault } : { fault });
    }
    clearTimeout(slow);
    this.asked = performance.now();
    this.slow = this.asked - began > pace.slow;
    const next = passing(this.answer.value.fault) ? pace.retry : this.again ? pace.least : pace.poll;
    this.busy = this.again = false;
    this.refresh(next);
    judge();
  }
}

const passing = (fault?: Fault) => fault?.status === 0 || fault?.status === 503;

/** Lag is asked by the clock alone: each answer costs connections to Kafka, and no event tells of it. */
const isLag = (path: string) => /^topology\/[^/]*\/lag$/.test(path);

const watched = new Map<string, Resource>();
const nothing = signal<Answer<unknown>>({});

/** useApi gives the answer to a path and keeps it current. All who use one path share its requests; null asks nothing. */
export function useApi<T>(path: string | null): Answer<T> {
  const resource = useMemo(() => {
    if (path !== null && !watched.has(path)) watched.set(path, new Resource(path));
    return path === null ? undefined : watched.get(path);
  }, [path]);
  useEffect(() => {
    if (!resource) return;
    watched.set(resource.path, resource);
    if (!resource.users++) resource.refresh(0);
    return () => {
      if (!--resource.users) watched.delete(resource.path);
      judge();
    };
  }, [resource]);
  return (resource?.answer ?? nothing).use() as Answer<T>;
}

/** reask has a path that is on the screen asked again now. */
export const reask = (path: string) => watched.get(path)?.refresh(0);

export interface Contact {
  state: "live" | "polling" | "slow" | "no nimbus" | "no server";
  why?: string;
  /** since is the time of the oldest answer that is shown although it could not be renewed. */
  since?: number;
}

/** contact says whether what is shown is current. */
export const contact = signal<Contact>({ state: "polling" });

let stream: EventSource | undefined;

function judge() {
  // A logviewer's silence, Kafka's or the cluster state's, is told where its answer would be.
  const all = [...watched.values()].filter((r) => r.users && !r.path.startsWith("logs/") && !isLag(r.path));
  const failed = (status: number) => all.find((r) => r.answer.value.fault?.status === status && (!status || r.path === probe))?.answer.value;
  const down = failed(0) ?? failed(503);
  let next: Contact = { state: all.some((r) => r.slow) ? "slow" : stream?.readyState === EventSource.OPEN ? "live" : "polling" };
  if (down) next = { state: down.fault!.status ? "no nimbus" : "no server", why: down.fault!.message, since: down.time };
  if (JSON.stringify(next) !== JSON.stringify(contact.value)) contact.set(next);
}

/** probe is on every page, and every kind of Nimbus answers it. */
export const probe = "cluster/summary";

/** listen follows the server's events. A hidden tab lets go of the stream: a browser has only six connections to a server. */
export function listen() {
  let retry = 0;
  const refresh = (which: (path: string) => boolean) => watched.forEach((resource, path) => which(path) && resource.refresh());
  const about = (event: MessageEvent) => {
    const ids: string[] = JSON.parse(event.data).topologies;
    return (path: string) => ids.includes(decodeURIComponent(/^topology\/([^/?]+)/.exec(path)?.[1] ?? ""));
  };
  const open = () => {
    clearTimeout(retry);
    stream?.close();
    if (document.hidden) return;
    const source = (stream = new EventSource(root + "live"));
    source.onopen = judge;
    source.onerror = () => {
      if (source.readyState === EventSource.CLOSED)
        retry = window.setTimeout(open, pace.reconnect); // refused: it would not try again
      else refresh((path) => path === probe);
      judge();
    };
    source.addEventListener("nimbus", () => refresh(() => true));
    source.addEventListener("status", () => refresh(() => true));
    source.addEventListener("events", () => refresh((path) => /(events|versions|machines)$/.test(path)));
    for (const name of ["stats", "problems"]) {
      source.addEventListener(name, (event) => {
        const concerned = about(event);
        refresh((path) => (concerned(path) && !isLag(path)) || path === "overview");
      });
    }
  };
  document.addEventListener("visibilitychange", () => (open(), refresh(() => true)));
  open();
}
