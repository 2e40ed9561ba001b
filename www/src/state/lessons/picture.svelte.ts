/** What the open step of a lesson adds to the drawing, at the moment shown. */

import type { Majority } from '../../drawing/notes';
import type { MessageView } from '../../engine/core';
import type { Session } from '../session/session.svelte';
import type { Fact, Note, RunState } from './lesson';
import type { Lessons } from './lessons.svelte';

export class LessonPicture {
  readonly #session: Session;
  readonly #lessons: Lessons;
  readonly #run: () => RunState;

  constructor(session: Session, lessons: Lessons, run: () => RunState) {
    this.#run = run;
    this.#session = session;
    this.#lessons = lessons;
  }

  /**
   * Whether any step of the lesson has notes. Their room is then kept, so that servers don't move
   * between steps.
   */
  get hasNotes(): boolean {
    return this.#lessons.lesson?.steps.some(({ note }) => note) ?? false;
  }

  /** The step's notes, in the order of the servers. */
  get notes(): readonly (Note | undefined)[] {
    const { step } = this.#lessons;
    return step?.note
      ? this.#session.shown.nodes.map((node) => step.note?.(node, this.#run()))
      : [];
  }

  get facts(): readonly Fact[] {
    return this.#lessons.step?.facts?.(this.#run()) ?? [];
  }

  get majorities(): readonly Majority[] {
    return this.#lessons.step?.majorities?.(this.#run()) ?? [];
  }

  /** Tells whether a message is left out, because it would distract from a goal's moment. */
  hidesMessage({ id, kind }: MessageView): boolean {
    const { lesson, isAtGoal } = this.#lessons;
    const isSelected = id === this.#session.shown.message?.view.id;
    return isAtGoal && !isSelected && lesson?.messages?.includes(kind) === false;
  }

  /** The indexes of the entries that the step marks. */
  get markedEntries(): readonly number[] {
    return this.#lessons.step?.marks?.flatMap((mark) => mark.findIndex?.(this.#run()) ?? []) ?? [];
  }

  /** The CSS selectors of the elements that the step marks. */
  get marks(): readonly string[] {
    return this.#lessons.step?.marks?.flatMap((find) => find(this.#run()) ?? []) ?? [];
  }
}
