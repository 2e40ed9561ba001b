/** Present: the page for a projector. */
import { untrack } from 'svelte';
import { innerHeight, innerWidth } from 'svelte/reactivity/window';
import type { Lessons } from '../lessons/lessons.svelte';
import type { RecoverySteps } from '../session/recovery.svelte';
import { seekNext, seekPrevious } from '../session/seek';
import type { Session } from '../session/session.svelte';
import type { Story } from '../stories/story.svelte';
import { scale } from '../ui/scale.svelte';
import type { Panel } from './panel.svelte';

/** The smallest layout in which the logs have their notes, and a panel fits beside the cluster. */
const LAYOUT = { width: 1080, height: 600 };

export class Presenting {
  isOn = $state(false);
  /** A key that comes during a search would end it, and so be lost. */
  #turns: Promise<void> = Promise.resolve();

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly recovery: RecoverySteps,
    private readonly lessons: Lessons,
    private readonly story: Story,
  ) {
    $effect(() => {
      const fits = Math.min(
        (innerWidth.current ?? 0) / LAYOUT.width,
        (innerHeight.current ?? 0) / LAYOUT.height,
      );
      scale.by = this.isOn ? Math.max(1, fits) : 1;
      document.documentElement.style.setProperty('--scale', String(scale.by));
      document.documentElement.toggleAttribute('data-presenting', this.isOn);
    });
    // Pictures are taken of the page at its usual size.
    $effect(() => {
      if (panel.shown === 'share') untrack(() => this.isOn && this.toggle());
    });
    // A search in the former run never ends.
    $effect(() => {
      void session.run;
      this.#turns = Promise.resolve();
    });
  }

  /** A browser may refuse the full screen. Then the page fills its window. */
  toggle(): void {
    this.isOn = !this.isOn;
    if (this.isOn) {
      if (this.panel.shown === 'share') this.panel.close();
      document.documentElement.requestFullscreen?.().catch(() => undefined);
    } else if (document.fullscreenElement) void document.exitFullscreen();
  }

  /** Goes to the next or previous key event. While the steps of a recovery, a story or a lesson are open, through those. */
  turn(forward: boolean): void {
    const { session, recovery } = this;
    this.#turns = this.#turns.then(async () => {
      if (this.panel.shown === 'recovery') await (forward ? recovery.forward() : recovery.back());
      else if (this.panel.has('story')) await this.#turnStory(forward);
      else if (this.lessons.lesson) await this.#turnLesson(forward);
      else await (forward ? seekNext : seekPrevious)(session, 'keyEvent');
    });
  }

  #turnStory(forward: boolean): Promise<void> {
    this.panel.clear();
    return forward ? this.story.forward() : this.story.back();
  }

  async #turnLesson(forward: boolean): Promise<void> {
    const { lessons } = this;
    const by = forward ? 1 : -1;
    if (forward && !lessons.stepDone) {
      if (!lessons.showing) await lessons.show();
    } else if (lessons.lesson?.steps[(lessons.progress?.at ?? 0) + by]) await lessons.go(by);
  }
}
