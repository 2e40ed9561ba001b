/**
 * All commands. Buttons, menus, keys, Find anything and the list of keys read this table. To add a
 * command: an entry here, and its id in `menus.ts` if it belongs in a menu.
 */
import Activity from '@lucide/svelte/icons/activity';
import AlignStart from '@lucide/svelte/icons/align-start-vertical';
import BookOpen from '@lucide/svelte/icons/book-open';
import Bug from '@lucide/svelte/icons/bug';
import ChartLine from '@lucide/svelte/icons/chart-line';
import Check from '@lucide/svelte/icons/check';
import ChevronLeft from '@lucide/svelte/icons/chevron-left';
import ChevronRight from '@lucide/svelte/icons/chevron-right';
import CircleQuestionMark from '@lucide/svelte/icons/circle-question-mark';
import ClipboardList from '@lucide/svelte/icons/clipboard-list';
import Dices from '@lucide/svelte/icons/dices';
import Download from '@lucide/svelte/icons/download';
import FileCode from '@lucide/svelte/icons/file-code';
import FolderOpen from '@lucide/svelte/icons/folder-open';
import GitBranch from '@lucide/svelte/icons/git-branch';
import GraduationCap from '@lucide/svelte/icons/graduation-cap';
import Keyboard from '@lucide/svelte/icons/keyboard';
import ListIcon from '@lucide/svelte/icons/list';
import Mail from '@lucide/svelte/icons/mail';
import PencilLine from '@lucide/svelte/icons/pencil-line';
import Play from '@lucide/svelte/icons/play';
import Plug from '@lucide/svelte/icons/plug';
import Plus from '@lucide/svelte/icons/plus';
import Presentation from '@lucide/svelte/icons/presentation';
import Radar from '@lucide/svelte/icons/radar';
import Redo from '@lucide/svelte/icons/redo-2';
import Scale from '@lucide/svelte/icons/scale';
import Search from '@lucide/svelte/icons/search';
import Share from '@lucide/svelte/icons/share';
import Shuffle from '@lucide/svelte/icons/shuffle';
import SkipBack from '@lucide/svelte/icons/skip-back';
import SkipForward from '@lucide/svelte/icons/skip-forward';
import Sliders from '@lucide/svelte/icons/sliders-horizontal';
import SquareTerminal from '@lucide/svelte/icons/square-terminal';
import SunMoon from '@lucide/svelte/icons/sun-moon';
import Undo from '@lucide/svelte/icons/undo-2';
import Zap from '@lucide/svelte/icons/zap';
import ZoomIn from '@lucide/svelte/icons/zoom-in';
import ZoomOut from '@lucide/svelte/icons/zoom-out';
import { CLUSTER_COMMANDS } from '../../state/commands/cluster';
import { CLUSTER_SIZES, type Command, type CommandTable } from '../../state/commands/command';
import { ELECTION_COMMANDS } from '../../state/commands/elections';
import { FAULTS } from '../../state/commands/faults';
import { REAL_SERVER_COMMAND } from '../../state/commands/real-server';
import type { PanelId } from '../../state/panel-state.svelte';
import type { Session } from '../../state/session/session.svelte';
import { VIEWS } from '../../state/views.svelte';
import { STORY } from '../../state/walkthrough/transition';
import { MANUAL, sourceCode } from '../../ui/external-links';
import type { Icon } from '../../ui/icon';

/** The limits of the speed, in simulated time per real time. */
const MIN_SPEED = 1 / 1000;
const MAX_SPEED = 100;

const ZOOM_FACTOR = 0.5;

const panelCommand = (
  id: PanelId,
  name: string,
  icon: Icon,
  more: Partial<Command> = {},
): Command => ({
  id,
  name,
  icon,
  run: (page) => page.panel.toggle(id),
  ...more,
});

const newClusterCommands = CLUSTER_SIZES.map(
  (servers): Command => ({
    id: `cluster-${servers}`,
    name: `New cluster of ${{ 3: 'three', 5: 'five', 7: 'seven' }[servers]} servers`,
    icon: Plus,
    keywords: `number size plain empty ${servers}`,
    run: (page) => page.openNewCluster(servers),
  }),
);

const COMMANDS: readonly Command[] = [
  {
    id: 'find',
    name: 'Find anything',
    icon: Search,
    key: 'Ctrl K',
    run: (page) => {
      page.finding = !page.finding;
    },
  },
  // The run.
  {
    id: 'reseed',
    name: 'Run with another seed',
    icon: Dices,
    key: 'R',
    keywords: 'new seed random',
    run: ({ session }) => session.reseed(),
  },
  panelCommand('settings', 'Settings', Sliders, { key: ',', keywords: 'configure reset all' }),
  {
    id: 'compare-settings',
    name: 'Compare two variants',
    icon: Scale,
    tip: 'Runs other settings, servers, reads or faults beside these, 20 seeds each',
    keywords:
      'what if experiment seeds side by side timeout two settings question benchmark throughput',
    run: ({ compare }) => compare.open(),
  },
  panelCommand('branches', 'Branches', GitBranch, {
    key: 'P',
    keywords: 'compare histories rename delete go back old',
  }),
  panelCommand('edit', 'Edit as text', FileCode, {
    keywords: 'editor write a scenario story step toml file',
  }),
  {
    id: 'open',
    name: 'Open file',
    icon: FolderOpen,
    key: 'Ctrl O',
    keywords: 'paste link drop scenario text trace',
    run: ({ scenarios }) => scenarios.chooseFile(),
  },
  {
    id: 'save',
    name: 'Save file',
    icon: Download,
    key: 'Ctrl S',
    keywords: 'scenario toml',
    run: ({ scenarios }) => scenarios.save(),
  },
  panelCommand('share', 'Share', Share, {
    keywords: 'link fingerprint embed test picture png svg event log trace',
  }),
  panelCommand('home', 'All chapters', GraduationCap, {
    keywords: 'home course topics learn tutorial stories lessons other scenarios start',
  }),
  {
    id: 'start-tour',
    name: 'Start the tour',
    icon: GraduationCap,
    keywords: 'restart again introduction',
    run: (page) => page.startTour(),
  },
  {
    id: 'continue-tour',
    name: 'Continue the tour',
    icon: GraduationCap,
    keywords: 'resume',
    run: (page) => page.continueTour(),
  },
  {
    id: 'start-over',
    name: 'Start over',
    icon: Undo,
    keywords: 'leave this run same scenario again from the beginning',
    run: ({ scenarios }) => scenarios.startOver(),
  },
  {
    id: 'reopen',
    name: 'Reopen the last run',
    icon: Undo,
    keywords: 'return former previous before lesson',
    run: ({ session }) => session.reopen(),
    isDisabled: ({ session }) => session.former === undefined,
  },
  ...newClusterCommands,
  ...CLUSTER_COMMANDS,
  {
    id: 'story',
    name: 'Story of this scenario',
    icon: BookOpen,
    keywords: 'steps',
    run: ({ session, panel, walkthroughs }) =>
      session.shown.hasStory ? walkthroughs.open(STORY) : panel.open('about'),
  },
  {
    id: 'next-step',
    name: 'Next step of the lesson or story',
    icon: GraduationCap,
    key: 'Enter',
    run: ({ steps }) => steps.next(),
  },
  {
    id: 'prompt',
    name: 'Type a Redis command',
    icon: SquareTerminal,
    key: ':',
    keywords: 'prompt redis-cli terminal console multi watch transaction',
    run: ({ commandLine }) => commandLine.open(),
  },
  // Time.
  {
    id: 'play',
    name: 'Play or pause',
    icon: Play,
    key: 'Space',
    run: ({ session }) => session.playback.togglePlay(),
  },
  {
    id: 'step-back',
    name: 'One step back',
    icon: ChevronLeft,
    key: '<',
    keywords: 'rewind in time travel',
    run: ({ steps }) => steps.move(false),
  },
  {
    id: 'step-forward',
    name: 'One step forward',
    icon: ChevronRight,
    key: '>',
    run: ({ steps }) => steps.move(true),
  },
  {
    id: 'open-steps',
    name: 'Open the steps after each action',
    nameNow: ({ walkthroughs }) =>
      walkthroughs.opensItself ? "Don't open the steps after each action" : undefined,
    icon: BookOpen,
    keywords: 'automatically',
    run: ({ walkthroughs }) => walkthroughs.setOpensItself(!walkthroughs.opensItself),
  },
  {
    id: 'back',
    name: 'One event back',
    icon: ChevronLeft,
    key: '←',
    run: ({ steps }) => steps.moveByEvent(false),
  },
  {
    id: 'forward',
    name: 'One event forward',
    icon: ChevronRight,
    key: '→',
    run: ({ steps }) => steps.moveByEvent(true),
  },
  {
    id: 'previous-key',
    name: 'Previous key event',
    icon: SkipBack,
    key: 'Shift N',
    run: ({ steps }) => steps.skip(false),
  },
  {
    id: 'next-key',
    name: 'Next key event',
    icon: SkipForward,
    key: 'N',
    keywords: 'skip election fault',
    run: ({ steps }) => steps.skip(true),
  },
  {
    id: 'start',
    name: 'Go to the start',
    icon: SkipBack,
    key: 'Home',
    run: ({ session }) => session.playback.seek(0),
  },
  {
    id: 'end',
    name: 'Go to the end',
    icon: SkipForward,
    key: 'End',
    run: ({ session }) => session.playback.seek(session.shown.endTime),
  },
  {
    id: 'skip-idle',
    name: 'Skip idle time',
    icon: SkipForward,
    keywords: 'speed',
    run: ({ session }) => {
      session.playback.hurry = !session.playback.hurry;
      session.feedback.notice = session.playback.hurry
        ? 'Idle time passes faster.'
        : 'Idle time passes like any other.';
    },
  },
  {
    id: 'slower',
    name: 'Slower',
    icon: Zap,
    keywords: 'speed slow down time',
    run: ({ session }) => {
      session.playback.speed = Math.min(MAX_SPEED, Math.max(MIN_SPEED, session.playback.speed / 2));
    },
  },
  {
    id: 'faster',
    name: 'Faster',
    icon: Zap,
    keywords: 'speed up time',
    run: ({ session }) => {
      session.playback.speed = Math.min(MAX_SPEED, session.playback.speed * 2);
    },
  },
  {
    id: 'fastest',
    name: 'Maximum speed',
    icon: Zap,
    keywords: 'maximum fast',
    run: ({ session }) => {
      session.playback.speed = Number.POSITIVE_INFINITY;
      if (!session.playback.playing) session.playback.togglePlay();
    },
  },
  {
    id: 'zoom-in',
    name: 'Zoom in on the timeline',
    icon: ZoomIn,
    key: '+',
    run: ({ zoom }) => zoom.step(ZOOM_FACTOR),
  },
  {
    id: 'zoom-out',
    name: 'Zoom out of the timeline',
    icon: ZoomOut,
    key: '−',
    run: ({ zoom }) => zoom.step(1 / ZOOM_FACTOR),
  },
  {
    id: 'show-all',
    name: 'Show all of the timeline',
    icon: ZoomOut,
    key: '0',
    keywords: 'whole run',
    run: ({ zoom }) => zoom.showAll(),
  },
  {
    id: 'undo',
    name: 'Undo',
    icon: Undo,
    key: 'Ctrl Z',
    keywords: 'take it back delete remove the last action',
    nameNow: ({ session: { edits } }) => edits.toUndo && `Undo: ${edits.toUndo.name}`,
    run: ({ session }) => session.edits.undo(),
  },
  {
    id: 'redo',
    name: 'Redo',
    icon: Redo,
    key: 'Ctrl Shift Z',
    keywords: 'again restore the undone change',
    nameNow: ({ session: { edits } }) => edits.toRedo && `Redo: ${edits.toRedo.name}`,
    run: ({ session }) => session.edits.redo(),
  },
  // What happened.
  {
    id: 'why',
    name: 'Why?',
    icon: CircleQuestionMark,
    key: 'W',
    keywords: 'causes reason rule source',
    run: (page) => page.why(),
  },
  panelCommand('events', 'Events', ListIcon, { key: 'E', keywords: 'story detail log history' }),
  panelCommand('checks', 'Checks and alerts', Check, {
    keywords: 'invariants expectations rules failed',
  }),
  panelCommand('messages', 'Messages', Mail, { keywords: 'in flight network' }),
  // Faults.
  ...FAULTS.map(
    (fault): Command => ({
      id: fault.id,
      name: fault.name,
      icon: fault.icon,
      tip: fault.tip,
      ...(fault.key ? { key: fault.key } : {}),
      keywords: `break something fault ${fault.on} ${fault.choices?.map(({ name }) => name).join(' ') ?? ''}`,
      run: ({ tool }) => tool.pick(fault),
    }),
  ),
  {
    id: 'what-if',
    name: 'What if…',
    icon: GitBranch,
    tip: 'Simulates an incident with other settings',
    keywords: 'recording estimate timeout compare',
    run: ({ compare }) => compare.open(),
    isDisabled: ({ session }) => !session.shown.isReplay,
  },
  {
    id: 'simulate',
    name: 'Continue as a simulation',
    icon: GitBranch,
    tip: 'From this moment on, anything can be tried',
    keywords: 'recording what if',
    run: ({ session, views }) => {
      if (views.shown === 'summary' || views.shown === 'compare') views.showUsual();
      return session.actions.act({ do: 'simulate' });
    },
    isDisabled: ({ session }) => !session.shown.isReplay,
  },
  {
    id: 'heal',
    name: 'Heal network',
    icon: Plug,
    key: 'H',
    keywords: 'mend links partition',
    run: ({ session }) => session.actions.act({ do: 'heal' }),
    isDisabled: ({ session }) => session.shown.cuts.length === 0,
  },
  {
    id: 'align',
    name: 'Align election timers',
    icon: AlignStart,
    keywords: 'split vote tie',
    run: ({ session }) => session.actions.act({ do: 'align_timers' }),
  },
  {
    id: 'spread',
    name: 'Spread election timers',
    icon: Shuffle,
    run: ({ session }) => session.actions.act({ do: 'spread_timers' }),
  },
  ...ELECTION_COMMANDS,
  REAL_SERVER_COMMAND,
  // Views.
  ...VIEWS.map(
    ({ id, name }): Command => ({
      id: `view-${id}`,
      name: `Show ${name}`,
      icon: Activity,
      keywords: {
        cluster: 'drawing ring',
        logs: 'entries of all servers',
        sequence: 'space-time diagram',
        requests: 'clients history order contradictions',
        charts: 'over time metrics',
        summary: 'incidents waits slowest reply',
      }[id],
      run: ({ views }) => views.show(id),
    }),
  ),
  {
    id: 'next-view',
    name: 'Next view',
    icon: Activity,
    key: 'V',
    run: ({ views }) => views.next(),
  },
  {
    id: 'charts',
    name: 'Charts over time',
    icon: ChartLine,
    key: 'G',
    run: ({ views }) => {
      views.now = false;
      views.show('charts');
    },
  },
  {
    id: 'compare',
    name: 'Compare servers',
    icon: ChartLine,
    key: 'Shift G',
    keywords: 'table differences metrics now',
    run: ({ views }) => {
      views.now = true;
      views.show('charts');
    },
  },
  // More.
  panelCommand('make-exercise', 'Make an exercise', ClipboardList, {
    keywords: 'teacher homework assignment task questions grade',
  }),
  panelCommand('bugs', 'Injected bugs', Bug, {
    key: 'B',
    keywords: 'mutants break raft mistakes turn off',
  }),
  panelCommand('rule', 'Write a rule', PencilLine, {
    keywords: 'test my own vote append commit expression',
  }),
  panelCommand('failure', 'Find a failure', Radar, {
    key: 'F',
    keywords: 'search random seeds shrink hunt',
  }),
  {
    id: 'present',
    name: 'Present',
    icon: Presentation,
    key: 'Shift P',
    keywords: 'projector lecture full screen large',
    nameNow: ({ presenting }) => (presenting.isOn ? 'Stop presenting' : undefined),
    run: ({ presenting }) => presenting.toggle(),
  },
  {
    id: 'theme',
    name: 'Theme',
    icon: SunMoon,
    keywords: 'dark light system colors',
    run: (page) => page.theme.next(),
  },
  {
    id: 'manual',
    name: 'Manual',
    icon: BookOpen,
    keywords: 'help docs documentation how it works',
    run: () => window.open(MANUAL, '_blank', 'noopener'),
  },
  {
    id: 'source-code',
    name: 'Source code',
    icon: FileCode,
    keywords: 'repository github',
    run: () => window.open(sourceCode(), '_blank', 'noopener'),
  },
  {
    id: 'help',
    name: 'Shortcuts and legend',
    icon: Keyboard,
    key: '?',
    keywords: 'help keyboard shortcuts legend message',
    run: (page) => {
      page.help = true;
    },
  },
];

const BY_ID = new Map(COMMANDS.map((command) => [command.id, command]));

function command(id: string): Command {
  const found = BY_ID.get(id);
  if (found === undefined) throw new Error(`there is no command ${id}`);
  return found;
}

const RECORDING_COMMANDS: readonly string[] = ['simulate', 'what-if'];
/** The commands that need a scenario file. */
const SCENARIO_COMMANDS: readonly string[] = [
  'save',
  'edit',
  'reseed',
  'make-exercise',
  'compare-settings',
  'as-in-paper',
  'as-on-real-server',
];
/** The commands that would change what an exercise has fixed. */
const NOT_IN_EXERCISES: readonly string[] = [
  'compare-settings',
  'edit',
  'as-in-paper',
  'as-on-real-server',
  'restart-all',
  'need-snapshot',
];
const REAL_SERVER_COMMANDS: readonly string[] = ['crash', 'pause'];
const SIMULATION_COMMANDS: readonly string[] = [
  ...[...FAULTS, ...CLUSTER_COMMANDS].map(({ id }) => id),
  'heal',
  'align',
  'spread',
  'hold',
];

/** The commands that work for any run that is only shown, and not simulated or replayed. */
const SHOWING_COMMANDS: readonly string[] = [
  ...newClusterCommands.map(({ id }) => id),
  ...['find', 'open', 'share', 'home', 'start-over', 'reopen'],
  ...['next-step', 'play', 'back', 'forward', 'previous-key', 'next-key', 'start', 'end'],
  ...['skip-idle', 'slower', 'faster', 'fastest'],
  ...['zoom-in', 'zoom-out', 'show-all', 'events', 'messages', 'view-logs'],
  ...['view-cluster', 'view-sequence', 'next-view', 'present', 'theme', 'help'],
  ...['manual', 'source-code', 'start-from-logs', 'start-tour', 'continue-tour'],
];
/** The commands that work for a trace of a user's own Raft. */
const TRACE_COMMANDS: readonly string[] = [...SHOWING_COMMANDS, 'save', 'story', 'why', 'checks'];
const OBSERVED_COMMANDS: readonly string[] = [...SHOWING_COMMANDS, 'view-requests', 'view-summary'];

function isOffered(session: Session, id: string): boolean {
  if (session.shown.trace) return TRACE_COMMANDS.includes(id);
  if (session.shown.isObserved) return OBSERVED_COMMANDS.includes(id);
  if (session.shown.exercise && NOT_IN_EXERCISES.includes(id)) return false;
  if (RECORDING_COMMANDS.includes(id)) return session.shown.isReplay;
  if (REAL_SERVER_COMMANDS.includes(id) && session.actions.actOnCluster) return true;
  if (SIMULATION_COMMANDS.includes(id)) return !session.shown.isReplay;
  return !(session.shown.recording && SCENARIO_COMMANDS.includes(id));
}

export const commandTable = (session: Session): CommandTable => ({
  all: COMMANDS,
  get: command,
  isOffered: (id) => isOffered(session, id),
  hasKey: (id) => !(session.shown.trace || session.shown.isObserved) || isOffered(session, id),
});
