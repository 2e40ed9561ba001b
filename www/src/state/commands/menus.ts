/**
 * Builds the entries of each menu, mostly from the table in `commands.ts`. `Menu.svelte` draws
 * them.
 */
import Ellipsis from '@lucide/svelte/icons/ellipsis';
import Plus from '@lucide/svelte/icons/plus';
import type { Point } from '../../drawing/geometry';
import { directionsOf, isBetweenSites, isCut, linkName } from '../../drawing/links';
import { KIND_GROUPS } from '../../drawing/message-shapes';
import type {
  Action,
  ClientView,
  LinkEnds,
  MessageView,
  NodeView,
  RecordingView,
  StageSite,
} from '../../engine/core';
import type { Icon } from '../../ui/icon';
import { flat, phone } from '../../ui/phone';
import type { Page } from '../context';
import { memberItems, setCut } from './cluster';
import { CLUSTER_SIZES } from './command';
import {
  faultChoices,
  faultName,
  MESSAGE_FAULTS,
  messageAction,
  needsRunning,
  SERVER_FAULTS,
  type ServerFault,
} from './faults';
import { siteFaultMenu, siteFaults } from './sites';

export interface Item {
  name: string;
  icon?: Icon;
  key?: string | undefined;
  tip?: string | undefined;
  run?: () => unknown;
  disabled?: boolean;
  checked?: boolean;
  /** A text in front of the item, which then looks like a button. */
  before?: string;
  /** Whether the item stands below both columns, in a menu that has them. */
  wide?: boolean;
  /** A submenu. */
  entries?: readonly Item[];
  /** A longer menu, which takes the place of this one. */
  expandsTo?: readonly MenuEntry[];
}
export type MenuEntry = Item | { heading: string } | { text: string } | 'line' | 'column';

/** A menu that is open at a button, or where the pointer was. */
export interface OpenMenu {
  label: string;
  at: HTMLElement | Point;
  entries: readonly MenuEntry[];
}

function item(page: Page, id: string): Item {
  const { nameNow, icon, key, tip, run, isDisabled } = page.commands.get(id);
  const name = nameNow?.(page) ?? page.commands.get(id).name;
  return { name, icon, key, tip, run: () => run(page), disabled: isDisabled?.(page) ?? false };
}
const items = (page: Page, ...ids: readonly string[]): Item[] =>
  ids.filter((id) => page.commands.isOffered(id)).map((id) => item(page, id));

function aboutRecording({ began, release, isObserved }: RecordingView): string {
  const day = new Date(began / 1000).toLocaleDateString('en', { dateStyle: 'long' });
  const how = isObserved
    ? "Today's code can't repeat it, so the page shows what follows from their messages."
    : 'The page runs the same code on their inputs, and compares what it does.';
  return `Real servers of release ${release} did this on ${day}. ${how}`;
}

/** Returns the items that a recording offers in place of faults. */
const simulationItems = (page: Page): Item[] => items(page, 'what-if', 'simulate');

/** Returns the menu of what can be done to the real servers of a live recording. */
export const liveMenu = (page: Page): MenuEntry[] => [
  { heading: 'Real servers' },
  ...items(page, 'crash', 'pause'),
  'line',
  ...simulationItems(page),
];

/** Returns the items Undo and Redo, as far as they have something to do. */
function editItems(page: Page): MenuEntry[] {
  const { toUndo, toRedo } = page.session.edits;
  const ids = [...(toUndo ? ['undo'] : []), ...(toRedo ? ['redo'] : [])];
  return ids.length > 0 ? [...items(page, ...ids), 'line'] : [];
}

export const runMenu = (page: Page): MenuEntry[] => [
  ...(page.session.shown.recording
    ? [{ text: aboutRecording(page.session.shown.recording) }]
    : [
        { text: page.session.shown.scenario?.about ?? '' },
        ...items(page, 'reseed').map((item) => ({
          ...item,
          before: `Seed ${page.session.shown.scenario?.seed ?? ''}`,
        })),
      ]),
  'line',
  ...editItems(page),
  ...items(page, 'settings', 'compare-settings', 'branches', 'edit', 'open', 'save'),
  'line',
  ...(page.session.shown.isReplay ? [] : [...items(page, 'add-server', 'sites'), 'line' as const]),
  ...(page.session.former ? items(page, 'reopen') : []),
  item(page, 'home'),
];

export const newClusterMenu = (page: Page): Item[] =>
  CLUSTER_SIZES.map((size) => ({ ...item(page, `cluster-${size}`), name: `${size} servers` }));

export function moreMenu(page: Page): MenuEntry[] {
  /** On phones, some things have no button of their own. */
  const isSmallScreen = phone.current || flat.current;
  return [
    ...(isSmallScreen
      ? [
          ...items(page, 'find', 'share'),
          { heading: 'View' },
          // As in a narrow window, a simulation has its summary in Find anything.
          ...viewMenu(
            page,
            page.session.shown.recording !== undefined || page.views.shown === 'summary',
          ),
          'line' as const,
        ]
      : []),
    ...items(page, 'home', 'failure', 'bugs'),
    { name: 'New cluster', icon: Plus, entries: newClusterMenu(page) },
    'line',
    ...(isSmallScreen ? [] : items(page, 'present')),
    { ...item(page, 'theme'), name: `Theme: ${page.theme.theme}` },
    ...items(page, 'help', 'manual', 'source-code'),
    ...(isSmallScreen && page.views.shown === 'sequence'
      ? [{ heading: 'Sequence' }, ...sequenceItems(page)]
      : []),
  ];
}

/** The names of each fault's actions in a scenario file, where they differ from the fault's id. */
const VERBS: Readonly<Record<string, readonly Action['do'][]>> = {
  crash: ['crash', 'restart'],
  pause: ['pause', 'resume'],
  slow: ['slow_server'],
  throttle: ['throttle', 'stop_throttling'],
  hang: ['hang_disk', 'hang_disk_part', 'resume_disk'],
  limit: ['limit_messages'],
  link: ['set_link', 'set_connection'],
  clock: ['drift_clock', 'jump_clock'],
  disk: ['corrupt', 'fail_syncs', 'resize_disk', 'slow_disk'],
  align: ['align_timers'],
  spread: ['spread_timers'],
  hold: ['hold_timers', 'release_timers'],
  cut: ['cut', 'mend'],
  foreign: ['add_foreign_snapshot'],
};
const SHORT_NAMES: Readonly<Record<string, string>> = {
  align: 'Align timers',
  spread: 'Spread timers',
};

/** Returns the menu of faults: the six most useful ones, or in an exercise those that it allows. */
export function breakMenu(page: Page): MenuEntry[] {
  const { exercise, cuts } = page.session.shown;
  if (exercise) return allFaults(page);
  return [
    ...items(page, 'crash', 'pause', 'isolate', 'partition'),
    { ...item(page, 'drop'), name: 'Drop a message' },
    item(page, 'foreign'),
    ...siteFaultMenu(page.session),
    'line',
    ...(cuts.length > 0 ? items(page, 'heal') : []),
    { name: 'All faults', icon: Ellipsis, expandsTo: allFaults(page) },
  ];
}

/** Lists the faults by group, and in an exercise only those that it allows. */
function allFaults(page: Page): MenuEntry[] {
  const task = page.session.shown.exercise?.file.exercise;
  const isAllowed = (id: string): boolean =>
    task === undefined || (VERBS[id] ?? [id]).some((verb) => task.allow?.includes(verb));
  const group = (heading: string, ...ids: string[]): MenuEntry[] => {
    const allowed = ids
      .filter(isAllowed)
      .map((id) => ({ ...item(page, id), name: SHORT_NAMES[id] ?? item(page, id).name }));
    return allowed.length > 0 ? [{ heading }, ...allowed] : [];
  };

  const left = [
    ...group(
      'Servers',
      'crash',
      'kill',
      'pause',
      'slow',
      'throttle',
      'isolate',
      'clock',
      'disk',
      'hang',
      'restart-all',
    ),
    ...group('Elections', 'time_out', 'hold', 'align', 'spread'),
  ];
  const right = [
    ...group('Network', 'partition', 'cut', 'link', 'limit', 'heal'),
    ...group('Messages', 'drop', 'delay', 'duplicate', 'deliver'),
    ...(isAllowed('foreign') ? [{ ...item(page, 'foreign'), wide: true }] : []),
  ];
  if (left.length + right.length === 0) return [{ text: 'This exercise allows no faults.' }];
  return left.length > 0 && right.length > 0 ? [...left, 'column', ...right] : [...left, ...right];
}

/** Returns the moves in time: by a step, to a key event and to an end, each in both directions. */
export const goMenu = (page: Page): Item[] =>
  items(
    page,
    ...(page.steps.goesByEvents ? ['back', 'forward'] : ['step-back', 'step-forward']),
    ...['previous-key', 'next-key', 'start', 'end'],
  );

export const viewMenu = (page: Page, offersSummary = true): MenuEntry[] =>
  page.views.offered
    .filter(({ id }) => offersSummary || id !== 'summary')
    .map(({ id, name }) => ({
      name,
      checked: page.views.shown === id,
      run: () => page.views.show(id),
    }));

/** The faults that a server's menu offers before More. */
const COMMON_FAULTS: readonly ServerFault['id'][] = [
  'crash',
  'pause',
  'isolate',
  'time_out',
  'snapshot',
];

/** Returns a server's menu: its common faults and More, or at once all that can be done to it. */
export function serverMenu(page: Page, node: NodeView, { isWhole = false } = {}): MenuEntry[] {
  const { session, tool } = page;
  const context = session.shown.placeOf(node);
  const act = (action: Action) => () => session.actions.act(action);
  const up = node.status === 'up';
  const faultItem = (serverFault: ServerFault): Item => {
    const choices = faultChoices(serverFault, context);
    return {
      name: faultName(serverFault, context),
      icon: serverFault.icon,
      key: serverFault.key,
      tip: up ? serverFault.tip : undefined,
      disabled: !up && needsRunning(serverFault),
      ...(choices
        ? {
            entries: choices.map(({ id, name }) => ({
              name,
              run: () => tool.useOnServer(serverFault, node, id),
            })),
          }
        : { run: () => tool.useOnServer(serverFault, node, '') }),
    };
  };

  const faults = SERVER_FAULTS.filter(
    ({ id }) => page.commands.isOffered(id) && (up || id !== 'kill'),
  );
  const heading = { heading: session.shown.nameOf(node.id) };
  const faultEntries = [heading, ...faults.map(faultItem)];
  if (session.shown.trace)
    return [
      ...faultEntries,
      { name: 'Show its state', run: () => session.select({ node: node.id }) },
    ];
  if (session.shown.isReplay) return [...faultEntries, ...simulationItems(page)];
  if (!isWhole)
    return [
      heading,
      ...faults.filter(({ id }) => COMMON_FAULTS.includes(id)).map(faultItem),
      'line',
      { name: 'More', icon: Ellipsis, expandsTo: serverMenu(page, node, { isWhole: true }) },
    ];
  return [
    ...faultEntries,
    'line',
    {
      name: 'Make leader',
      disabled: !up || node.role === 'leader' || node.standing !== 'voter',
      run: act({ do: 'transfer_leadership', to: node.id }),
    },
    {
      name: 'Shut down',
      disabled: !up || node.shuttingDown,
      run: act({ do: 'shut_down', node: node.id }),
    },
    ...memberItems(page, node),
  ];
}

export const siteMenu = (page: Page, site: StageSite): MenuEntry[] => [
  ...(page.session.shown.isReplay ? [] : [...siteFaults(page.session, site), 'line' as const]),
  ...stageMenu(page),
];

export function messageMenu(page: Page, message: MessageView): MenuEntry[] {
  const { session } = page;
  if (session.shown.trace)
    return [{ name: 'Show its body', run: () => page.openMessage(message.id) }];
  if (session.shown.isReplay) return simulationItems(page);
  return MESSAGE_FAULTS.map((fault) => ({
    name: fault.name,
    icon: fault.icon,
    key: fault.key,
    ...(fault.choices
      ? {
          entries: fault.choices.map(({ id, name }) => ({
            name,
            run: () => session.actions.act(messageAction(fault, id, message)),
          })),
        }
      : { run: () => session.actions.act(messageAction(fault, '', message)) }),
  }));
}

export function linkMenu(page: Page, link: LinkEnds): MenuEntry[] {
  const { session } = page;
  const { cuts, stage, isReplay } = session.shown;
  if (isReplay) return simulationItems(page);

  const directions = directionsOf(link, stage?.network);
  const cut = directions.filter((direction) => isCut(cuts, direction)).length;
  return [
    { heading: linkName(link) },
    {
      name: 'Cut both ways',
      disabled: cut === directions.length,
      run: () => setCut(session, link, true),
    },
    { name: 'Heal both ways', disabled: cut === 0, run: () => setCut(session, link, false) },
    'line',
    ...(isBetweenSites(link) ? [] : directions).map((direction) => ({
      name: `${isCut(cuts, direction) ? 'Heal' : 'Cut'} n${direction.from} to n${direction.to}`,
      run: () => session.actions.act({ do: isCut(cuts, direction) ? 'mend' : 'cut', ...direction }),
    })),
    { name: 'Delay, bandwidth and loss', run: () => session.select({ link }) },
  ];
}

export function clientMenu(
  { session, panel, keys, incidents, commandLine }: Page,
  { id }: ClientView,
): MenuEntry[] {
  if (session.shown.isReplay) return [{ name: 'Show the commands', run: () => incidents.list({}) }];
  const key = session.shown.stage?.clients[id - 1]?.key;
  const openWorkload = (): void => {
    panel.clientTab = 'workload';
    session.select({ client: id });
  };
  return [
    { name: 'Type a command', run: () => commandLine.open(id) },
    { name: 'Start a workload', run: openWorkload },
    ...(key ? [{ name: 'Follow its key', run: () => keys.follow(key) }] : []),
  ];
}

/** Returns the items that choose what the sequence shows. */
function sequenceItems({ diagram, session }: Page): Item[] {
  const { trace } = session.shown;
  const groups = KIND_GROUPS.filter(({ name }) => !trace || !['Clients', 'Model'].includes(name));
  const { hiddenGroups, hiddenLanes, view, traces, table } = diagram;
  return [
    {
      name: 'Messages',
      entries: groups.map(({ name }) => ({
        name,
        checked: !hiddenGroups.has(name),
        run: () => diagram.showGroup(name, hiddenGroups.has(name)),
      })),
    },
    {
      name: 'Rows',
      entries: (view?.lanes ?? []).map((name, lane) => ({
        name,
        checked: !hiddenLanes.has(lane),
        run: () => diagram.hideLane(name, !hiddenLanes.has(lane)),
      })),
    },
    {
      name: trace ? 'Idle steps' : 'Disk writes and applied entries',
      checked: traces,
      run: () => {
        diagram.traces = !traces;
      },
    },
    {
      name: 'As a table',
      checked: table,
      run: () => {
        diagram.table = !table;
      },
    },
  ];
}

export const sequenceMenu = (page: Page): MenuEntry[] => {
  const { diagram } = page;
  return [
    ...sequenceItems(page),
    'line',
    { name: 'Zoom in', key: '+', run: () => diagram.zoomStep(1 / 2) },
    { name: 'Zoom out', key: '−', run: () => diagram.zoomStep(2) },
    { name: 'Show all', key: '0', run: () => diagram.show(diagram.whole) },
    { name: 'Back', key: '⌫', disabled: !diagram.canGoBack, run: () => diagram.back() },
  ];
};

export const stageMenu = (page: Page): MenuEntry[] =>
  page.session.shown.trace
    ? items(page, 'events', 'messages')
    : [
        ...(page.session.shown.isReplay
          ? simulationItems(page)
          : [
              ...items(page, 'partition', 'heal', 'restart-all', 'need-snapshot'),
              'line' as const,
              ...items(page, 'hold', 'align', 'spread'),
              'line' as const,
              ...items(page, 'add-server', 'sites'),
            ]),
        'line',
        item(page, 'messages'),
      ];
