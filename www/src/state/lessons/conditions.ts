/** Building blocks of lessons: which server is meant, what a goal waits for, and how it is met. */
import type {
  Action,
  EventKind,
  EventView,
  Facts,
  MessageKind,
  NodeView,
  ReadPath,
} from '../../engine/core';
import { hasKind } from '../../engine/event-kinds';
import type {
  Condition,
  DemoStep,
  FindControl,
  FindElement,
  FindServer,
  Note,
  Remark,
  RunState,
} from './lesson';

// Servers.

const isUp = (node: NodeView): boolean => node.status === 'up';

export const server =
  (id: number): FindServer =>
  (run) =>
    run.nodes.find((node) => node.id === id);

/** The leader of the newest term. */
export const leader: FindServer = (run) =>
  run.nodes
    .filter((node) => isUp(node) && node.role === 'leader')
    .reduce<NodeView | undefined>(
      (best, node) => (best && best.term >= node.term ? best : node),
      undefined,
    );

/** A leader of an older term, which does not know that it was replaced. */
export const oldLeader: FindServer = (run) => {
  const newest = leader(run);
  return run.nodes.find(
    (node) => isUp(node) && node.role === 'leader' && newest && node.term < newest.term,
  );
};

/** Returns the one of `nodes` that the learner has selected. */
const selectedAmong = ({ selected }: RunState, nodes: readonly NodeView[]): NodeView | undefined =>
  nodes.find(({ id }) => selected !== undefined && 'node' in selected && selected.node === id);

/** Tells whether a server is a voter that follows and is not isolated. */
export const isFollower = (node: NodeView, run: RunState): boolean =>
  isUp(node) && node.role === 'follower' && node.standing === 'voter' && !isIsolated(run, node.id);

export const follower: FindServer = (run) => {
  const followers = run.nodes.filter((node) => isFollower(node, run));
  return selectedAmong(run, followers) ?? followers.at(-1);
};

export const downServer: FindServer = (run) => {
  const downServers = run.nodes.filter((node) => !isUp(node));
  return selectedAmong(run, downServers) ?? downServers[0];
};

/** A server that asks for votes or pre-votes. */
export const candidate: FindServer = (run) =>
  run.nodes.find(
    (node) => isUp(node) && (node.role === 'candidate' || node.role === 'preCandidate'),
  );

export const isolatedServer: FindServer = (run) =>
  run.nodes.find((node) => isUp(node) && isIsolated(run, node.id));

/** A follower that has received entries and not stored them yet. */
export const storingFollower: FindServer = (run) =>
  run.nodes.find((node) => isUp(node) && node.role === 'follower' && node.durable < node.last);

export function isIsolated(run: RunState, id: number): boolean {
  const isCut = (from: number, to: number): boolean =>
    run.cuts.some((cut) => cut.from === from && cut.to === to);
  const others = run.nodes.filter((node) => node.id !== id);
  return others.length > 0 && others.every((node) => isCut(id, node.id) && isCut(node.id, id));
}

// Conditions. "Since" and "before" refer to the moment at which the goal was set.

export const all =
  (...conditions: readonly Condition[]): Condition =>
  (context) =>
    conditions.every((condition) => condition(context));

export const any =
  (...conditions: readonly Condition[]): Condition =>
  (context) =>
    conditions.some((condition) => condition(context));

export const not =
  (condition: Condition): Condition =>
  (context) =>
    !condition(context);

/** Holds if an event of this kind has happened, at this server if one is given. */
export const happened =
  (kind: EventKind, at?: FindServer): Condition =>
  (context) => {
    const place = at && `n${at(context)?.id ?? 0}`;
    return context.since.some(
      (event) => event.kind === kind && (place === undefined || event.place === place),
    );
  };

/** Holds if at least `times` events with matching facts have happened. */
export const happenedWhere =
  (matches: (facts: Facts) => boolean, times = 1): Condition =>
  (context) =>
    context.since.filter((event) => event.facts !== undefined && matches(event.facts)).length >=
    times;

/** Holds if the learner has done an action with this verb. */
export const did =
  (verb: Action['do']): Condition =>
  ({ added }) =>
    added.some(({ action }) => action?.do === verb);

/** Holds if there is such a server, and it matches. */
export const exists =
  (find: FindServer, matches: (node: NodeView, run: RunState) => boolean = () => true): Condition =>
  (context) => {
    const node = find(context);
    return node !== undefined && matches(node, context);
  };

/** Holds if at least `count` running servers match. */
export const atLeast =
  (count: number, matches: (node: NodeView, run: RunState) => boolean): Condition =>
  (context) =>
    context.nodes.filter((node) => isUp(node) && matches(node, context)).length >= count;

/** Holds if the leader is running and not isolated. */
export const leaderConnected: Condition = (context) =>
  exists(leader, (node) => !isIsolated(context, node.id))(context);

/** Holds if exactly `count` servers are down or isolated. */
export const downOrIsolated =
  (count: number): Condition =>
  (context) =>
    context.nodes.filter((node) => !isUp(node) || isIsolated(context, node.id)).length === count;

/** Holds if at least `count` servers lead at this moment, each its own term. */
export const leadersAtOnce =
  (count: number): Condition =>
  (context) =>
    new Set(
      context.nodes.filter((node) => isUp(node) && node.role === 'leader').map((node) => node.term),
    ).size >= count;

/** Holds if a server leads a later term than any server knew before. */
export const newLeaderElected: Condition = (context) =>
  (leader(context)?.term ?? 0) > Math.max(0, ...context.before.nodes.map((node) => node.term));

/** Holds if another server leads than before. */
export const leaderChanged: Condition = (context) => {
  const now = leader(context);
  const before = leader(context.before);
  return (
    now !== undefined && before !== undefined && now.id !== before.id && now.term > before.term
  );
};

/** Holds if the server that led before is down or isolated. */
export const leaderDownOrIsolated: Condition = (context) => {
  const before = leader(context.before);
  const now = before && context.nodes.find((node) => node.id === before.id);
  return now !== undefined && (!isUp(now) || isIsolated(context, now.id));
};

/** Holds if all servers run, and no link is cut. */
export const allConnected: Condition = (context) =>
  context.cuts.length === 0 && context.nodes.every(isUp);

/** Holds if all servers run, and have stored and applied the same entries. */
export const allCaughtUp: Condition = ({ nodes }) => {
  const [first] = nodes;
  return (
    first !== undefined &&
    nodes.every(
      (node) =>
        isUp(node) &&
        node.last === first.last &&
        node.lastTerm === first.lastTerm &&
        node.durable === first.last &&
        node.applied === first.last,
    )
  );
};

const isWritten = (facts: Facts): boolean => facts.is === 'written' || facts.is === 'counted';
export const writeAcknowledged: Condition = happenedWhere(isWritten);
/** Holds if a client has got its OK for this command, such as `SET color red`. */
export const acknowledged =
  (command: string, client?: number): Condition =>
  ({ since, stage }) =>
    since.some(
      ({ facts, place }) =>
        facts?.is === 'written' &&
        (client === undefined || place === `c${client}`) &&
        stage?.entries.some(({ index, text }) => index === facts.version && text === command),
    );

export const isWriteRequest = (event: EventView): boolean =>
  hasKind(event, 'asks') && event.facts?.is !== 'read';

/** Holds if a client has sent this command, such as `GET color`, with any options. */
export const sent =
  (command: string, client?: number): Condition =>
  ({ since }) =>
    since.some(
      (event) =>
        hasKind(event, 'asks') &&
        (client === undefined || event.place === `c${client}`) &&
        `${event.caption} `.includes(` ${command} `),
    );

/** Holds if a client waits for an answer. */
export const clientWaits: Condition = ({ clients }) =>
  clients.some(({ current }) => current != null);
/** Holds if this client has read this value. Each may be left open. */
export const valueRead =
  (client?: number, value?: string): Condition =>
  ({ since }) =>
    since.some(
      ({ facts, place }) =>
        facts?.is === 'found' &&
        facts.value !== undefined &&
        (client === undefined || place === `c${client}`) &&
        (value === undefined || facts.value === value),
    );
/** Holds if a client has incremented a number and got the new one. */
export const incremented: Condition = happenedWhere((facts) => facts.is === 'counted');

export const checkFailed =
  (name: string): Condition =>
  (context) =>
    context.violations.length > context.before.violations.length &&
    context.violations.some((violation) => violation.check === name);

export const inFlight =
  (...kinds: readonly MessageKind[]): Condition =>
  (context) =>
    context.messages.some((message) => kinds.includes(message.kind));
/** Holds if such a message is on its way, and far enough from its sender to be seen. */
export const halfway =
  (wanted: MessageKind): Condition =>
  ({ messages, time }) =>
    messages.some(
      ({ kind, sentAt, arrivesAt }) => kind === wanted && time - sentAt >= (arrivesAt - sentAt) / 3,
    );

/** Holds if the learner has selected this server. */
export const selected =
  (find: FindServer): Condition =>
  (context) =>
    context.selected !== undefined &&
    'node' in context.selected &&
    context.selected.node === find(context)?.id;

/** Holds if the learner went back in time. */
export const wentBack: Condition = (context) => context.wentBack;

// Ways to miss a goal.

/** The answer that the goal waits for can't come any more. */
export const ANSWERED_EARLY: Remark = {
  when: not(clientWaits),
  says: 'The client has got its answer too early.',
};

export const LEADER_OUT: Remark = {
  when: not(leaderConnected),
  says: 'This task needs the leader, but it is out or has stepped down.',
};

// Steps of "Show me".

export const act = (action: (run: RunState) => Action | undefined, until?: Condition): DemoStep =>
  until ? { act: action, until } : { act: action };

/** Applies an action to a server, or does nothing if there is no such server. */
export const onServer = (
  find: FindServer,
  action: 'crash' | 'restart' | 'isolate' | 'take_snapshot',
  until?: Condition,
): DemoStep =>
  act((run) => {
    const node = find(run);
    return node && { do: action, node: node.id };
  }, until);

/** Sends a Redis command, such as `SET color blue`. */
export const send = (client: number, command: string, until?: Condition): DemoStep =>
  act(() => ({ do: 'redis', client, command }), until);

/** Sends a read of c1 to a server, or does nothing if there is no such server. */
export const readFrom = (find: FindServer, command: string, path?: ReadPath): DemoStep =>
  act((run) => {
    const node = find(run);
    return node && { do: 'redis', client: 1, command, node: node.id, ...(path && { path }) };
  });

export const restart: DemoStep = onServer(downServer, 'restart');
export const heal: DemoStep = act(() => ({ do: 'heal' }));

export const playUntil = (until: Condition): DemoStep => ({ until });

/** Advances event by event, for moments that are over soon. */
export const stepUntil = (until: Condition): DemoStep => ({ until, byEvent: true });

/** Drops the first message of this kind whose receiver's address starts with `to`. */
export const dropMessage = (kind: MessageKind, to: string): DemoStep =>
  act((run) => {
    const message = run.messages.find((sent) => sent.kind === kind && sent.to.startsWith(to));
    return message && { do: 'drop', message: message.id };
  });

// Elements to highlight.

const element =
  (selector: string): FindElement =>
  () =>
    selector;

export const serverElement =
  (find: FindServer): FindElement =>
  (run) => {
    const node = find(run);
    return node && `[data-node="${node.id}"]`;
  };

export const logElement =
  (find: FindServer): FindElement =>
  (run) => {
    const node = find(run);
    return node && `[data-log="${node.id}"]`;
  };

/** An entry in all logs that have it. */
export function entryElement(findIndex: (run: RunState) => number | undefined): FindElement {
  const find = (run: RunState): string | undefined => {
    const index = findIndex(run);
    return index === undefined ? undefined : `[data-log] [data-entry="${index}"]`;
  };
  return Object.assign(find, { findIndex });
}

/** The leader's last entry, while it is not committed. */
export const OPEN_ENTRY = entryElement((run) => {
  const node = leader(run);
  return node && node.last > node.commit ? node.last : undefined;
});

export const messageElement =
  (...kinds: readonly MessageKind[]): FindElement =>
  (run) => {
    const message = run.messages.find((sent) => kinds.includes(sent.kind));
    return message && `[data-message="${message.id}"]`;
  };

export const PLAY_BUTTON = '[aria-label="Time"] .play';
export const SEND_BUTTON = '[data-send]';
export const PLAY: FindElement = (run) => (run.playing ? undefined : PLAY_BUTTON);
export const BACK = element('[aria-label="One event back"]');

/**
 * A client, and while its card is open the button that sends. Once the client has a request for
 * this goal, it is Play.
 */
export const clientElement =
  (id: number): FindControl =>
  (context) => {
    const { selected, clients, added } = context;
    const isBusy = clients.some((client) => client.id === id && client.current != null);
    const hasSent = added.some(
      ({ action }) => action && 'client' in action && action.client === id,
    );
    if (isBusy && hasSent) return PLAY(context);
    const isOpen = selected !== undefined && 'client' in selected && selected.client === id;
    return isOpen ? SEND_BUTTON : `[data-client="${id}"]`;
  };

/** Chooses the control of the first condition that holds, or else `otherwise`. */
export const firstOf =
  (cases: readonly (readonly [Condition, FindControl])[], otherwise: FindControl): FindControl =>
  (context) =>
    (cases.find(([when]) => when(context))?.[1] ?? otherwise)(context);

export const CLIENT = clientElement(1);
export const SECOND_CLIENT = clientElement(2);
export const THIRD_CLIENT = clientElement(3);
export const MODEL = element('[data-model]');
/** The button Break something, whose menu has Partition and Heal. */
export const BREAK = element('[data-break]');

// Notes below servers.

/**
 * Says whom a server voted for. For a crashed one it adds the stored term, which has no badge then.
 */
export function voteNote(node: NodeView): Note {
  const vote = node.votedFor == null ? 'no vote' : `voted for n${node.votedFor}`;
  return { text: isUp(node) ? vote : `term ${node.term}, ${vote}` };
}
