// SPDX-License-Identifier: Apache-2.0

// Which address shows which page. isPage in web.go has the same names.

import type { Children } from "../parts/basics";
import { Flux } from "../parts/heavy";
import * as cluster from "./cluster";
import { Component, Executor } from "./component";
import { Log, Logs } from "./logs";
import { Search } from "./search";
import { Site, SiteList } from "./sites";
import { Topology } from "./topology";
import { Worker } from "./worker";

export interface PageProps {
  query: Record<string, string | undefined>;
}

export interface Page {
  draw: (props: PageProps) => Children;
  /** section is the page of the navigation that it lies under. */
  section: string;
  /** follows is the key of the query that names a topology, which the page follows from version to version. */
  follows?: string;
}

/** sections are the navigation: a name and a page. */
export const sections = [
  ["Cluster", ""],
  ["Topologies", "topologies"],
  ["Supervisors", "supervisors"],
  ["Nimbus", "nimbus"],
  ["Owners", "owners"],
  ["Sites", "sites"],
  ["State", "state"],
  ["Events", "events"],
  ["Logs", "logs"],
  ["Configuration", "configuration"],
  ["Flux viewer", "flux"],
];

const pages: Record<string, [Page["draw"], section: string, follows?: string]> = {
  topologies: [cluster.TopologyList, "topologies"],
  topology: [Topology, "topologies", "id"],
  component: [Component, "topologies", "topology_id"],
  executor: [Executor, "topologies", "topology_id"],
  worker: [Worker, "topologies", "topology_id"],
  supervisors: [cluster.SupervisorList, "supervisors"],
  supervisor: [cluster.SupervisorPage, "supervisors"],
  nimbus: [cluster.NimbusPage, "nimbus"],
  owners: [cluster.OwnerList, "owners"],
  owner: [cluster.OwnerPage, "owners"],
  sites: [SiteList, "sites"],
  site: [Site, "sites"],
  state: [cluster.StatePage, "state"],
  events: [cluster.EventsPage, "events"],
  logs: [Logs, "logs"],
  log: [Log, "logs"],
  search: [Search, "logs"],
  configuration: [cluster.ConfigurationPage, "configuration"],
  flux: [Flux, "flux"],
  // Storm's names for them
  visualize: [Topology, "topologies", "id"],
  logviewer: [Log, "logs"],
  search_result: [Search, "logs"],
  deep_search_result: [Search, "logs"],
  logviewer_search: [Search, "logs"],
};

export function pageOf(name: string): Page {
  const [draw, section, follows] = pages[name] ?? [cluster.Cluster, ""];
  return { draw, section, follows };
}
