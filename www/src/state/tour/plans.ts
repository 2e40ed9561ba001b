/** Turns the experiments that the core offers into buttons: a name, and what a click does. */
import type { NextExperiment } from '../../engine/core';
import { ACTION_WAITS, type Move } from '../session/actions.svelte';
import type { Session } from '../session/session.svelte';
import type { Story } from '../stories/story.svelte';
import type { WalkthroughController } from '../walkthrough/controller.svelte';
import { type OwnWrites, SETTLE } from '../walkthrough/own-writes.svelte';
import type { Recovery } from '../walkthrough/recovery.svelte';

export interface Plan {
  name: string;
  /** Goes to where the experiment starts, if that is elsewhere. An undo returns there. */
  prepare?: () => Promise<void>;
  /** Carries out the experiment, and opens its steps. Returns whether that worked. */
  run: () => Promise<boolean>;
}

type CrashAfterWrite = Extract<NextExperiment, { is: 'crashAfterWrite' }>;
type CatchUp = Extract<NextExperiment, { is: 'catchUp' }>;

export class Plans {
  constructor(
    private readonly session: Session,
    private readonly story: Story,
    private readonly walkthroughs: WalkthroughController,
    private readonly recovery: Recovery,
    private readonly ownWrites: OwnWrites,
  ) {}

  of(experiment: NextExperiment): Plan {
    if (experiment.is === 'heal') return this.#plan('Heal the network', { do: 'heal' });
    if (experiment.is === 'write') return this.#plan('Send a write', this.ownWrites.next);
    if (experiment.is === 'repair') {
      const repair = this.walkthroughs.view?.repairs[experiment.index];
      return this.#plan(repair?.name ?? '', ...(repair?.actions ?? []));
    }

    const node = experiment.server;
    const crash: Move = { do: 'crash', node };
    const restart: Move = { do: 'restart', node };
    switch (experiment.is) {
      case 'crashLeader': {
        const isOneDown = this.session.shown.nodes.some(({ status }) => status !== 'up');
        return this.#plan(isOneDown ? `Crash n${node} too` : 'Crash the leader', crash);
      }
      case 'crashAfterWrite':
        return this.#crashAfterWrite(experiment);
      case 'restart':
        return this.#plan(`Restart n${node}`, restart);
      case 'restartAfterSnapshot': {
        const snapshot: Move = { do: 'take_snapshot', node: experiment.leader };
        return this.#plan(`Take a snapshot, then restart n${node}`, snapshot, SETTLE, restart);
      }
      case 'catchUp':
        return this.#catchUp(experiment);
      case 'foreignSnapshot': {
        const add: Move = { do: 'add_foreign_snapshot', node };
        return this.#plan(`Give n${node} another cluster's snapshot`, crash, add, restart);
      }
      case 'trustSnapshot':
        return this.#trust(experiment.time);
      case 'resume':
        return this.#plan(`Resume n${node}`, { do: 'resume', node });
      case 'resumeDisk':
        return this.#plan(`Resume n${node}'s disk`, { do: 'resume_disk', node });
    }
  }

  /** Makes a plan that carries out the moves, and goes to the first step that follows. */
  #plan(name: string, ...moves: Move[]): Plan {
    const { session, story } = this;
    const run = async (): Promise<boolean> => {
      const began = session.shown.time;
      if (!(await session.actions.actAndExplain(...moves))) return false;
      await story.show(story.steps.findIndex(({ time }) => time != null && time >= began));
      return true;
    };
    return { name, run };
  }

  /**
   * Lets the follower that lacks the write ask for votes first. It waits for the promises to end,
   * because the voter would otherwise refuse for still trusting its leader.
   */
  #crashAfterWrite({ server, lagging, successor, promise }: CrashAfterWrite): Plan {
    const { ownWrites } = this;
    const link = { from: server, to: lagging };
    return this.#plan(
      'Write, then crash the leader',
      { do: 'hold_timers' },
      { do: 'cut', ...link },
      ownWrites.next,
      () => ownWrites.skipToReplies(),
      { do: 'crash', node: server },
      { pause: promise + SETTLE.pause },
      { do: 'time_out', node: lagging },
      SETTLE,
      { do: 'time_out', node: successor },
      SETTLE,
      { do: 'release_timers' },
      { do: 'mend', ...link },
    );
  }

  #catchUp({ server: node, crashes, writes, snapshotOn }: CatchUp): Plan {
    const { ownWrites } = this;
    const moves: Move[] = crashes ? [{ do: 'crash', node }] : [];
    moves.push(
      writes === 1
        ? ownWrites.next
        : { do: 'write', client: ownWrites.client, keys: writes, prefix: 'key-' },
      () => ownWrites.skipToReplies(),
      SETTLE,
    );

    let name = crashes ? `Crash n${node}, write, then restart it` : `Write, then restart n${node}`;
    if (snapshotOn != null) {
      name = crashes
        ? `Crash n${node}, write and take a snapshot`
        : `Write, take a snapshot and restart n${node}`;
      moves.push({ do: 'take_snapshot', node: snapshotOn }, SETTLE);
    }
    return this.#plan(name, ...moves, { do: 'restart', node });
  }

  /** Repeats the restart at `time` with the injected bug, and sends a write after it. */
  #trust(time: number): Plan {
    const { session, story, walkthroughs } = this;
    const later = session.shown.scenario?.actions.find(
      (action) => action.time > time + ACTION_WAITS,
    );
    const writeAt = Math.min(time + SETTLE.pause, (later?.time ?? Infinity) - 1);
    const openStepsSinceRestart = (): Promise<boolean> => {
      const ids = (session.shown.scenario?.actions ?? [])
        .filter((action) => action.time >= time - ACTION_WAITS && action.time <= session.shown.time)
        .map(({ id }) => id);
      return walkthroughs.open({ of: 'actions', ids, areOwn: true });
    };

    return {
      name: 'Inject that bug, then write',
      // After a detour, the write replaces the later actions, which stay on the former branch.
      prepare: async () => {
        if (later === undefined) return;
        await session.playback.seek(writeAt);
        await openStepsSinceRestart();
      },
      run: async () => {
        if (!(await this.recovery.setTrust(true, writeAt))) return false;
        if (!(await session.actions.actAndExplain(this.ownWrites.next))) return false;
        await openStepsSinceRestart();
        // The visitor has already seen the steps before the recovery's decision.
        await story.show(story.steps.findLastIndex(({ subject }) => subject?.recovery));
        return true;
      },
    };
  }

  /** Shows how the open walkthrough ends without the injected bug. */
  readonly turnBugOff: Plan = {
    name: 'Turn the bug off',
    run: async () => {
      const { session, story, walkthroughs } = this;
      const walkthrough = walkthroughs.current;
      if (!(await this.recovery.setTrust(false, session.shown.time))) return false;
      if (walkthrough) await walkthroughs.open(walkthrough);
      await story.show(story.steps.length - 1);
      return true;
    },
  };
}
