// SPDX-License-Identifier: Apache-2.0

// The small things that pages are made of.

import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Answer } from "../api";
import { capacityTone, type Tone } from "../format";

export type Children = ComponentChildren;

/** Head names a page, for the browser's tab too. `above` are the places that it lies in, as [name, link]. */
export function Head(p: { title: string; above?: [string, string][]; beside?: Children; children?: Children }) {
  useEffect(() => void (document.title = `${p.title} · gust`), [p.title]);
  return (
    <div class="head">
      <div>
        {p.above && (
          <nav class="crumbs" aria-label="Breadcrumbs">
            {p.above.map(([name, href]) => (
              <a href={href}>{name}</a>
            ))}
          </nav>
        )}
        <div class="row">
          <h1>{p.title}</h1>
          {p.beside}
        </div>
      </div>
      <div class="row">{p.children}</div>
    </div>
  );
}

export function Card(p: { title: string; tools?: Children; children: Children }) {
  return (
    <section class="card">
      <header>
        <h2>{p.title}</h2>
        {p.tools}
      </header>
      {p.children}
    </section>
  );
}

export const Note = (p: { children: Children }) => <p class="note">{p.children}</p>;

export const Pill = (p: { tone: Tone; children: Children }) => <span class={`pill ${p.tone}`}>{p.children}</span>;

export function Status({ status }: { status: string }) {
  const tones: Record<string, Tone> = { ACTIVE: "good", REBALANCING: "warn", KILLED: "bad", Leader: "good", Offline: "bad" };
  return <Pill tone={tones[status] ?? "plain"}>{status.toLowerCase()}</Pill>;
}

/** Meter is a bar that is filled to `part`, with its text before it. */
export function Meter(p: { part: number; tone?: Tone; children?: Children }) {
  return (
    <span class="metered">
      {p.children}
      <span class={`meter ${p.tone ?? capacityTone(p.part)}`}>
        <span style={{ width: `${Math.min(100, p.part * 100 || 0)}%` }} />
      </span>
    </span>
  );
}

export const Tiles = (p: { children: Children }) => <dl class="tiles">{p.children}</dl>;

export function Tile(p: { name: string; value: Children; tone?: Tone | false; children?: Children }) {
  return (
    <div>
      <dt>{p.name}</dt>
      <dd class={`figure ${p.tone || ""}`}>{p.value}</dd>
      <dd>{p.children}</dd>
    </div>
  );
}

/** Facts leaves out those that are empty. */
export function Facts({ of }: { of: Record<string, Children> }) {
  return (
    <dl class="facts">
      {Object.entries(of).map(
        ([name, value]) =>
          (value || value === 0) && (
            <div>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

/** Choice is a row of links of which one is current; each is [name, link, current]. */
export function Choice(p: { label: string; look: "tabs" | "segments"; of: [string, string, boolean][] }) {
  return (
    <nav class={p.look} aria-label={p.label}>
      {p.of.map(([name, href, current]) => (
        <a href={href} aria-current={current || undefined}>
          {name}
        </a>
      ))}
    </nav>
  );
}

/** Loaded draws an answer once it is there, and until then says why it is not. `gone` is for a 404. */
export function Loaded<T>({ answer: { data, fault }, gone, children }: { answer: Answer<T>; gone?: Children; children: (data: T) => Children }) {
  if (data !== undefined) {
    return (
      <>
        {fault?.status === 503 && <p class="note late">Not current: {fault.message}</p>}
        {children(data)}
      </>
    );
  }
  if (!fault) return <Waiting />;
  return <p class="note alone">{(fault.status === 404 && gone) || fault.message}</p>;
}

/** useSteady keeps the last answer on the screen while that to another path is on its way. */
export function useSteady<T>(answer: Answer<T>): Answer<T> {
  const last = useRef(answer);
  if (answer.data || answer.fault) last.current = answer;
  return last.current;
}

const Waiting = () => (
  <p class="note waiting" aria-busy="true">
    Loading…
  </p>
);

/** lazy makes a component whose code is fetched when it is first drawn. */
export function lazy<P extends object>(load: () => Promise<(props: P) => Children>) {
  let Real: ((props: P) => Children) | undefined;
  return (props: P) => {
    const [failed, setFailed] = useState<boolean>();
    useEffect(() => {
      load().then(
        (real) => ((Real = real), setFailed(false)),
        () => setFailed(true),
      );
    }, []);
    if (Real) return <Real {...props} />;
    if (!failed) return <Waiting />;
    return (
      <Note>
        This section did not load; gust may have been updated. <button onClick={() => location.reload()}>Reload</button>
      </Note>
    );
  };
}
