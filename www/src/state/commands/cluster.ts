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

/**
 * Returns the entries of a server's menu that replace, remove or move it. Their names leave out the
 * server.
 */
export function memberItems({ session }: Page, node: NodeView): Item[] {
  const { leader } = session.shown;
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
      run: () =>
        changeMembers(session, {
          do: 'change_membership',
          ...withMemberKind((leader ?? node).membership, node.id, 'nonMember'),
        }),
    },
    ...(sites.length > 0 ? [{ name: 'Move to another site', icon: Building, entries: moves }] : []),
  ];
}

/** Returns the results about members, sites and links for Find anything. */
export function clusterResults(page: Page): SearchResult[] {
  const { session } = page;
  const { nodes, stage } = session.shown;
  const sites = sitesOf(session);
  const ofServers = nodes.flatMap((node) =>
    memberItems(page, node).flatMap(
      ({ name, icon = Building, run, entries, disabled }): SearchResult[] => {
        const keywords = `a server member ${node.status === 'up' ? '' : 'dead crashed failed'}`;
        if (run)
          return disabled
            ? []
            : [{ name: name.replace(' ', ` n${node.id} `), icon, keywords, run }];
        return (entries ?? []).map((site) => ({
          name: `Move n${node.id} to ${site.name}`,
          icon,
          keywords: 'site',
          run: () => site.run?.(),
        }));
      },
    ),
  );

  const links: LinkEnds[] = [
    ...(stage?.network.links.map(({ ends }) => ends).filter(isBetweenSites) ?? []),
    ...nodes.flatMap(({ id: from }) => nodes.slice(from).map(({ id: to }) => ({ from, to }))),
  ];
  const remove = (): unknown =>
    session.actions.act(...sites.map(({ name }) => ({ do: 'set_site' as const, name, nodes: [] })));
  return [
    ...sites.map(({ name }) => ({
      name: `Add a server in ${name}`,
      icon: Plus,
      run: () => addServer(session, name),
    })),
    ...sites
      .flatMap((site) => siteFaults(session, site))
      .map((fault) => ({ ...fault, keywords: 'a whole data center outage' })),
    ...(sites.length > 0 ? [{ name: 'Remove all sites', icon: Building, run: remove }] : []),
    ...ofServers,
    ...links.map((link) => ({
      name: `${isBetweenSites(link) ? 'Connection' : 'Link'} between ${linkName(link)}`,
      icon: Cable,
      keywords: 'delay latency bandwidth loss',
      run: () => session.select({ link }),
    })),
  ];
}
