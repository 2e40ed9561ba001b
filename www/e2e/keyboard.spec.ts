/** Shortcuts work with any layout, and leave an input method its keys. */
import { expect, open, openHome, server, test } from './cluster';

test('a Russian keyboard has the shortcuts, and an input method keeps its Enter', async ({
  page,
}) => {
  const press = (init: KeyboardEventInit) => page.locator('body').dispatchEvent('keydown', init);
  await open(page);
  await page.keyboard.press('2');
  await press({ key: 'с', code: 'KeyC' });
  await expect(server(page, 2)).toHaveAttribute('data-state', 'down');

  await press({ key: 'л', code: 'KeyK', ctrlKey: true });
  const field = page.getByRole('combobox', { name: 'Find anything' });
  await field.fill('Crash n1');
  for (const mark of [{ isComposing: true }, { keyCode: 229 }])
    await field.dispatchEvent('keydown', { key: 'Enter', ...mark });
  await field.fill('Crash n3');
  await field.press('Enter');
  await expect(server(page, 3)).toHaveAttribute('data-state', 'down');
  await expect(server(page, 1)).not.toHaveAttribute('data-state', 'down');

  await openHome(page);
  await press({ key: '?', code: 'Digit7', shiftKey: true });
  await expect(page.getByLabel('Use single-letter shortcuts')).toBeVisible();
});
