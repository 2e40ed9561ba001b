/** Building blocks of lessons: the moves that a goal allows, and the roles of their targets. */
import type { ServiceMode } from '../../engine/core';
import { isFollower, leader } from './conditions';
import type { Move, Role, WriteCommand } from './lesson';

const WRITE_COMMANDS: readonly WriteCommand[] = ['SET', 'INCR', 'INCRBY'];

export const THE_LEADER: Role = { name: 'the leader', has: (id, run) => id === leader(run)?.id };

export const A_FOLLOWER: Role = {
  name: 'a connected follower',
  has: (id, run) => run.nodes.some((node) => node.id === id && isFollower(node, run)),
};

export const THE_CRASHED_SERVER: Role = {
  name: 'the server that was down',
  has: (id, run) => run.nodes.some((node) => node.id === id && node.status !== 'up'),
};

const theClient = (client: number): Role => ({
  name: `c${client}`,
  has: (id) => id === client,
});

/** Allows exactly this command, such as `SET color red`, from this client or else from any. */
export const toSend = (command: `${WriteCommand} ${string}`, client?: number): Move => ({
  verbs: WRITE_COMMANDS,
  command,
  ...(client !== undefined && { target: theClient(client) }),
});

export const toSwitchModel = (...modes: readonly ServiceMode[]): Move => ({
  verbs: ['model_service'],
  value: (action) => action.do === 'model_service' && modes.includes(action.mode),
});

/** One write of c1, with any key and value. */
export const ONE_WRITE: Move = { verbs: WRITE_COMMANDS, target: theClient(1) };
export const ANY_WRITES: Move = { verbs: [...WRITE_COMMANDS, 'write'], count: 'any' };
export const ONE_RESTART: Move = { verbs: ['restart'] };
/** Healing the network, at once or link by link. */
export const HEALING: Move = { verbs: ['heal', 'mend'], count: 'any' };
