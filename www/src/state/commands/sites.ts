/** The commands that act on a whole site (a data center), or move a server to another one. */
import Building from '@lucide/svelte/icons/building-2';
import Plug from '@lucide/svelte/icons/plug';
import Power from '@lucide/svelte/icons/power';
import Unplug from '@lucide/svelte/icons/unplug';
import { isBetweenSites, siteOf } from '../../drawing/links';
import type { Action, NodeView, StageSite } from '../../engine/core';
import type { Icon } from '../../ui/icon';
import type { Session } from '../session/session.svelte';
import type { Item } from './menus';

const SITE_NAMES = ['West', 'East', 'North', 'South'] as const;

export const sitesOf = ({ shown }: Session): readonly StageSite[] =>
  shown.stage?.network.sites ?? [];

/** Divides the servers between two sites. West gets a majority, with the leader. */
export async function splitIntoSites(session: Session): Promise<void> {
  const { nodes, leader } = session.shown;
  const ids = [...new Set([leader?.id ?? 1, ...nodes.map(({ id }) => id)])];
  const size = Math.min(ids.length - 1, Math.floor(ids.length / 2) + 1);
  const [from, to] = SITE_NAMES;
  const done = await session.actions.carryOut(
    { do: 'set_site', name: from, nodes: ids.slice(0, size).toSorted() },
    { do: 'set_site', name: to, nodes: ids.slice(size) },
    { do: 'set_connection', from, to, latency: '45ms' },
  );
  if (done) session.select({ link: { from, to } });
}

/** Moves a server to a new site, which gets the longest delay that the other sites have. */
async function moveToNewSite(session: Session, name: string, node: number): Promise<void> {
  const latency = session.shown.stage?.network.links
    .filter(({ ends }) => isBetweenSites(ends))
    .toSorted((a, b) => (a.own.delay ?? 0) - (b.own.delay ?? 0))
    .at(-1)?.own.latency;
  // A site ends when its last server leaves.
  const others = sitesOf(session).filter(({ servers }) => servers.some((id) => id !== node));
  const connections = others.flatMap(({ name: to }): Action[] =>
    latency ? [{ do: 'set_connection', from: name, to, latency }] : [],
  );

  const { actions, feedback } = session;
  const done = await actions.carryOut({ do: 'set_site', name, nodes: [node] }, ...connections);
  if (done && connections.length > 0)
    feedback.notice = `${name} is ${latency} away from each other site.`;
}

/** Returns an item for each site that a server can move to, and one for a new site. */
export function moveItems(session: Session, { id }: NodeView): Item[] {
  const sites = sitesOf(session);
  const current = siteOf(session.shown.stage?.network, id);
  const moves = sites
    .filter(({ name }) => name !== current)
    .map(({ name, servers }) => ({
      name,
      run: () => session.actions.act({ do: 'set_site', name, nodes: [...servers, id] }),
    }));
  const unused = SITE_NAMES.find((name) => sites.every((site) => site.name !== name));
  if (unused === undefined) return moves;
  return [
    ...moves,
    { name: `${unused}, a new site`, run: () => moveToNewSite(session, unused, id) },
  ];
}

interface SiteFault {
  name: string;
  icon: Icon;
  run: () => unknown;
}

/** Returns the faults of a whole site, and their repairs: those that would change something now. */
export function siteFaults({ shown, actions }: Session, { name, servers }: StageSite): SiteFault[] {
  const inside = shown.nodes.filter(({ id }) => servers.includes(id));
  const outside = shown.nodes.map(({ id }) => id).filter((id) => !servers.includes(id));
  const cuts = shown.cuts.filter(({ from, to }) => servers.includes(from) !== servers.includes(to));
  const isIsolated = cuts.length === 2 * servers.length * outside.length;

  const fault = (verb: string, icon: Icon, needed: readonly Action[]): SiteFault[] =>
    needed.length > 0
      ? [{ name: `${verb} the site ${name}`, icon, run: () => actions.act(...needed) }]
      : [];
  const running = inside.filter(({ status }) => status === 'up');
  const stopped = inside.filter(({ status }) => status !== 'up');
  return [
    ...fault(
      'Crash',
      Power,
      running.map(({ id }) => ({ do: 'crash', node: id })),
    ),
    ...fault(
      'Restart',
      Power,
      stopped.map(({ id }) => ({ do: 'restart', node: id })),
    ),
    ...fault(
      'Isolate',
      Unplug,
      isIsolated ? [] : [{ do: 'partition', groups: [servers, outside] }],
    ),
    ...fault(
      'Reconnect',
      Plug,
      cuts.length > 0 && cuts.length === shown.cuts.length
        ? [{ do: 'heal' }]
        : cuts.map(({ from, to }) => ({ do: 'mend', from, to })),
    ),
  ];
}

/** Returns a submenu with the faults of all sites, if there are any. */
export function siteFaultMenu(session: Session): Item[] {
  const entries = sitesOf(session).flatMap((site) => siteFaults(session, site));
  return entries.length > 0 ? [{ name: 'A whole site', icon: Building, entries }] : [];
}
