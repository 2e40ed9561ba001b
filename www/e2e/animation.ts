/**
 * Records the playground as an animated PNG. The page's clock advances only between frames, so the
 * motion is smooth however long a screenshot takes.
 */
import type { Page } from '@playwright/test';
import UPNG from 'upng-js';
import { settled } from './cluster';

/** The duration of a frame in motion, in milliseconds. */
const FRAME_TIME = 100;

interface Frame {
  png: Buffer;
  milliseconds: number;
}

/** Advances CSS and Web Animations, which ignore Playwright's clock. Runs in the browser. */
function advanceAnimations(milliseconds: number): void {
  for (const animation of document.getAnimations()) {
    const elapsed = animation.playState === 'paused' ? Number(animation.currentTime) : 0;
    animation.pause();
    animation.currentTime = elapsed + milliseconds;
    if (elapsed + milliseconds >= Number(animation.effect?.getComputedTiming().endTime)) {
      animation.finish();
    }
  }
}

/** Records a page whose clock is paused until nothing moves, and holds the last frame. */
export async function recordMotion(page: Page, holdMilliseconds: number): Promise<Frame[]> {
  const frames: Frame[] = [];
  for (;;) {
    await page.clock.fastForward(FRAME_TIME);
    await settled(page);
    await page.evaluate(advanceAnimations, FRAME_TIME);
    const png = await page.screenshot();

    // Compare across two frames, because the simulation's worker may answer a frame late.
    if (frames.at(-2)?.png.equals(png)) {
      return [...frames.slice(0, -2), { png, milliseconds: holdMilliseconds }];
    }
    frames.push({ png, milliseconds: FRAME_TIME });
  }
}

export function encode(frames: Frame[], size: { width: number; height: number }): Uint8Array {
  const pixels = frames.flatMap(({ png }) => UPNG.toRGBA8(UPNG.decode(new Uint8Array(png).buffer)));
  const delays = frames.map(({ milliseconds }) => milliseconds);
  return new Uint8Array(UPNG.encode(pixels, size.width, size.height, 0, delays));
}
