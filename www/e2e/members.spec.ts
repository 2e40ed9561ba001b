/** Members and leadership change by hand. */
import {
  accessible,
  card,
  choose,
  commandField,
  drop,
  expect,
  fasten,
  goTo,
  leader,
  open,
  panel,
  playUntil,
  SMALL,
  STEPS_OFF,
  server,
  test,
  typeRequest,
} from './cluster';

test.use(STEPS_OFF);

let first: number;
test.beforeEach(async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await goTo(page, 500_000);
  first = Number(await leader(page).getAttribute('data-node'));
  await fasten(page, 16);
});

test('a leader hands over leadership', async ({ page }) => {
  const next = (first % 3) + 1;
  await card(page, next, 'More');
  await choose(page, 'Make leader');
  await playUntil(page, async () => {
    await expect(server(page, next)).toHaveAttribute('data-state', 'leader');
  });
});

test('a server is removed, and its number is never used again', async ({ page }) => {
  const gone = (first % 3) + 1;
  await card(page, gone, 'Members');
  await panel(page).getByRole('button', { name: 'Remove' }).click();
  await playUntil(page, async () => {
    await expect(panel(page)).toContainText(`n${gone} was removed from the cluster`);
    // The removed server learns of its removal a moment later.
    await expect(server(page, gone)).toContainText('non-member');
  });
  await expect(panel(page).getByRole('button', { name: 'Make a voter' })).toBeDisabled();
});

test('a leader shuts down', async ({ page }) => {
  const changes = page.getByRole('status', { name: 'Changes in progress' });
  await card(page, first, 'More');
  await expect(page.getByRole('menu')).toBeInViewport();
  await accessible(page, 'a menu that scrolls');
  await choose(page, 'Shut down');
  await expect(changes).toContainText(`Shutting down: n${first}`);
  await playUntil(page, async () => {
    await expect(server(page, first)).toHaveAttribute('data-state', 'down');
  });
  await expect(changes).toBeEmpty();
});

test('a leader with a lease answers reads alone', async ({ page }) => {
  await card(page, first);
  await expect(panel(page).locator('dl div', { hasText: 'Lease' })).toHaveText(/^\d+ ms\s*Lease$/);
  await expect(page.locator('[data-lease]')).toBeVisible();
  await typeRequest(page, 'GET color');
  await panel(page).getByRole('combobox', { name: 'Kind of read' }).selectOption('by lease');
  await panel(page).getByRole('button', { name: 'Send', exact: true }).click();
  await commandField(page).blur();
  await playUntil(page, async () => {
    await expect(panel(page).locator('[data-reply]')).toHaveText('(nil)');
  });
  await panel(page).getByRole('button', { name: 'Why?' }).click();
  await expect(panel(page)).toContainText('by lease');
});
