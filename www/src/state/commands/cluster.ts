/**
 * The commands that change the cluster itself: its servers, its sites (data centers), its links and
 * its data.
 */
import Building from '@lucide/svelte/icons/building-2';
import Cable from '@lucide/svelte/icons/cable';
import Camera from '@lucide/svelte/icons/camera';
import Database from '@lucide/svelte/icons/database';
import Minus from '@lucide/svelte/icons/minus';
import Plus from '@lucide/svelte/icons/plus';
import RefreshCw from '@lucide/svelte/icons/refresh-cw';
import RotateCw from '@lucide/svelte/icons/rotate-cw';
import { directionsOf, isBetweenSites, isCut, linkName } from '../../drawing/links';
import { changeBlocker, withMemberKind } from '../../drawing/membership';
import type { Action, LinkEnds, NodeView } from '../../engine/core';
import type { Icon } from '../../ui/icon';
import type { Page } from '../context';
import { runUntilIdle } from '../session/seek';
import type { Session } from '../session/session.svelte';
import type { Command, SearchResult } from './command';
import type { Item } from './menus';
import { makeSnapshotNeeded } from './need-snapshot';
import { moveItems, siteFaults, sitesOf, splitIntoSites } from './sites';

/** Carries out a membership change, or shows why none is possible now. */
async function changeMembers({ actions, feedback, shown }: Session, action: Action): Promise<void> {
  const blocker = changeBlocker(shown.leader);
  if (blocker === undefined) await actions.act(action);
  else feedback.notice = blocker;
}

const addServer = (session: Session, site: string | undefined): Promise<void> =>
  changeMembers(session, { do: 'add_server', ...(site === undefined ? {} : { site }) });

export const replaceServer = (session: Session, { id }: NodeView): Promise<void> =>
  changeMembers(session, { do: 'add_server', replaces: id });

/** Tells whether the leader's membership lacks this server. Without a leader, it returns false. */
export function isRemoved({ shown }: Session, { id }: NodeView): boolean {
  const members = shown.leader?.membership;
  return members !== undefined && ![...members.voters, ...members.learners].includes(id);
}

/** Writes 200 values of 50 kB and skips ahead, because watching each write would take minutes. */
export async function writeTenMegabytes(session: Session): Promise<void> {
  const workload: Action = {
    do: 'workload',
    client: 1,
    for: '4010ms',
    rate: 50,
    gaps: 'constant',
    keys: 200,
    prefix: 'big',
    distribution: 'scan',
    reads_percent: 0,
    value_least: 50_000,
    value_most: 50_000,
  };
  if (await session.actions.carryOut(workload)) await runUntilIdle(session);
}

/** Crashes the running servers, and then starts all of them from their disks. */
function restartAll({ actions, shown: { nodes } }: Session): Promise<boolean> {
  const running = nodes.filter(({ status }) => status === 'up');
  return actions.act(
    ...running.map(({ id }): Action => ({ do: 'crash', node: id })),
    ...nodes.map(({ id }): Action => ({ do: 'restart', node: id })),
  );
}

/** Cuts or heals both directions of a link, or of all links between two sites. */
export function setCut(
  { actions, shown }: Session,
  ends: LinkEnds,
  cut: boolean,
): Promise<boolean> {
  const directions = directionsOf(ends, shown.stage?.network);
  if (cut && isBetweenSites(ends)) {
    const sites = shown.stage?.network.sites ?? [];
    const both = sites.filter(({ name }) => name === ends.from || name === ends.to);
    return actions.act({ do: 'partition', groups: both.map(({ servers }) => servers) });
  }
  const changed = directions.filter((direction) => isCut(shown.cuts, direction) !== cut);
  if (!cut && changed.length === shown.cuts.length) return actions.act({ do: 'heal' });
  return actions.act(
    ...changed.map((direction) => ({ do: cut ? 'cut' : 'mend', ...direction }) as const),
  );
}

export const CLUSTER_COMMANDS: readonly Command[] = [
  {
    id: 'add-server',
    name: 'Add a server',
    icon: Plus,
    tip: 'It starts with an empty disk, and votes once it has caught up',
    keywords: 'new member learner join grow scale node',
    // The server joins the site that has the fewest, if there are sites.
    run: ({ session }) =>
      addServer(
        session,
        sitesOf(session)
          .toSorted((a, b) => b.servers.length - a.servers.length)
          .at(-1)?.name,
      ),
  },
  {
    id: 'sites',
    name: 'Split into two sites',
    icon: Building,
    tip: 'Two data centers, 45 ms apart',
    keywords: 'data centers datacenters regions zones distant wan',
    run: ({ session }) => splitIntoSites(session),
    isDisabled: ({ session }) => session.shown.nodes.length < 2,
  },
  {
    id: 'link',
    name: 'Slow down a link',
    icon: Cable,
    tip: 'Its delay, bandwidth and loss. A click on any link opens its card',
    keywords: 'delay latency bandwidth loss lossy flaky connection',
    run: ({ session }) => {
      const from = session.shown.leader?.id ?? 1;
      const ofLeader = { from, to: (from % session.shown.nodes.length) + 1 };
      session.select({ link: session.shown.stage?.network.links[0]?.ends ?? ofLeader });
    },
    isDisabled: ({ session }) => session.shown.nodes.length < 2,
  },
  {
    id: 'fill',
    name: 'Write 10 MB',
    icon: Database,
    tip: 'c1 sets 200 keys of 50 kB, and time runs until they are stored',
    keywords: 'fill the cache with data large values megabytes 10mb',
    run: ({ session }) => writeTenMegabytes(session),
  },
  {
    id: 'need-snapshot',
    name: 'Make a follower need a snapshot',
    icon: Camera,
    tip: 'While a follower is down, the leader takes a snapshot and drops entries that it lacks',
    keywords: 'compact the log compaction install stopped far behind',
    run: ({ session }) => makeSnapshotNeeded(session),
  },
  {
    id: 'restart-all',
    name: 'Restart all servers',
    icon: RotateCw,
    tip: 'The power fails everywhere, and all servers start again from their disks',
    keywords: 'whole cluster every power failure outage',
    run: ({ session }) => restartAll(session),
  },
];

const removeServer = (session: Session, node: NodeView): Promise<void> =>
  changeMembers(session, {
    do: 'change_membership',
    ...withMemberKind((session.shown.leader ?? node).membership, node.id, 'nonMember'),
  });

/** Returns the entries of a server's menu that replace, remove or move it. */
export function memberItems({ session }: Page, node: NodeView): Item[] {
  const sites = sitesOf(session);
  const moves = moveItems(session, node);
  const disabled = isRemoved(session, node);
  return [
    {
      name: 'Replace with a new server',
      icon: RefreshCw,
      disabled,
      run: () => replaceServer(session, node),
    },
    {
      name: 'Remove from the cluster',
      icon: Minus,
      disabled,
      run: () => removeServer(session, node),
    },
    ...(sites.length > 0 ? [{ name: 'Move to another site', icon: Building, entries: moves }] : []),
  ];
}

/** Returns the words that find a server besides its name. */
export function serverKeywords({ status, role }: NodeView): string {
  if (status !== 'up') return 'the dead crashed failed server';
  return role === 'leader' ? 'the leader server' : 'the server';
}

/** Returns a result of Find anything that asks for a server, among those that have a choice. */
export function forEachServer(
  { shown }: Session,
  name: string,
  icon: Icon,
  keywords: string,
  choiceOf: (node: NodeView) => Omit<SearchResult, 'icon'> | undefined,
): SearchResult {
  const choices = shown.nodes.flatMap((node) => {
    const choice = choiceOf(node);
    return choice ? [{ ...choice, icon, keywords: `${keywords} ${serverKeywords(node)}` }] : [];
  });
  return { name, icon, keywords, choices };
}

/** Returns the results about members, sites and links for Find anything. */
export function clusterResults({ session }: Page): SearchResult[] {
  const { nodes, stage } = session.shown;
  const sites = sitesOf(session);
  const ofMembers = (verb: string, rest: string, icon: Icon, run: typeof replaceServer) =>
    forEachServer(session, `${verb} a server ${rest}`, icon, 'member', (node) =>
      isRemoved(session, node)
        ? undefined
        : { name: `${verb} n${node.id} ${rest}`, run: () => run(session, node) },
    );
  const moves = forEachServer(
    session,
    'Move a server to another site',
    Building,
    'site',
    (node) => ({
      name: `Move n${node.id}`,
      choices: moveItems(session, node).map(({ name, run }) => ({
        name: `Move n${node.id} to ${name}`,
        icon: Building,
        run,
      })),
    }),
  );

  const links: LinkEnds[] = [
    ...(stage?.network.links.map(({ ends }) => ends).filter(isBetweenSites) ?? []),
    ...nodes.flatMap(({ id: from }) => nodes.slice(from).map(({ id: to }) => ({ from, to }))),
  ];
  const remove = (): unknown =>
    session.actions.act(...sites.map(({ name }) => ({ do: 'set_site' as const, name, nodes: [] })));
  const ofSites: SearchResult[] = [
    {
      name: 'Add a server in a site',
      icon: Plus,
      choices: sites.map(({ name }) => ({
        name: `Add a server in ${name}`,
        icon: Plus,
        run: () => addServer(session, name),
      })),
    },
    {
      name: 'Break or repair a whole site',
      icon: Building,
      keywords: 'data center outage',
      choices: sites
        .flatMap((site) => siteFaults(session, site))
        .map((fault) => ({ ...fault, keywords: 'a whole data center outage' })),
    },
    { name: 'Remove all sites', icon: Building, run: remove },
    moves,
  ];
  const keywords = 'delay latency bandwidth loss';
  return [
    ...(sites.length > 0 ? ofSites : []),
    ofMembers('Replace', 'with a new server', RefreshCw, replaceServer),
    ofMembers('Remove', 'from the cluster', Minus, removeServer),
    {
      name: 'Select a link',
      icon: Cable,
      keywords,
      choices: links.map((link) => ({
        name: `${isBetweenSites(link) ? 'Connection' : 'Link'} between ${linkName(link)}`,
        icon: Cable,
        keywords,
        run: () => session.select({ link }),
      })),
    },
  ];
}
