import { untrack } from 'svelte';

/** What moves while the run plays. */
export interface Ticking {
  /** Play begins: the time until now does not count. */
  resume(now: number): void;
  tick(now: number): void;
}

/** For a component. A page that is paused asks for no animation frames, and so leaves the processor idle. */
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
