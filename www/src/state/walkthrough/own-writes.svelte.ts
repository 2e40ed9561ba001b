/**
 * The visitor's own writes. On the first screen, the built-in client rests meanwhile, so that they
 * stand out. A client's first command on a connection goes to the leader.
 */
import type { Action } from '../../engine/core';
import type { Move } from '../session/actions.svelte';
import type { Session } from '../session/session.svelte';
import type { Scenarios } from '../share/scenarios.svelte';
import { FIRST_SCREEN } from '../share/source-scenario';
import type { Story } from '../stories/story.svelte';
import type { WalkthroughController } from './controller.svelte';

const PETS = ['cat', 'dog', 'fish', 'owl', 'bee'] as const;
/** A pause in which a write reaches every cache, or a snapshot is stored. */
export const SETTLE = { pause: 150_000 } satisfies Move;
/** The maximum number of such pauses for which a reply is awaited. */
const MAX_PAUSES = 100;

export class OwnWrites {
  /** The client that sends the visitor's writes. */
  readonly client: number = $derived.by(() => this.session.shown.clients.at(-1)?.id ?? 1);
  /** The next write. Each has another value, so that the caches show it. */
  readonly next: Action = $derived.by(() => {
    const { actionsByHand, time: now } = this.session.shown;
    const { client } = this;
    const sender = `c${client}`;
    const sent = actionsByHand.filter(({ time, place }) => time <= now && place === sender);
    return { do: 'redis', client, command: `SET pet ${PETS[sent.length % PETS.length]}` };
  });
  /** The number of the client that rests, if any. */
  readonly resting: number | undefined = $derived.by(
    () => this.session.shown.stage?.clients.find(({ isResting }) => isResting)?.id,
  );
  /** Whether no client is sending anything. */
  readonly isIdle: boolean = $derived.by(() =>
    this.session.shown.clients.every(
      (client) => !client.hasWorkload && client.current == null && client.queued === 0,
    ),
  );

  constructor(
    private readonly session: Session,
    private readonly scenarios: Scenarios,
    private readonly story: Story,
    private readonly walkthroughs: WalkthroughController,
  ) {
    session.actions.actionsBefore = (actions) => [
      ...this.#restBefore(actions),
      ...this.#connectBefore(actions),
    ];
  }

  #connectBefore([action]: readonly Action[]): Action[] {
    const { connections, isReplay } = this.session.shown;
    if (action?.do !== 'send' || isReplay || this.walkthroughs.task !== 'free') return [];
    const { client } = action;
    const prompt = connections?.prompts.find((own) => own.client === client);
    const server = prompt?.server ?? prompt?.chosenServer ?? prompt?.lostServer;
    return server !== undefined || prompt?.seeksLeader ? [] : [{ do: 'connect', client }];
  }

  #restBefore(actions: readonly Action[]): Move[] {
    if (this.resting !== undefined) return [];
    const isFirstScreen =
      this.scenarios.sourceScenario === FIRST_SCREEN && this.walkthroughs.task === 'free';
    const isWriting = (this.session.shown.clients[0]?.queued ?? 0) > 0;
    const sends = actions.some((action) => action.do === 'send' || action.do === 'redis');
    if (!isFirstScreen || !isWriting || !sends) return [];

    // Let c1's last write finish first, unless that would skip steps that the visitor has not read.
    const rest: Action = { do: 'rest_client', client: 1 };
    const hasUnreadSteps = this.walkthroughs.actionWalkthrough !== undefined && !this.story.isOver;
    return hasUnreadSteps ? [rest] : [rest, SETTLE];
  }

  /** Advances the run until the visitor's client has all its replies. */
  async skipToReplies(): Promise<void> {
    for (let pauses = 0; pauses < MAX_PAUSES; pauses++) {
      const client = this.session.shown.clients.at(-1);
      if (client?.current == null && !client?.queued) return;
      await this.session.playback.jump(SETTLE.pause);
    }
  }

  async send(): Promise<void> {
    await this.session.actions.actAndExplain(this.next);
  }

  /** Lets the resting client go on, and plays the run. */
  async wake(client: number): Promise<void> {
    if (!(await this.session.actions.carryOut({ do: 'wake_client', client }))) return;
    this.walkthroughs.playOn();
  }
}
