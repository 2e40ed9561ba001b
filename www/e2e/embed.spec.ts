/** The small form of the page fills the frame of an article. */
import { accessible, expect, fits, leader, alone as test } from './cluster';

for (const [width, height] of [
  [800, 580],
  [360, 480],
] as const) {
  test(`in a frame of ${width}x${height} a cluster runs and fills it`, async ({ page }) => {
    await page.setViewportSize({ width, height });
    await page.goto('./?embed');
    await expect(leader(page)).toBeVisible();
    const stage = await page.getByRole('main', { name: 'Cluster' }).boundingBox();
    expect((stage?.width ?? 0) * (stage?.height ?? 0)).toBeGreaterThan(0.85 * width * height);
    for (const server of await page.locator('[data-node]').all()) {
      await expect(server).toBeInViewport({ ratio: 0.99 });
    }
    const controls = page.locator('section[aria-label="Time"] :is(button, input, a)');
    await expect(controls).toHaveCount(3);
    await fits(page);
    await accessible(page);
  });
}

test('a link with a view shows that view', async ({ page }) => {
  await page.setViewportSize({ width: 800, height: 580 });
  await page.goto('./?embed&view=sequence');
  const sequence = page.getByRole('group', { name: /^Sequence, / });
  await expect
    .poll(async () => Number(await sequence.getAttribute('data-arrows')))
    .toBeGreaterThan(0);
  // Play, and the names of the rows.
  await expect(page.getByRole('button')).toHaveCount(5);
  await fits(page);
});
