/** What the current step is about. The stage and the logs show that, and mute the rest. */
import { untrack } from 'svelte';
import { isHeartbeat } from '../../drawing/message-shapes';
import { type Journey, progressInOrder, RESTS_AT } from '../../drawing/message-stops';
import type {
  KeyName,
  MessageView,
  StageEntry,
  StepMessage,
  StepSubject,
  StoryStepView,
} from '../../engine/core';
import type { ShownRun } from '../session/shown-run.svelte';
import type { Story } from './story.svelte';

/** A message that is drawn with its content. */
export interface Chip extends StepMessage {
  /** How far it has come, from 0 to 1. */
  progress: number;
  /** Its progress at its step. */
  restsAt: number;
  /** Whether its step has no time in which it could travel there. */
  startsAtRest: boolean;
}

type StepJourney = StepMessage & Journey;

const isSameKey = (a: KeyName, b: KeyName): boolean =>
  a.name === b.name && a.database === b.database;

/** Returns the messages of a step, one for each link. */
function messagesOf(step: StoryStepView | undefined): StepMessage[] {
  const byLink = new Map<string, StepMessage>();
  for (const message of step?.subject?.messages ?? []) {
    const { from, to } = message.forwarded ?? message.view;
    const link = [from, to].sort().join();
    if (!byLink.has(link)) byLink.set(link, message);
  }
  return [...byLink.values()];
}

/** Gives each message a stop at every step that shows it. */
function journeysOf(steps: readonly StoryStepView[]): Map<number, StepJourney> {
  const journeys = new Map<number, StepJourney>();
  for (const step of steps) {
    const time = step.time ?? 0;
    for (const message of messagesOf(step)) {
      const { id, sentAt, arrivesAt } = message.view;
      const stop = {
        from: Math.min(time, arrivesAt),
        until: Math.max(time, sentAt),
        state: message.state,
      };
      journeys.set(id, { ...message, stops: [...(journeys.get(id)?.stops ?? []), stop] });
    }
  }
  return journeys;
}

export class Subject {
  /** The messages of all steps by id. They outlast their steps, so that none moves back on Play. */
  #journeys: ReadonlyMap<number, StepJourney> = $state.raw(new Map());

  /** The subject of the step that is shown or approached. The steps of a trace have only marks. */
  readonly named: StepSubject | undefined = $derived.by(
    () => this.story.drawn?.subject ?? undefined,
  );
  /** The subject once its moment is shown. Only then are its entries needed or removed. */
  readonly reached: StepSubject | undefined = $derived.by(
    () => this.story.present?.subject ?? undefined,
  );
  /** What an author has marked, which gets a ring: `n1`, `c1`, `entry 4`. */
  readonly marks: readonly string[] = $derived.by(() => {
    const { present, single, generated } = this.story;
    return generated?.of === 'actions' || present === single ? [] : (present?.step.mark ?? []);
  });
  /** The indexes of the named log entries. */
  readonly entries: readonly number[] = $derived(
    this.named?.entries ??
      this.marks.flatMap((mark) => (mark.startsWith('entry ') ? Number(mark.split(' ')[1]) : [])),
  );

  readonly #blocked: ReadonlySet<number> = $derived.by(
    () => new Set(this.shown.stage?.network.blocked),
  );
  /**
   * The steps' messages that can be drawn now: those on the network, in their present state, and
   * those that a step shows before they leave or after their end.
   */
  readonly #visible: readonly StepJourney[] = $derived.by(() => {
    const { messages, time } = this.shown;
    return [...this.#journeys].flatMap(([id, journey]): StepJourney | [] => {
      const live = messages.find((message) => message.id === id);
      // A step may have its own words for a message.
      const view = live && { ...live, label: journey.view.label };
      if (view) return { ...journey, view, state: this.#blocked.has(id) ? 'blocked' : 'inFlight' };
      const stop = journey.stops.find(({ from, until }) => from <= time && time <= until);
      return stop ? { ...journey, state: stop.state } : [];
    });
  });
  /** The progress of each message by id. It is empty while no step affects any. */
  readonly #progress: ReadonlyMap<number, number> = $derived.by(() => {
    if (this.#visible.length === 0) return new Map();
    const { messages, time } = this.shown;
    const others = messages.filter(({ id }) => !this.#journeys.has(id));
    return progressInOrder(
      [...this.#visible, ...others.map((view) => ({ view, stops: [] }))],
      time,
    );
  });

  /** The messages of the current step, and on the way to it those of earlier steps too. */
  readonly chips: readonly Chip[] = $derived.by(() => {
    const { isOpen, isPreparing, drawn, present, current } = this.story;
    if (isPreparing) return [];
    const ids = messagesOf(present ?? (isOpen ? current : undefined)).map(({ view }) => view.id);
    return this.#visible
      .filter(({ view }) => drawn !== present || ids.includes(view.id))
      .map((journey) => this.#chipOf(journey));
  });

  /**
   * The messages without a chip, but no heartbeats at a step's moment. The stage places them by
   * their times, so each gets the `sentAt` that corresponds to its progress.
   */
  readonly otherMessages: readonly MessageView[] = $derived.by(() => {
    const { messages, time, message: selected } = this.shown;
    const isLeftOut = ({ id, kind }: MessageView): boolean =>
      this.chips.some(({ view }) => view.id === id) ||
      (this.reached !== undefined && isHeartbeat(kind) && id !== selected?.view.id);

    return messages
      .filter((message) => !isLeftOut(message))
      .map((message) => {
        const progress = this.#progress.get(message.id) ?? 1;
        if (progress === 1) return message;
        const flight = (message.arrivesAt - time) / (1 - progress);
        return { ...message, sentAt: message.arrivesAt - flight };
      });
  });

  constructor(
    private readonly shown: ShownRun,
    private readonly story: Story,
  ) {
    $effect.pre(() => {
      const steps = [...story.openSteps, ...(story.single ? [story.single] : [])];
      this.#journeys = new Map([...untrack(() => this.#begunJourneys()), ...journeysOf(steps)]);
    });
  }

  /** Returns the journeys of the messages in flight, without the stops that are still ahead. */
  #begunJourneys(): [number, StepJourney][] {
    const { messages, time } = this.shown;
    return messages.flatMap(({ id, sentAt }): [number, StepJourney][] => {
      const journey = this.#journeys.get(id);
      // On another branch, the same id can name another message.
      if (journey?.view.sentAt !== sentAt) return [];
      const stops = journey.stops.filter(({ from }) => from <= time);
      return stops.length > 0 ? [[id, { ...journey, stops }]] : [];
    });
  }

  #chipOf({ stops, ...message }: StepJourney): Chip {
    const { view, forwarded } = message;
    const stop = stops.find(({ until }) => this.shown.time <= until) ?? stops.at(-1);
    return {
      ...message,
      view: { ...view, ...forwarded },
      progress: this.#progress.get(view.id) ?? 0,
      restsAt: RESTS_AT[(stop ?? message).state],
      startsAtRest: stop !== undefined && stop.from <= view.sentAt,
    };
  }

  /** Tells whether the core says that a message can't get through its link. */
  isBlocked(id: number): boolean {
    const chip = this.chips.find(({ view }) => view.id === id);
    return chip ? chip.state === 'blocked' : this.#blocked.has(id);
  }

  /** Tells whether a server is muted. A step that names none is about the whole cluster. */
  mutesServer(id: number): boolean {
    const servers = this.named?.servers ?? [];
    return servers.length > 0 && !servers.includes(id);
  }

  mutesClient(id: number): boolean {
    return this.named !== undefined && !this.named.clients.includes(id);
  }

  /** Tells whether a cache's row is muted. Unless the step names keys, it follows its server. */
  mutesKey(server: number, key: KeyName): boolean {
    const keys = this.named?.keys ?? [];
    if (keys.length === 0) return this.mutesServer(server);
    return !keys.some((named) => isSameKey(named, key));
  }

  /** Tells whether a log's unnamed entries are muted. */
  mutesLog(server: number): boolean {
    if (this.named === undefined) return false;
    return this.entries.length > 0 || this.named.messages.length > 0 || this.mutesServer(server);
  }

  /** Tells whether an entry stands out in a server's log. What an author marks does in all logs. */
  marksEntry(server: number, index: number): boolean {
    if (this.marks.includes(`entry ${index}`)) return true;
    return this.entries.includes(index) && !this.mutesServer(server);
  }

  /** Returns the named entries in a server's log, as far as their commands are known. */
  entriesAt(server: number): StageEntry[] {
    const { logs, stage } = this.shown;
    const held = logs?.servers[server - 1]?.rows[0]?.entries ?? [];
    return (stage?.entries ?? []).filter(
      ({ index, term }) =>
        this.marksEntry(server, index) &&
        held.some((group) => group.term === term && group.first <= index && index <= group.last),
    );
  }

  /** Returns the named entry that has written a row of a server's cache, unless that is stale. */
  writerOf(server: number, row: number): StageEntry | undefined {
    if (this.entries.length === 0) return undefined;
    const cache = this.shown.stage?.caches.find((cache) => cache.server === server);
    const value = cache?.values[row];
    if (value === undefined || value.state === 'behind') return undefined;
    return this.entriesAt(server).find(({ index }) => index === value.writtenBy);
  }
}
