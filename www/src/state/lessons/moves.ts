/** Building blocks of lessons: the moves that a goal allows, and the roles of their targets. */
import type { ServiceMode } from '../../engine/core';
import { isFollower, leader } from './conditions';
import type { Move, Role } from './lesson';

export const THE_LEADER: Role = { name: 'the leader', has: (id, run) => id === leader(run)?.id };

export const A_FOLLOWER: Role = {
  name: 'a connected follower',
  has: (id, run) => run.nodes.some((node) => node.id === id && isFollower(node, run)),
};

export const THE_CRASHED_SERVER: Role = {
  name: 'the server that was down',
  has: (id, run) => run.nodes.some((node) => node.id === id && node.status !== 'up'),
};

export const theClient = (client: number): Role => ({
  name: `c${client}`,
  has: (id) => id === client,
});

/** Allows `SET key value` without options, from this client or else from any. */
export const toSet = (key: string, value: string, client?: number): Move => ({
  verbs: ['put'],
  ...(client !== undefined && { target: theClient(client) }),
  value: (action) =>
    action.do === 'put' && action.key === key && action.value === value && !action.ttl,
});

export const toSwitchModel = (...modes: readonly ServiceMode[]): Move => ({
  verbs: ['model_service'],
  value: (action) => action.do === 'model_service' && modes.includes(action.mode),
});

/** One write of c1, with any key and value. */
export const ONE_WRITE: Move = { verbs: ['put', 'increment'], target: theClient(1) };
export const ANY_WRITES: Move = { verbs: ['put', 'increment', 'write'], count: 'any' };
export const ONE_RESTART: Move = { verbs: ['restart'] };
/** Healing the network, at once or link by link. */
export const HEALING: Move = { verbs: ['heal', 'mend'], count: 'any' };
