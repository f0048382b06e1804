// SPDX-License-Identifier: Apache-2.0

// Reads the shape of a topology out of a Flux file, or out of gust's lighter form of one. It builds no object that the file names and follows no include.

import { isAlias, LineCounter, parseDocument, visit } from "yaml";

export const mostBytes = 1 << 20;
const most = { components: 2000, streams: 5000, aliases: 10_000, characters: 500 };

export interface Planned {
  id: string;
  /** missing is one that a stream names and the file does not have. */
  kind: "spout" | "bolt" | "missing";
  /** runs is a class or a command. */
  runs: string;
  parallelism: string;
}

export interface PlannedStream {
  from: string;
  to: string;
  stream: string;
  grouping: string;
  /** by has the fields, or the class of a custom grouping. */
  by: string;
}

export interface Plan {
  name: string;
  components: Planned[];
  streams: PlannedStream[];
  warnings: string[];
}

type Path = (string | number)[];

/** readFlux throws an Error that says what is wrong, and where it can in which line. */
export function readFlux(source: string): Plan {
  if (source.length > mostBytes) throw new Error("The file is larger than 1 MiB.");
  const file = parse(source);
  const { text, items, need } = file;
  const components = new Map<string, Planned>();
  const streams: PlannedStream[] = [];
  const add = (stream: PlannedStream) => {
    if (streams.push(stream) > most.streams) throw new Error(`The viewer cannot draw more than ${most.streams} streams.`);
  };
  for (const kind of ["spout", "bolt"] as const) {
    for (const at of items(`${kind}s`)) {
      const id = need(at, "id");
      if (components.has(id)) throw file.fault(at, `the id ${id} is used twice.`);
      components.set(id, { id, kind, runs: text(...at, "className") || file.words(" ", ...at, "command"), parallelism: text(...at, "parallelism") || "1" });
      for (const input of items(...at, "inputs")) {
        const by = file.words(", ", ...input, "fields");
        const grouping = text(...input, "grouping").toLowerCase() || (by ? "fields" : "shuffle");
        add({ from: need(input, "from"), to: id, stream: text(...input, "stream") || "default", grouping, by });
      }
    }
  }
  for (const at of items("streams")) {
    const how = [...at, "grouping"];
    const by = text(...how, "customClass", "className") || file.words(", ", ...how, "args");
    add({ from: need(at, "from"), to: need(at, "to"), stream: text(...how, "streamId") || "default", grouping: need(how, "type").toLowerCase(), by });
  }
  const missing = [...new Set(streams.flatMap((s) => [s.from, s.to]))].filter((id) => !components.has(id));
  for (const id of missing) components.set(id, { id, kind: "missing", runs: "", parallelism: "" });
  const included = items("includes").map((at) => text(...at, "file"));
  const warnings = [
    included.length > 0 && `Included files are not read: ${included.join(", ")}.`,
    missing.length > 0 && `Streams name components that this file does not have: ${missing.slice(0, 20).join(", ")}${missing.length > 20 ? " and more" : ""}.`,
  ].filter((warning) => warning !== false);
  const maker = text("topologySource", "className");
  if (components.size === 0)
    throw new Error(
      maker
        ? `The class ${maker} builds this topology, so it can be shown only after it is submitted.`
        : (warnings[0] ?? "The file has no spouts and no bolts."),
    );
  if (components.size > most.components) throw new Error(`The viewer cannot draw more than ${most.components} components.`);
  return { name: text("name"), components: [...components.values()], streams, warnings };
}

/** parse gives ways to ask the file by paths. All its values are texts, as they are written. */
function parse(source: string) {
  // Flux fills in ${...} before it reads the YAML, so its braces are none of YAML's. They pass as characters for private use.
  const hidden = source.replace(/\$\{[^{}\n]*\}/g, (whole) => whole.replace(/[{}[\],]/g, (c) => String.fromCharCode(0xe000 + c.charCodeAt(0))));
  const shown = (text: string) => text.replace(/[\ue000-\ue07f]/g, (c) => String.fromCharCode(c.charCodeAt(0) - 0xe000));
  const lineCounter = new LineCounter();
  const doc = parseDocument(hidden, { schema: "failsafe", merge: true, uniqueKeys: false, prettyErrors: false, lineCounter });
  const [first] = doc.errors;
  if (first) {
    const why = first.code === "MULTIPLE_DOCS" ? "a second document begins here, but a Flux file has only one" : shown(first.message);
    throw new Error(`Line ${lineCounter.linePos(first.pos[0]).line} is not valid YAML: ${why}.`);
  }
  let marks = 0; // each alias is looked for among all of them
  visit(doc, { Node: (_, node) => void (marks += Number(isAlias(node) || !!node.anchor)) });
  if (marks > most.aliases) throw new Error(`The file has more than ${most.aliases} anchors and aliases, which is the viewer's limit.`);
  let root: unknown;
  try {
    root = doc.toJS({ mapAsMap: true, maxAliasCount: most.aliases });
  } catch (thrown) {
    throw new Error(`The file is not valid YAML: ${(thrown as Error).message}.`);
  }
  if (!(root instanceof Map)) throw new Error("This is not a Flux file: it needs keys such as spouts, bolts and streams.");

  const get = (path: Path) => path.reduce<unknown>((v, key) => (v instanceof Map ? v.get(key) : Array.isArray(v) ? v[key as number] : undefined), root);
  const empty = (value: unknown) => value == null || value === "" || value === "~" || value === "null";
  const fault = (path: Path, what: string): Error => {
    const range = (doc.getIn(path, true) as { range?: number[] } | undefined)?.range;
    return range ? new Error(`Line ${lineCounter.linePos(range[0]).line}: ${what}`) : path.length ? fault(path.slice(0, -1), what) : new Error(what);
  };
  const text = (...path: Path) => {
    const value = get(path);
    if (!empty(value) && typeof value !== "string")
      throw fault(path, `${path.findLast((key) => typeof key === "string")} must be a string, not a list or a map.`);
    return empty(value) ? "" : shown((value as string).slice(0, most.characters)); // aliases can repeat a long one
  };
  const items = (...path: Path) => {
    const value = get(path);
    if (!empty(value) && !Array.isArray(value)) throw fault(path, `${path.at(-1)} has to be a list.`);
    return Array.isArray(value) ? value.map((_, i) => [...path, i]) : [];
  };
  const need = (path: Path, key: string) => {
    const value = text(...path, key);
    if (!value) throw fault(path, `${typeof path.at(-1) === "number" ? `an entry of ${path.at(-2)}` : path.at(-1)} has no ${key}.`);
    return value;
  };
  /** words is a text, or the first texts of a list. */
  const words = (between: string, ...path: Path) => (Array.isArray(get(path)) ? items(...path).slice(0, 50) : [path]).map((at) => text(...at)).join(between);
  return { text, items, need, words, fault };
}
