/** Scripts that were written for a release can still use `window.flotilla`. */
import { expect, isolatedTest, open } from './cluster';

declare const flotilla: Record<string, unknown>;

const RELEASED_NAMES = `
  act actOnCluster actionFacts ask awaitedClient branches busy cancel catalogue changedByHand
  checkIsScenario clients comesAgain configure connections cuts details endTime exercise
  expectations extendRecording finalToml former found go goTo headTime heldAt history hurry isReplay
  jump lastByHand leader left library logs markers message messages moveAction moving nodes notice
  open opened origin panic pending placeOf playTo playing playsTo present problem progress reached
  recording removeAction reopen reseed resume rules run scenario seeks select selected selectedNode
  service setMutants setRule settings showKeys slowUntil speed stage startAgain step stepBack
  stepForward stops switchRun target thinnedBefore tick time timesHeld togglePlay toml underway undo
  violations way
`
  .trim()
  .split(/\s+/);

isolatedTest('every released name can be read and assigned', async ({ page }) => {
  await open(page, '?scenario=story-crash');
  await expect.poll(() => page.evaluate(() => flotilla.origin)).toBe('story-crash');
  expect(await page.evaluate(() => flotilla.changedByHand)).toBe(false);

  // No release could assign `changedByHand`.
  const writable = RELEASED_NAMES.filter((name) => name !== 'changedByHand');
  const broken = await page.evaluate((names) => {
    const isAssignable = (name: string): boolean => {
      const before = flotilla[name];
      flotilla[name] = !before;
      const after = flotilla[name];
      flotilla[name] = before;
      return after === !before;
    };
    return names.filter((name) => !(name in flotilla && isAssignable(name)));
  }, writable);
  expect(broken).toEqual([]);
});
