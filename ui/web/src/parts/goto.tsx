// SPDX-License-Identifier: Apache-2.0

// "Go to": finds a page, topology, component or supervisor by a part of its name, from the keyboard.

import { useEffect, useState } from "preact/hooks";
import { api, useApi } from "../api";
import { useCurrentId, useSupervisors, useTopologies } from "../names";
import { sections } from "../pages";
import { link, route, to } from "../route";
import { idOf, type TopologyPage } from "../types";
import { closeDialog, Dialog } from "./dialog";

export function GoTo() {
  const [open, setOpen] = useState(false);
  useEffect(() => {
    const onKey = (e: KeyboardEvent) => {
      const typing = (e.target as Element).closest("input, select, textarea, dialog");
      if (e.ctrlKey || e.metaKey ? e.key !== "k" : e.key !== "/" || typing) return;
      e.preventDefault();
      setOpen(true);
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
  return (
    <>
      <button class="goto" aria-haspopup="dialog" aria-keyshortcuts="/ Control+K" onClick={() => setOpen(true)}>
        Go to… <kbd aria-hidden="true">/</kbd>
      </button>
      {open && (
        <Dialog title="Go to" onClose={() => setOpen(false)}>
          <Finder />
        </Dialog>
      )}
    </>
  );
}

function Finder() {
  const [typed, setTyped] = useState("");
  const { page, query } = route.value;
  const inside = useCurrentId(page === "topology" ? query.id : query.topology_id);
  const topology = useApi<TopologyPage>(inside ? api`topology/${inside}` : null).data;
  const topologies = useTopologies().data?.topologies ?? [];
  const supervisors = useSupervisors().data?.supervisors ?? [];
  const found = [
    ...(topology ? [...topology.spouts, ...topology.bolts].map((c) => [idOf(c), "component", to.component(topology.id, idOf(c))]) : []),
    ...topologies.map((t) => [t.name, "topology", to.topology(t.id)]),
    ...sections.map(([name, page]) => [name, "page", link(page)]),
    ...supervisors.map((s) => [s.host, "supervisor", to.supervisor(s.id)]),
  ].filter(([name]) => name.toLowerCase().includes(typed.toLowerCase()));
  const onKeyDown = (e: KeyboardEvent) => {
    const stops = [...(e.currentTarget as Element).querySelectorAll<HTMLElement>("input, a")];
    const at = stops.indexOf(e.target as HTMLElement);
    if (e.key === "ArrowDown") stops[at + 1]?.focus();
    else if (e.key === "ArrowUp") stops[at - 1]?.focus();
    else if (e.key === "Enter" && at === 0) stops[1]?.click();
    else return;
    e.preventDefault();
  };
  return (
    <div class="finder" onKeyDown={onKeyDown}>
      <input aria-label="Name" placeholder="A topology, component, supervisor or page" onInput={(e) => setTyped(e.currentTarget.value)} />
      {found.slice(0, 10).map(([name, kind, href]) => (
        <a key={href} href={href} onClick={closeDialog}>
          {name} <small>{kind}</small>
        </a>
      ))}
      <div class="row between">
        <small>{found.length ? "↑ ↓ to choose, Enter to go" : "No matches."}</small>
        <button onClick={closeDialog}>Close</button>
      </div>
    </div>
  );
}
