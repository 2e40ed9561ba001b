/** What the open step of a lesson adds to the drawing, at the moment shown. */
import { untrack } from 'svelte';
import type { Session } from '../session/session.svelte';
import type { Majority, Note, RunState } from './lesson';
import type { Lessons } from './lessons.svelte';

export class LessonPicture {
  readonly #session: Session;
  readonly #lessons: Lessons;
  readonly #run: () => RunState;
  /** What the cache of each server has for the step's key, as a note. */
  #values: ReadonlyMap<number, Note> = $state.raw(new Map());

  constructor(session: Session, lessons: Lessons, run: () => RunState) {
    this.#run = run;
    this.#session = session;
    this.#lessons = lessons;
    const key = $derived(lessons.step?.key);
    /** A cache changes only when its server applies an entry, or loses them all. */
    const applied = $derived(key && session.nodes.map((node) => node.applied).join());
    $effect(() => {
      void [applied, session.run];
      const wanted = key;
      let current = true;
      void untrack(() => this.#read(wanted)).then((values) => {
        if (current) this.#values = values;
      });
      return () => {
        current = false;
      };
    });
  }

  async #read(key: string | undefined): Promise<ReadonlyMap<number, Note>> {
    if (key === undefined) return new Map();
    const running = this.#session.nodes.filter((node) => node.status === 'up');
    const values = running.map(async ({ id }) => {
      const entries = await this.#session.ask('cacheEntries', id);
      const value = entries.find((entry) => entry.key === key)?.value;
      return [id, { text: `${key}: ${value ?? 'not set'}` }] as const;
    });
    return new Map(await Promise.all(values));
  }

  /** For the whole lesson, so that the servers keep their places from step to step. */
  get hasNotes(): boolean {
    return this.#lessons.lesson?.steps.some(({ note, key }) => note ?? key) ?? false;
  }

  /** In the order of the servers. */
  get notes(): readonly (Note | undefined)[] {
    const { step } = this.#lessons;
    if (step?.key !== undefined) return this.#session.nodes.map(({ id }) => this.#values.get(id));
    return step?.note ? this.#session.nodes.map((node) => step.note?.(node, this.#run())) : [];
  }

  get majorities(): readonly Majority[] {
    return this.#lessons.step?.majorities?.(this.#run()) ?? [];
  }

  /** CSS selectors. */
  get marks(): readonly string[] {
    return this.#lessons.step?.marks?.flatMap((find) => find(this.#run()) ?? []) ?? [];
  }
}
