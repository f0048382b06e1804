// SPDX-License-Identifier: Apache-2.0

// The files of a machine, and a page of one of them. All comes from that machine's logviewer, through the UI.

import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import type { PageProps } from ".";
import { api, apiHref, reask, useApi } from "../api";
import * as f from "../format";
import { useNameOf, useSupervisors } from "../names";
import { Card, Choice, Head, Loaded, useSteady } from "../parts/basics";
import { number, Table, text } from "../parts/table";
import { go, here, link, search, to, type Query } from "../route";
import type { Nimbus } from "../types";
import { SearchForm, submitted } from "./search";

const pageBytes = 51_200;
/** An open log is read anew so often, in milliseconds. */
const followEvery = 2000;

interface LogFile {
  file: string;
  size: number;
  modified: number;
  text: boolean;
}

export const isDaemon = (query: PageProps["query"]) => !!query.daemon || query["is-daemon"] === "yes";

/** logPath is a route of a host's logviewer. */
export const logPath = (host: string, route: string, daemon: boolean, query: Query) =>
  api`logs/${host}/${route}` + search({ ...query, "is-daemon": daemon && "yes" });

/** around is the link to the page that has a match in its middle. */
export const around = (host: string, file: string, daemon: boolean, offset: number, mark: string) =>
  link("log", { host, file, daemon, start: Math.max(0, offset - pageBytes / 2), mark, at: offset });

export function Logs({ query }: PageProps) {
  const supervisors = useSupervisors().data?.supervisors ?? [];
  const nimbuses = useApi<{ nimbuses: Nimbus[] }>("nimbus/summary").data?.nimbuses ?? [];
  const hosts = [...new Set([...supervisors, ...nimbuses].map((one) => one.host))].sort();
  const host = query.host ?? hosts[0];
  return (
    <>
      <Head title="Logs">
        <select aria-label="Host" value={host} onChange={(e) => go(link("logs", { host: e.currentTarget.value }))}>
          {hosts.map((name) => (
            <option value={name}>{name}</option>
          ))}
        </select>
      </Head>
      <SearchForm query={{}} />
      {host && <Files title={`Daemon logs on ${host}`} host={host} daemon />}
      {host && <Files title={`Worker logs on ${host}`} host={host} />}
    </>
  );
}

export function Files({ title, host, daemon = false, topology, port }: { title: string; host: string; daemon?: boolean; topology?: string; port?: number }) {
  const name = ({ file }: LogFile) => (topology ? file.split("/").slice(2).join("/") : file);
  const download = ({ file }: LogFile) => <a href={apiHref(logPath(host, "download", daemon, { file }))}>download</a>;
  return (
    <Loaded answer={useApi<{ files: LogFile[] }>(logPath(host, "files", daemon, { topoId: topology, port }))}>
      {({ files }) => (
        <Table<LogFile>
          title={title}
          rows={files}
          columns={[
            text("File", name, { show: (one) => (one.text ? <a href={link("log", { host, file: one.file, daemon })}>{name(one)}</a> : name(one)) }),
            number("Size", (one) => one.size, f.bytes),
            number("Changed", (one) => one.modified, f.moment),
            text("Download", () => "", { show: download }),
          ]}
        />
      )}
    </Loaded>
  );
}

interface LogPage {
  size: number;
  start: number;
  end: number;
  text: string;
}

/** Log shows the bytes from `start` on, or without that follows the end. */
export function Log({ query }: PageProps) {
  const { host = location.hostname, file = "", start, grep, mark } = query;
  const daemon = isDaemon(query);
  const [topology, port] = file.split("/");
  const path = logPath(host, "page", daemon, { file, start, length: pageBytes, grep });
  const answer = useSteady(useApi<LogPage>(path));
  const following = start === undefined;
  useEffect(() => {
    const timer = following ? setInterval(() => reask(path), followEvery) : undefined;
    return () => clearInterval(timer);
  }, [path]);

  const nameOf = useNameOf();
  const trail: [string, string][] = [[`Logs of ${host}`, link("logs", { host })]];
  if (port) trail.push([nameOf(topology), to.topology(topology)], [`${host}:${port}`, to.worker(topology, host, Number(port))]);
  const from = (start?: number) => here({ start, at: undefined });
  return (
    <>
      <Head title={file.split("/").at(-1) || "Log"} above={trail}>
        <a class="button" href={link("search", { host, file, daemon })}>
          Search this file
        </a>
        <a class="button" href={apiHref(logPath(host, "download", daemon, { file }))}>
          Download
        </a>
      </Head>
      <Loaded answer={answer}>
        {(page) => (
          <Card
            title={`Bytes ${f.count(page.start)} to ${f.count(page.end)} of ${f.count(page.size)}`}
            tools={
              <form class="row" onSubmit={submitted((field) => go(here({ grep: field("grep") })))}>
                <input type="search" name="grep" aria-label="Filter the lines of this page" placeholder="Filter lines…" defaultValue={grep} />
                <Choice
                  label="Position in the file"
                  look="segments"
                  of={[
                    ["First", from(0), start === "0"],
                    ["Previous", from(Math.max(0, page.start - pageBytes)), false],
                    ["Next", from(page.end < page.size ? page.end : undefined), false],
                    ["Follow the end", from(), following],
                  ]}
                />
              </form>
            }
          >
            <Text page={page} following={following} mark={mark || grep} at={grep ? 0 : Number(query.at ?? 0)} />
          </Card>
        )}
      </Loaded>
    </>
  );
}

/** Text marks `mark`, and scrolls to the mark at byte `at`. While following it stays at the end, unless the reader has scrolled up. */
function Text({ page, following, mark, at }: { page: LogPage; following: boolean; mark?: string; at: number }) {
  const box = useRef<HTMLPreElement>(null);
  const atEnd = useRef(true);
  const held = useRef(page);
  if (atEnd.current || !following) held.current = page; // or the text would move under the reader's eyes
  const { text, start } = held.current;
  useLayoutEffect(() => {
    if (following && atEnd.current) box.current!.scrollTop = box.current!.scrollHeight;
  }, [text, following]);
  useLayoutEffect(() => {
    atEnd.current = true;
    if (following) return;
    box.current!.scrollTop = 0;
    if (!mark || !at) return;
    const before = new TextDecoder().decode(new TextEncoder().encode(text).slice(0, at - start));
    box.current!.querySelectorAll("mark")[before.split(mark).length - 1]?.scrollIntoView({ block: "center" });
  }, [following || start, at]);
  const marked = (line: string) => (mark ? line.split(mark).flatMap((part, i) => (i ? [<mark>{mark}</mark>, part] : [part])) : line);
  const tone = (line: string) => (/^.{0,120}\b(ERROR|FATAL)\b/.test(line) ? "bad" : /^.{0,120}\bWARN\b/.test(line) ? "warn" : undefined);
  const onScroll = ({ currentTarget: e }: { currentTarget: HTMLElement }) => (atEnd.current = e.scrollTop + e.clientHeight > e.scrollHeight - 20);
  return (
    <pre ref={box} class="log" tabIndex={0} role="group" aria-label="The log" onScroll={onScroll}>
      {text ? text.split(/(?<=\n)/).map((line) => <span class={tone(line)}>{marked(line)}</span>) : <span class="plain">Nothing here.</span>}
    </pre>
  );
}
