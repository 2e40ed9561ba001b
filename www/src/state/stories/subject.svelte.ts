/** What the current step is about. The stage and the logs show that, and mute the rest. */
import { untrack } from 'svelte';
import { type Rest, restingProgress } from '../../drawing/chips';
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
  /** An `unsent` message leaves after the moment shown, as a vote that waits for a disk. */
  state: 'unsent' | 'inFlight' | 'lost';
  progress: number;
  /** Whether its step has no time in which it could travel to the middle of its link. */
  startsAtRest: boolean;
}

interface RestingMessage extends Rest {
  message: StepMessage;
}

const isSameKey = (a: KeyName, b: KeyName): boolean =>
  a.name === b.name && a.database === b.database;

/** Returns the messages of a step that have not arrived by its moment, one for each link. */
function messagesOf(step: StoryStepView | undefined): StepMessage[] {
  const byLink = new Map<string, StepMessage>();
  for (const message of step?.subject?.messages ?? []) {
    const { from, to, arrivesAt } = message.view;
    const link = [from, to].sort().join();
    if (arrivesAt > (step?.time ?? 0) && !byLink.has(link)) byLink.set(link, message);
  }
  return [...byLink.values()];
}

/** Lets each message rest from the first step that shows it until the last. */
function restsOf(steps: readonly StoryStepView[]): Map<number, RestingMessage> {
  const rests = new Map<number, RestingMessage>();
  for (const step of steps) {
    const time = step.time ?? 0;
    for (const message of messagesOf(step)) {
      const { id, sentAt } = message.view;
      rests.set(id, { message, from: rests.get(id)?.from ?? time, until: Math.max(time, sentAt) });
    }
  }
  return rests;
}

export class Subject {
  /** The resting messages by id. They outlast their steps, so that none moves back on Play. */
  #rests: ReadonlyMap<number, RestingMessage> = $state.raw(new Map());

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

  /** The messages of the current step, and on the way to it those of earlier steps too. */
  readonly chips: readonly Chip[] = $derived.by(() => {
    const { isOpen, drawn, present, current } = this.story;
    if (drawn !== present) return [...this.#rests.keys()].flatMap((id) => this.#chipOf(id) ?? []);
    const step = present ?? (isOpen ? current : undefined);
    return messagesOf(step).flatMap(({ view }) => this.#chipOf(view.id) ?? []);
  });

  /** The messages without a chip. One that has rested is dated back, to go on from that place. */
  readonly otherMessages: readonly MessageView[] = $derived.by(() => {
    const { messages, time } = this.shown;
    if (this.#rests.size === 0) return messages;
    const others = messages.filter(({ id }) => this.chips.every(({ view }) => view.id !== id));
    return others.map((message) => {
      const rest = this.#rests.get(message.id);
      if (rest?.message.view.sentAt !== message.sentAt || time >= message.arrivesAt) return message;
      const flight = (message.arrivesAt - time) / (1 - restingProgress(message, rest, time));
      return { ...message, sentAt: message.arrivesAt - flight };
    });
  });

  constructor(
    private readonly shown: ShownRun,
    private readonly story: Story,
  ) {
    $effect.pre(() => {
      const steps = [...story.openSteps, ...(story.single ? [story.single] : [])];
      const inFlight = untrack(() => shown.messages.map(({ id }) => id));
      const earlier = untrack(() => [...this.#rests]).filter(([id]) => inFlight.includes(id));
      this.#rests = new Map([...earlier, ...restsOf(steps)]);
    });
  }

  #chipOf(id: number): Chip | undefined {
    const { messages, time } = this.shown;
    const rest = this.#rests.get(id);
    if (rest === undefined) return undefined;

    const inFlight = messages.find((message) => message.id === id);
    if (inFlight === undefined && (time < rest.from || time > rest.until)) return undefined;
    const view = inFlight ?? rest.message.view;
    const absence = time < view.sentAt ? 'unsent' : 'lost';
    return {
      ...rest.message,
      state: inFlight ? 'inFlight' : absence,
      progress: restingProgress(view, rest, time),
      startsAtRest: rest.from <= view.sentAt,
    };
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
