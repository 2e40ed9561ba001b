/**
 * The commands that let a visitor decide elections: held timers, the paper's rules and custom logs.
 */
import FileText from '@lucide/svelte/icons/file-text';
import Table from '@lucide/svelte/icons/table';
import TimerOff from '@lucide/svelte/icons/timer-off';
import type { NodeView } from '../../engine/core';
import type { Session } from '../session/session.svelte';
import type { Command } from './command';

export const AS_IN_PAPER =
  "Turns off pre-votes, leases, a follower's promise to its leader, and a leader's stepping down without a majority.";

export function isAsInPaper({ shown }: Session): boolean {
  return shown.stage?.isAsInPaper === true;
}

/**
 * Switches the paper's rules on or off, and runs the scenario again from its start. After a change
 * in the middle, an earlier lease would still be in use.
 */
export async function toggleAsInPaper(session: Session): Promise<void> {
  const isOn = !isAsInPaper(session);
  const refusal = await session.configure([{ path: 'raft.as_in_paper', value: `${isOn}` }]);
  if (refusal) session.feedback.notice = refusal.sentence;
}

/** Whether to offer a button that makes this server time out. */
export function offersTimeout({ shown }: Session, node: NodeView): boolean {
  const task = shown.exercise?.file.exercise;
  const isAllowed = task === undefined || task.allow?.includes('time_out') === true;
  const hasTimer = node.status === 'up' && node.role !== 'leader' && node.standing === 'voter';
  return shown.stage?.areTimersHeld === true && isAllowed && hasTimer && !node.paused;
}

export const ELECTION_COMMANDS: readonly Command[] = [
  {
    id: 'hold',
    name: 'Hold election timers',
    icon: TimerOff,
    tip: 'While timers are held, only you start elections',
    keywords: 'release freeze manual choose who times out',
    nameNow: ({ session }) =>
      session.shown.stage?.areTimersHeld ? 'Release election timers' : undefined,
    run: ({ session: { actions, shown } }) =>
      actions.act({ do: shown.stage?.areTimersHeld ? 'release_timers' : 'hold_timers' }),
  },
  {
    id: 'as-in-paper',
    name: 'As in the paper',
    icon: FileText,
    tip: AS_IN_PAPER,
    keywords: 'plain basic textbook figure 2',
    nameNow: ({ session }) => (isAsInPaper(session) ? 'As in the paper: turn off' : undefined),
    run: ({ session }) => toggleAsInPaper(session),
  },
  {
    id: 'start-from-logs',
    name: 'Start from custom logs',
    icon: Table,
    tip: 'Type any logs, and see who can win and which entries are safe',
    keywords: 'table given type enter own custom who can win safe entries possible exam quiz',
    run: ({ customLogs }) => customLogs.open(),
  },
];
