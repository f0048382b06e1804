// SPDX-License-Identifier: Apache-2.0

// The frame around every page: navigation, the word on whether Nimbus answers, and the start.

import { render } from "preact";
import { useErrorBoundary, useLayoutEffect, useRef } from "preact/hooks";
import { contact, listen, probe, useApi } from "./api";
import { moment } from "./format";
import { useCurrentId } from "./names";
import { pageOf, sections, type Page, type PageProps } from "./pages";
import { Head, Note } from "./parts/basics";
import { toast } from "./parts/dialog";
import { GoTo } from "./parts/goto";
import { toneOf } from "./parts/problems";
import { followLinks, link, route } from "./route";
import { dark, followTheme, toggleTheme } from "./theme";
import type { ClusterSummary, Overview, Session } from "./types";

function App() {
  const { page: name, query } = route.use();
  const page = pageOf(name);
  const main = useRef<HTMLElement>(null);
  // Another thing begins at the top, with new state; another window or tab of the same thing does not.
  const thing = JSON.stringify([name, query.id, query.topology_id, query.component, query.host, query.port, query.file]);
  const first = useRef(thing);
  useLayoutEffect(() => {
    if (first.current === thing) return;
    first.current = "";
    main.current!.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [thing]);
  return (
    <>
      <Side section={page.section} />
      <main ref={main} id="main" tabIndex={-1}>
        <Trouble />
        <Guarded key={thing} page={page} query={query} />
        <Toast />
      </main>
    </>
  );
}

/** Guarded keeps the frame alive when a page cannot draw what it got. */
function Guarded({ page, query }: PageProps & { page: Page }) {
  const [fault, again] = useErrorBoundary((thrown) => console.error(thrown));
  const current = useCurrentId(page.follows && query[page.follows]);
  if (!fault) return <page.draw query={page.follows ? { ...query, [page.follows]: current } : query} />;
  return (
    <>
      <Head title="This page cannot be displayed" />
      <Note>
        {String(fault)} <button onClick={again}>Try again</button>
      </Note>
    </>
  );
}

function Side({ section }: { section: string }) {
  const session = useApi<Session>("session").data;
  const cluster = useApi<ClusterSummary>(probe).data;
  const problems = useApi<Overview>("overview").data?.problems ?? [];
  const [tone, word] = ({ live: ["good", "Live"], polling: ["plain", "Every 10 s"], slow: ["warn", "Slow"] } as Record<string, string[]>)[
    contact.use().state
  ] ?? ["bad", "Not current"];
  const outside = (name: string, href?: string | null) => /^https?:/.test(href ?? "") && <a href={href!}>{name}</a>;
  return (
    <header class="side">
      <a class="skip" href="#main">
        Skip to the content
      </a>
      <a class="brand" href="./">
        gust <small>{session?.site ?? (session?.title === "Storm UI" ? "" : session?.title)}</small>
      </a>
      <GoTo />
      <nav aria-label="Pages">
        {sections.map(([name, page]) => (
          <a href={link(page)} aria-current={page === section ? "page" : undefined}>
            {name}
            {page === "" && problems.length > 0 && (
              <span class={`pill ${toneOf(problems[0])}`}>
                {problems.length}
                <span class="unseen"> problems</span>
              </span>
            )}
          </a>
        ))}
        {outside("Central log", cluster?.["central-log-url"])}
        {outside("Report a bug", cluster?.["bugtracker-url"])}
      </nav>
      <div class="foot">
        <span class="contact">
          <i class={tone} /> {word}
          {session?.user && ` · ${session.user}`}
        </span>
        <button onClick={toggleTheme}>{dark.use() ? "Light" : "Dark"} mode</button>
      </div>
    </header>
  );
}

function Trouble() {
  const { state, why, since } = contact.use();
  return (
    <div role="alert" class="trouble">
      {state === "slow" && <p class="banner warn">Nimbus is slow to answer. The data shown may be out of date.</p>}
      {why && (
        <p class="banner bad">
          <span>
            <b>{state === "no nimbus" ? "Nimbus does not answer." : why}</b> {since && `The data shown is from ${moment(since)}.`} The page keeps retrying and
            recovers automatically. {state === "no nimbus" && <small>{why}</small>}
          </span>
        </p>
      )}
    </div>
  );
}

function Toast() {
  const text = toast.use();
  return (
    <div role="status" class="toast">
      {text && <p>{text}</p>}
    </div>
  );
}

followTheme();
followLinks();
listen();
const app = document.getElementById("app")!;
app.replaceChildren();
render(<App />, app);
