/**
 * Find anything: commands, servers, clients, events, settings, lessons, scenarios, rules and
 * injected bugs. What exists for each server, or many times, is one result with choices.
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
import { clusterResults, forEachServer, serverKeywords } from '../../state/commands/cluster';
import { removalName, type SearchResult } from '../../state/commands/command';
import {
  faultChoices,
  faultName,
  SERVER_FAULTS,
  type ServerFault,
} from '../../state/commands/faults';
import type { Page } from '../../state/context';
import { openSubject, withNames } from '../../state/course/subjects';
import { APPLICATION, INCIDENT, type Subject, TOPICS } from '../../state/course/topics';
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

/** Returns a fault on one server, with its variants as choices. */
function faultResult({ session, tool }: Page, fault: ServerFault, node: NodeView): SearchResult {
  const context = session.shown.placeOf(node);
  const verb = faultName(fault, context);
  const server = ['limit', 'clock', 'disk', 'hang'].includes(fault.id)
    ? `of n${node.id}`
    : `n${node.id}`;
  const name = fault.id === 'foreign' ? verb.replace(' ', ` ${server} `) : `${verb} ${server}`;
  const common = { icon: fault.icon, keywords: serverKeywords(node) };
  const use = (choice: string) => () => tool.useOnServer(fault, node, choice);

  const choices = faultChoices(fault, context)?.map((choice) => ({
    ...common,
    name: `${name}: ${choice.name}`,
    run: use(choice.id),
  }));
  const key = session.shown.selectedNode?.id === node.id ? fault.key : undefined;
  return choices ? { ...common, name, choices } : { ...common, name, key, run: use('') };
}

/** Returns the results that ask for a server: its card, the card's sections, and its commands. */
function serverResults({ session, panel }: Page): SearchResult[] {
  const { shown, actions } = session;
  const cards = forEachServer(
    session,
    'Select a server',
    Circle,
    'card state vote lease',
    (node) => ({
      name: `Select ${shown.nameOf(node.id)}`,
      terms: [`n${node.id}`],
      key: String(node.id),
      run: () => session.select({ node: node.id }),
    }),
  );
  const sections = Object.entries(SECTION_NAMES).map(([id, { name, keywords }]) =>
    forEachServer(session, `Server: ${name}`, Circle, keywords, (node) => ({
      name: `n${node.id}: ${name}`,
      run: () => {
        session.select({ node: node.id });
        panel.section = id as Section;
      },
    })),
  );
  const commands = [
    forEachServer(
      session,
      'Make a server leader',
      Circle,
      'hand over leadership transfer',
      ({ id }) => ({
        name: `Make n${id} leader`,
        run: () => actions.act({ do: 'transfer_leadership', to: id }),
      }),
    ),
    forEachServer(session, 'Shut down a server', Circle, '', ({ id }) => ({
      name: `Shut down n${id}`,
      run: () => actions.act({ do: 'shut_down', node: id }),
    })),
  ];
  return [cards, ...(shown.isReplay ? [] : commands), ...(isOnlyShown(session) ? [] : sections)];
}

/** Returns the results that ask for a client. */
function clientResults({ session, panel, ownWrites }: Page): SearchResult[] {
  const { clients, isReplay } = session.shown;
  if (isReplay || clients.length === 0) return [];

  const tab = (name: string, id: 'request' | 'workload', keywords: string): SearchResult => ({
    name: `Client: ${name}`,
    icon: Send,
    keywords,
    choices: clients.map((client) => ({
      name: `c${client.id}: ${name}`,
      icon: Send,
      key: id === 'request' ? `Shift ${client.id}` : undefined,
      keywords,
      run: () => {
        panel.clientTab = id;
        session.select({ client: client.id });
      },
    })),
  });
  return [
    tab('Send a request', 'request', 'client get set increment append delete expiry read retry'),
    tab('Workload', 'workload', 'client load hit rate eviction policy capacity'),
    { name: 'Send a write', icon: Send, run: () => ownWrites.send() },
  ];
}

/** Tells whether the run executes none of Flotilla's code: a trace, or an observed recording. */
const isOnlyShown = ({ shown }: Page['session']): boolean =>
  shown.trace !== undefined || shown.isObserved;

/** Returns Raft's rules, except in a run that executes none, or an exercise, which may ask. */
function ruleResults({ session, source }: Page): SearchResult[] {
  if (isOnlyShown(session) || session.shown.exercise) return [];
  const choices = Object.entries(SOURCE_RULES).map(([rule, { keywords }]) => ({
    name: titleOf(rule),
    icon: Code,
    keywords: `${keywords} show raft's rules source rust`,
    run: () => source.open({ rule }),
  }));
  return [{ name: "Raft's rules", icon: Code, terms: ['rule'], keywords: 'source rust', choices }];
}

/** Returns the choices of a command: a fault's servers, the settings, or the injected bugs. */
function choicesOf(page: Page, id: string): SearchResult[] | undefined {
  const { session, panel } = page;
  const fault = SERVER_FAULTS.find((candidate) => candidate.id === id);
  if (fault)
    return session.shown.nodes
      .filter(({ status }) => status === 'up' || fault.id !== 'kill')
      .map((node) => faultResult(page, fault, node));

  if (id === 'settings')
    return session.shown.settings
      .flatMap((table) => table.settings)
      .map(({ path, about }) => ({
        name: `Setting: ${settingName(path)}`,
        icon: Sliders,
        about: path,
        keywords: `${path} ${about}`,
        run: () => panel.openAt('settings', path),
      }));

  if (id === 'bugs')
    return session.catalogue.mutants.map(({ name, description }) => ({
      name: `Injected bug: ${name.replaceAll('-', ' ')}`,
      icon: Bug,
      keywords: description,
      run: () => panel.openAt('bugs', name),
    }));
  return undefined;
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
  const { session, scenarios, lessons } = page;
  const commands = page.commands.all
    .filter(({ id }) => id !== 'find' && page.commands.isOffered(id))
    .map(
      ({ id, name, nameNow, icon, key, keywords, run }): SearchResult => ({
        name: nameNow?.(page) ?? name,
        icon,
        key,
        ...(keywords ? { keywords } : {}),
        choices: choicesOf(page, id),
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

  const application = { name: 'Your application', course: Object.values(APPLICATION) };
  const subjects = [...TOPICS, { ...application, more: [], unlisted: [] }].flatMap((topic) =>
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
    ...serverResults(page),
    ...clientResults(page),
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
    { name: 'Go to a mark on the timeline', icon: Clock, choices: events },
    { name: 'Remove an action', icon: Undo, choices: removals },
    ...ruleResults(page),
  ].filter(({ run, choices }: SearchResult) => run !== undefined || choices?.length);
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
  if (text.trim() === '') {
    const node = page.session.shown.selectedNode;
    const forServer = SERVER_FAULTS.filter(
      ({ id, key }) => key && page.commands.isOffered(id),
    ).flatMap((fault) => (node ? [faultResult(page, fault, node)] : []));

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

  const results = matching(allResults(page), text).slice(0, MAX_RESULTS);
  return withRedisCommand(page, text, results, MAX_RESULTS);
}

/**
 * Returns the results that match `text`, or all if it is empty. Where the words fit several of a
 * result's choices, it names these and asks for one of them.
 */
export function matching(results: readonly SearchResult[], text: string): SearchResult[] {
  const words = text.trim().toLowerCase().replace(/\s+/g, ' ');
  if (words === '') return [...results];
  return ranked(results, words).map(({ result, among }) => {
    if (among === undefined) return result;
    const about = among.map(({ name }) => name.replace(/^(Setting|Injected bug|Timeline): /, ''));
    return { name: result.name, icon: result.icon, about: about.join(', '), choices: among };
  });
}

/** Returns the commands that an empty search offers first for this kind of run. */
function suggestedCommands({ session }: Page): string[] {
  if (session.shown.trace) return ['story', 'view-sequence', 'checks'];
  if (session.shown.isObserved) return ['view-summary', 'view-requests', 'view-sequence'];
  if (session.shown.isReplay) return ['view-summary', 'view-requests', 'what-if'];
  return ['crash', 'partition', 'reseed'];
}
