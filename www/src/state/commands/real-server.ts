/** The switch that gives a run the default settings of real servers. */
import Server from '@lucide/svelte/icons/server';
import type { Session } from '../session/session.svelte';
import type { Command } from './command';

export const AS_ON_REAL_SERVER =
  "Uses the server's own defaults: faster timers, larger messages and fewer snapshots.";

export const isAsOnRealServer = ({ shown }: Session): boolean =>
  shown.stage?.isAsOnRealServer === true;

/** Switches the server's defaults on or off, and runs the scenario again from its start. */
export async function toggleAsOnRealServer(session: Session): Promise<void> {
  const value = `${!isAsOnRealServer(session)}`;
  const refusal = await session.configure([{ path: 'as_on_real_server', value }]);
  if (refusal) session.feedback.notice = refusal.sentence;
}

export const REAL_SERVER_COMMAND: Command = {
  id: 'as-on-real-server',
  name: 'As on a real server',
  icon: Server,
  tip: AS_ON_REAL_SERVER,
  keywords: 'production defaults settings realistic',
  nameNow: ({ session }) =>
    isAsOnRealServer(session) ? 'As on a real server: turn off' : undefined,
  run: ({ session }) => toggleAsOnRealServer(session),
};
