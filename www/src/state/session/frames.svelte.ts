/** Drives a playing run from the browser's animation frames. */
import { untrack } from 'svelte';

/** Something that advances with each frame. `now` is real time in milliseconds. */
export interface Ticking {
  /** Called when playing begins, so that the time spent paused does not count. */
  resume(now: number): void;
  tick(now: number): void;
}

/**
 * Ticks on each frame while playing, as long as the calling component lives. A paused page leaves
 * the processor idle.
 */
export function tickWhile(isPlaying: () => boolean, ticking: Ticking): void {
  $effect(() => {
    if (!isPlaying()) return;
    untrack(() => ticking.resume(performance.now()));
    let frame = requestAnimationFrame(function draw(now) {
      ticking.tick(now);
      frame = requestAnimationFrame(draw);
    });
    return () => cancelAnimationFrame(frame);
  });
}
