/**
 * Where to aim a pointer. The stage moves for some frames after a panel opens or closes, or the
 * window changes its size. A pointer misses if its position was read meanwhile.
 */
import { expect, type Locator, type Page } from '@playwright/test';

type Box = Pick<DOMRect, 'x' | 'y' | 'width' | 'height'>;

/**
 * Waits until an element has the same position and size in two frames in a row. It runs in the
 * page.
 */
export async function stopsMoving(element: Element): Promise<void> {
  let before = '';
  for (let frames = 0; frames < 600; frames += 1) {
    await new Promise(requestAnimationFrame);
    const now = JSON.stringify(element.getBoundingClientRect());
    if (now === before) return;
    before = now;
  }
  throw new Error('the element keeps moving');
}

/** Returns the position and size of an element, once it has stopped moving. */
export async function boxOf(locator: Locator): Promise<Box> {
  await locator.evaluate(stopsMoving);
  const box = await locator.boundingBox();
  if (box === null) throw new Error(`${locator} is not drawn`);
  return box;
}

/** Waits until the page asks for no animation frame during several frames in a row. */
export async function becomesIdle(page: Page): Promise<void> {
  const framesRequested = (): Promise<number> =>
    page.evaluate(async () => {
      // The browser numbers all requests, so the page's own leave gaps between these.
      const numbers: number[] = [];
      while (numbers.length < 5)
        await new Promise((drawn) => numbers.push(requestAnimationFrame(drawn)));
      return Math.max(...numbers) - Math.min(...numbers) + 1 - numbers.length;
    });
  await expect.poll(framesRequested).toBe(0);
}
