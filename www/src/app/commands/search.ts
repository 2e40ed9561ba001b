/**
 * Find anything: commands, servers, clients, events, settings, lessons, scenarios, rules and
 * injected bugs.
 */
import Activity from '@lucide/svelte/icons/activity';
import BookOpen from '@lucide/svelte/icons/book-open';
import Bug from '@lucide/svelte/icons/bug';
import Circle from '@lucide/svelte/icons/circle';
import Clock from '@lucide/svelte/icons/clock';
import Code from '@lucide/svelte/icons/code';
import GraduationCap from '@lucide/svelte/icons/graduation-cap';
import Play from '@lucide/svelte/icons/play';
import Send from '@lucide/svelte/icons/send';
import Sliders from '@lucide/svelte/icons/sliders-horizontal';
import Undo from '@lucide/svelte/icons/undo-2';
import { formatTime, settingName } from '../../drawing/format';
import type { FailureView, NodeView } from '../../engine/core';
import { clusterResults } from '../../state/commands/cluster';
import { removalName, type SearchResult } from '../../state/commands/command';
import { faultChoices, faultName, SERVER_FAULTS } from '../../state/commands/faults';
import type { Page } from '../../state/context';
import { openSubject, withNames } from '../../state/course/subjects';
import { INCIDENT, type Subject, TOPICS } from '../../state/course/topics';
import { EXERCISES } from '../../state/exercises/catalogue';
import { TURNS } from '../../state/lessons/catalogue';
import { SECTION_NAMES, type Section } from '../../state/panel-state.svelte';
import { withRedisCommand } from '../../state/prompt/search';
import { openExample } from '../../state/share/recordings';
import { SOURCE_RULES, titleOf } from '../../state/source/catalogue';
import { MANUAL } from '../../ui/external-links';
import { ranked } from './ranking';

const MAX_RESULTS = 8;
const MAX_RECENT = 5;

const recentCommands: string[] = [];

/** Exercises have results of their own, whose names say what they are. */
const isNoExercise = ({ kind }: Subject): boolean => kind !== 'exercise';

/** Returns the results for one server: its card, its faults and the sections of its card. */
function serverResults(page: Page, node: NodeView): SearchResult[] {
  const { session, panel, tool } = page;
  const context = session.shown.placeOf(node);
  const leaderKeyword = node.status === 'up' && node.role === 'leader' ? 'leader' : '';
  const faults = SERVER_FAULTS.flatMap((fault): SearchResult[] => {
    if (!page.commands.isOffered(fault.id)) return [];

    const name = faultName(fault, context);
    const { icon, key } = fault;
    const choices = faultChoices(fault, context);
    if (!choices) {
      const run = (): unknown => tool.useOnServer(fault, node, '');
      const shortcut = session.shown.selectedNode?.id === node.id ? key : undefined;
      const [verb, ...more] = fault.id === 'foreign' ? name.split(' ') : [name];
      return [
        {
          name: [verb, `${fault.id === 'hang' ? 'of ' : ''}n${node.id}`, ...more].join(' '),
          icon,
          key: shortcut,
          keywords: `the ${leaderKeyword}`,
          run,
        },
      ];
    }

    return choices.map(({ id, name: choice }) => ({
      name: `${name}${fault.id === 'slow' ? '' : ' of'} n${node.id}: ${choice}`,
      icon,
      keywords: leaderKeyword,
      run: () => tool.useOnServer(fault, node, id),
    }));
  });

  const adminCommands = [
    {
      name: `Make n${node.id} leader`,
      icon: Circle,
      keywords: 'hand over leadership transfer',
      run: () => session.actions.act({ do: 'transfer_leadership', to: node.id }),
    },
    {
      name: `Shut down n${node.id}`,
      icon: Circle,
      run: () => session.actions.act({ do: 'shut_down', node: node.id }),
    },
  ];

  const sections = Object.entries(SECTION_NAMES).map(([id, { name, keywords }]) => ({
    name: `n${node.id}: ${name}`,
    icon: Circle,
    keywords: `${keywords} ${leaderKeyword}`,
    run: () => {
      session.select({ node: node.id });
      panel.section = id as Section;
    },
  }));
  return [
    {
      name: `Select ${session.shown.nameOf(node.id)}`,
      icon: Circle,
      key: String(node.id),
      keywords: `server card state vote lease ${leaderKeyword}`,
      run: () => session.select({ node: node.id }),
    },
    ...faults,
    ...(session.shown.isReplay ? [] : adminCommands),
    ...(isOnlyShown(session) ? [] : sections),
  ];
}

/** Tells whether the run executes none of Flotilla's code: a trace, or an observed recording. */
const isOnlyShown = ({ shown }: Page['session']): boolean =>
  shown.trace !== undefined || shown.isObserved;

/**
 * Returns a result for each of Raft's rules, except in a run that executes none, or an exercise,
 * which may ask for one.
 */
function ruleResults({ session, source }: Page): SearchResult[] {
  if (isOnlyShown(session) || session.shown.exercise) return [];
  return Object.entries(SOURCE_RULES).map(([rule, { keywords }]) => ({
    name: titleOf(rule),
    icon: Code,
    keywords: `${keywords} show raft's rules source rust`,
    run: () => source.open({ rule }),
  }));
}

/**
 * Returns the result for figure 10 of the Raft paper: the prepared run of the bug that it shows.
 */
function figure10Result(page: Page): SearchResult {
  const { session, panel } = page;
  const bug = 'single-step-change';
  const open = async ({ toml, time, step }: FailureView): Promise<void> => {
    if (await session.open(toml, { time, step })) panel.open('about');
  };
  return {
    name: 'Figure 10: two majorities',
    icon: Play,
    about: 'An injected bug adds two servers in one step, and one term gets two leaders.',
    terms: ['figure 10', 'disjoint majorities'],
    run: () => page.search.start(session.catalogue.searchFor(bug), open, bug),
  };
}

function allResults(page: Page): SearchResult[] {
  const { session, panel, scenarios, lessons } = page;
  const commands = page.commands.all
    .filter(({ id }) => id !== 'find' && page.commands.isOffered(id))
    .map(
      ({ id, name, nameNow, icon, key, keywords, run }): SearchResult => ({
        name: nameNow?.(page) ?? name,
        icon,
        key,
        ...(keywords ? { keywords } : {}),
        run: () => {
          recentCommands.splice(
            0,
            recentCommands.length,
            id,
            ...recentCommands.filter((recent) => recent !== id).slice(0, MAX_RECENT - 1),
          );
          return run(page);
        },
      }),
    );

  const clients = (session.shown.isReplay ? [] : session.shown.clients).flatMap(({ id }) =>
    [false, true].map((workload) => ({
      name: workload ? `c${id}: Workload` : `c${id}: Send a request`,
      icon: Send,
      key: workload ? undefined : `Shift ${id}`,
      keywords: workload
        ? 'client load hit rate eviction policy capacity'
        : 'client get set increment append delete batch expiry version list read',
      run: () => {
        panel.clientTab = workload ? 'workload' : 'request';
        session.select({ client: id });
      },
    })),
  );
  const write = { name: 'Send a write', icon: Send, run: () => page.ownWrites.send() };

  const actions =
    session.shown.scenario?.actions.filter(({ id }) => !session.actions.isOfLastEdit(id)) ?? [];
  const removals = actions.toReversed().map((action) => ({
    name: removalName(session.actions, action),
    icon: Undo,
    keywords: 'delete undo take it back this action',
    run: () => session.actions.removeAction(action.id),
  }));
  const events = session.shown.markers.map(({ time, label }) => ({
    name: `Timeline: ${label}, ${formatTime(time)}`,
    icon: Clock,
    run: () => session.playback.seek(time),
  }));

  const settings = session.shown.settings.flatMap((table) =>
    table.settings.map((setting) => ({
      name: `Setting: ${settingName(setting.name)}`,
      icon: Sliders,
      about: setting.path,
      keywords: `${setting.path} ${setting.about}`,
      run: () => {
        page.wantedSetting = setting.path;
        panel.open('settings');
      },
    })),
  );

  const subjects = TOPICS.flatMap((topic) =>
    withNames(page, [...topic.course, ...topic.more, ...topic.unlisted].filter(isNoExercise)).map(
      (subject, index) => ({
        name: subject.name,
        icon: Play,
        about: subject.about,
        terms: index === 0 ? [topic.name.toLowerCase(), ...subject.terms] : subject.terms,
        keywords: [
          `${subject.kind} ${topic.name} ${subject.about}`,
          ...(INCIDENT.runs.includes(subject.id) ? [INCIDENT.keywords] : []),
        ].join(' '),
        run: () => openSubject(page, subject),
      }),
    ),
  );
  const turns = TURNS.map(({ id, name, about }) => ({
    name,
    icon: GraduationCap,
    about,
    keywords: 'challenge',
    run: () => lessons.begin(id),
  }));
  const exercises = EXERCISES.map(({ id, title, about }) => ({
    name: `Exercise: ${title}`,
    icon: page.commands.get('make-exercise').icon,
    about,
    run: () => page.scenarios.openExercise(id),
  }));

  const bugs = session.catalogue.mutants.map((bug) => ({
    name: `Injected bug: ${bug.name.replaceAll('-', ' ')}`,
    icon: Bug,
    keywords: bug.description,
    run: () => panel.open('bugs'),
  }));
  const model = {
    name: 'Model',
    icon: Activity,
    keywords: 'eviction behavior questions lies slow silent',
    run: () => session.select({ model: true }),
  };

  const leader = page.commands.isOffered('crash') ? session.shown.leader : undefined;
  const crash: SearchResult[] = leader
    ? [
        {
          name: 'Crash the leader',
          icon: page.commands.get('crash').icon,
          run: () => session.actions.act({ do: 'crash', node: leader.id }),
        },
      ]
    : [];
  return [
    ...crash,
    ...commands,
    ...session.shown.nodes.flatMap((node) => serverResults(page, node)),
    ...clients,
    ...(clients.length > 0 ? [write] : []),
    ...(isOnlyShown(session) ? [] : [model]),
    ...subjects,
    figure10Result(page),
    ...(session.shown.isReplay ? [] : clusterResults(page)),
    ...exercises,
    ...turns,
    {
      name: 'A real incident',
      icon: Play,
      keywords: 'recording replay servers example',
      run: () => openExample(session),
    },
    {
      name: 'Test your own Raft: an example',
      icon: Bug,
      keywords: 'trace test-raft program language',
      run: () => scenarios.openExampleTrace(),
    },
    ...events,
    ...removals,
    ...(session.shown.isObserved ? [] : settings),
    ...(isOnlyShown(session) ? [] : bugs),
    ...ruleResults(page),
  ];
}

/** Hands a search to the manual, which also knows the real server. */
export const manualResult = (text: string): SearchResult => ({
  name: 'Search the manual',
  icon: BookOpen,
  run: () =>
    window.open(`${MANUAL}?${new URLSearchParams({ search: text })}`, '_blank', 'noopener'),
});

/** Returns the best results for `text`, or recent and common commands if it is empty. */
export function search(page: Page, text: string): SearchResult[] {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) {
    const node = page.session.shown.selectedNode;
    // Skip the first result, which selects the server, and offer the next three.
    const forServer = node ? serverResults(page, node).slice(1, 4) : [];

    const recent = recentCommands
      .filter((id) => page.commands.isOffered(id))
      .map((id) => {
        const { run, ...rest } = page.commands.get(id);
        return { ...rest, run: () => run(page) };
      });
    const suggested = [...suggestedCommands(page), 'home', 'failure', 'help']
      .filter((id) => page.commands.hasKey(id))
      .map((id) => {
        const { run, ...rest } = page.commands.get(id);
        return { ...rest, run: () => run(page) };
      });

    return [...forServer, ...recent, ...suggested]
      .filter(({ name }, index, list) => list.findIndex((other) => other.name === name) === index)
      .slice(0, MAX_RESULTS);
  }

  // Whoever asks for the rules gets all of them.
  const max =
    MAX_RESULTS + (/^(the )?rules?$/.test(words.join(' ')) ? ruleResults(page).length : 0);
  const results = ranked(allResults(page), words.join(' ')).slice(0, max);
  return withRedisCommand(page, text, results, max);
}

/** Returns the commands that an empty search offers first for this kind of run. */
function suggestedCommands({ session }: Page): string[] {
  if (session.shown.trace) return ['story', 'view-sequence', 'checks'];
  if (session.shown.isObserved) return ['view-summary', 'view-requests', 'view-sequence'];
  if (session.shown.isReplay) return ['view-summary', 'view-requests', 'what-if'];
  return ['crash', 'partition', 'reseed'];
}
