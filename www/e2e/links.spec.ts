/**
 * Links that earlier releases made open at their time, with their content and a notice. Never
 * change the recorded links.
 */
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { storyOfLesson } from '../src/state/lessons/legacy';
import { fromFragment } from '../src/state/share/link';
import { atStep, expect, open, seed, test, title } from './cluster';
import { isAt, type Moment } from './moment';
import { Tab } from './tab';

declare const flotilla: { toml: () => string };

/** Asserts that the run would be saved with each action of the link. */
async function hasActionsOf(page: Page, link: string): Promise<void> {
  const actions = (toml = '') => toml.match(/\bat = "[^"]+", do = "\w+"/g) ?? [];
  const linked = fromFragment(link.slice(link.indexOf('#')))?.toml;
  expect(actions(await page.evaluate(() => flotilla.toml()))).toEqual(actions(linked));
}

interface Golden {
  what: string;
  link: string;
  name: string;
  seed: string;
  time: number;
}
const GOLDEN: Golden[] = JSON.parse(
  await readFile(new URL('../../tests/released/0.1.0/links.json', import.meta.url), 'utf8'),
);
for (const golden of GOLDEN) {
  test(`a link ${golden.what} opens at its time`, async ({ page }) => {
    await open(page, golden.link);
    await isAt(page, golden);
    await expect(title(page)).toHaveText(golden.name);
    expect(await seed(page)).toBe(golden.seed);
    await hasActionsOf(page, golden.link);
  });
}

test('a link with a former eviction policy says which one replaces it', async ({ page }) => {
  const golden = GOLDEN.find(({ what }) => what.startsWith('with settings'));
  await open(page, golden?.link);
  await expect(page.locator('[data-notice]')).toContainText(
    'Flotilla no longer has the eviction policy sieve: this scenario uses s3-fifo.',
  );
});

const IN_A_LESSON =
  '?lesson=figure-8#s1=nVTBbtswDL3rKwifNsAI4iTO2gG5DjvvGgSBYtOJVlnyJDluUOzfR8ru4rhrgPUmUY-Pj6TIStugtJawgUwYWSMdkm_q2DqEh0TIg20Dm5JEvFrBVhBOCD9kFaCRDboZmAw0yjN6kAbQBHeJKHQ1ZGANhM6yoVJnBI_ujI6RJRRO-hN6IsihU8YzsUCNRVDkVVnXcyxS6JwKkd4SxA0xZIhKPOtWpsTnCWkGDn2QLngiGOhhTC8i_bJ3s42iCAyxuhwiBAtm-RWM7UBCLX9aknGBk_Tgg3VYggoxTt36QKhALHWtApnhgiGFAxay9Uj5icK2ROu53GTuZRABh7ZUkJhgpPuOVOY3dVxSLrKgvMZCgrXpIJ7D9vVj9dYgZRxOLOSTHxLOZ6vZ4vOMm-mRQlPPM4HkTQ3O5j4RxpbEv4FcyOjB560AeOFKEyifz2ufpFBavjVtoHOhFQllrhSe8MIPByv55Sx1G_-TITUJ_E5HTI-3TNQixQHJcnS2bWLgLTEudilslymsUsh3uylH_hE1VJ6pmPVYTPw-dONiMNEtNsvyMVh5q2XAKzyfwr_c4f4v8GICXtyU8IRST9KaIIZReD-z9fxxBPfadvtS-SeyVPQdaBbJJf_rvbzrXcRuVM7WfS9ojjawmrpkd_VNE16v7lZ-Al_frc3o9d-JvpfnyPGN4Ek7H67QI958Ttpn48_Jbjshto426k7IpqGZ3PP08z7ixaxMpdXxFPb9W28U257P73i19LwiqBqHlZ3TQIstPjc0_cRqfEd7hWc9uJaW7K9W6tcL7e6Slupwi5PCMV6A5V1nRvwB&t=1650817&n=332&l=vZXBbsIwDIbfxeduSkBjVV5jV3PYGAMkcKfBtAPqu892myxpaKpxqDjQpv_vxE7i7wqHd3DwoSR4qKECXr2zFZw4P8f31VZmzYM61xncFeyjkb_Nvjlstio975sfAicztW0Fb9sdN2bRmE4qGbBwZa0xhuWX7Se4pa1Z2wfziidT2-egWC5YsZhQsOTrW6fjp13zenzRHSxYKrg0p6MkHZESqUclBlYiIHla8rP8aC5iIs2ITKT5mIk0FzSRpqjpNzWQk6uu6ERhp3wJ9OST8IdPpNARsAMo-raAAi15y6mF2hnkm-cWKkZRmkUSUkkah_QslbEJmA4CMU7vXRtX78bShKtRRD1l8h4BKDF0cI0cfZOPPNJjBx6BZmGW_zuEJKlDSRo5hCh5vpmsv0rFlJWbkSfgSMbGwFsOwfBVc07fgU_4W1xuXgmFcHGHMs9qunKJZKQC4wVI3HkS2QGoYz2jOTnmgc3-mKt7jYTUAZpvd0ZopFuIVo-HtPaybgZuoQHT3BO0ebCyRzXHT1nNjSaCNVJCa6Qc1-E6IkHb_gI';

test('a link into a replaced lesson opens at its time, and offers the story', async ({ page }) => {
  await open(page, IN_A_LESSON);
  await isAt(page, { time: 1_650_817 });
  await page.getByRole('button', { name: 'Open the story' }).click();
  await expect(title(page)).toHaveText('An entry from an older term');
  await expect(page.locator('[data-notice]')).toHaveCount(0);
});

test('the address of a replaced lesson opens its subject in the story', async ({ page }) => {
  await open(page, '?lesson=snapshots');
  await atStep(page, 6);
  await expect(title(page)).toHaveText('A follower catches up');
});

interface Link extends Moment {
  what: string;
  link: string;
  lesson?: string;
}
const released = (path: string): URL => new URL(`../../tests/released/${path}`, import.meta.url);

for (const [release, summary] of [
  ['0.2.0', 'lacks connections'],
  ['0.3.0', '83 commands from 6 connections'],
  ['0.4.0', '218 commands from 4 connections'],
  ['0.5.0', '271 commands from 6 connections'],
  ['0.6.0', '210 commands from 9 connections'],
  ['0.7.0', '178 commands from 6 connections'],
  ['0.8.0', '149 commands from 6 connections'],
  ['0.9.0', '85 commands from 7 connections'],
  ['0.10.0', '64 commands from 7 connections'],
] as const) {
  const links: Link[] = JSON.parse(await readFile(released(`${release}/links.json`), 'utf8'));
  for (const { what, link, lesson, ...moment } of links) {
    test(`a link of ${release} ${what} opens at its time`, async ({ page }) => {
      await open(page, link);
      await isAt(page, moment);
      if (lesson && storyOfLesson(lesson))
        await expect(page.getByText('Open the story')).toBeVisible();
      else if (lesson) await expect(page.locator(`[data-lesson="${lesson}"]`)).toBeVisible();
      await hasActionsOf(page, link);
    });
  }

  test(`a recording of ${release} opens with its three servers`, async ({ page }) => {
    const buffer = await readFile(released(`${release}/cluster.flotilla`));
    page.on('filechooser', () => undefined);
    await open(page);
    const before = (await title(page).textContent()) ?? '';
    const chooser = page.waitForEvent('filechooser');
    await page.keyboard.press('Control+o');
    const mimeType = 'application/octet-stream';
    await (await chooser).setFiles({ name: 'cluster.flotilla', mimeType, buffer });
    await expect(title(page)).not.toHaveText(before);
    await expect(page.getByRole('region', { name: 'Incidents' })).toContainText(summary);
    await expect(title(page)).toHaveText('Observed recording');
    await page.keyboard.press('v');
    await expect(page.locator('[data-node]')).toHaveCount(3);
    await expect(page.getByRole('button', { name: /^(What if…|Why\?)$/ })).toHaveCount(0);
  });
}

for (const release of ['0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0', '0.10.0']) {
  test(`a link of ${release} to a comparison has all its runs`, async ({ page }) => {
    const comparison = JSON.parse(await readFile(released(`${release}/comparison.json`), 'utf8'));
    await Tab.show(page, `./${comparison.link}`);
    // A ready-made question may fold this measure.
    await page.getByText(/more measures/).click();
    const waits = page.getByRole('listitem', { name: 'Longest wait' });
    // On a busy machine, all 40 runs may take longer than an assertion waits.
    await waits.getByRole('button').nth(39).waitFor();
    await hasActionsOf(page, comparison.link);
  });

  test(`a link of ${release} to a trace ends with the same failure`, async ({ page }) => {
    const { failure } = JSON.parse(
      await readFile(released(`${release}/traces/failure.json`), 'utf8'),
    );
    await open(page, new URL(failure.link).hash);
    await expect(title(page)).toHaveText('python3 raft.py, run 7');
    const current = page.locator('[aria-current="step"]');
    await expect(current).toContainText('n2 leads term 1');
    await page.keyboard.press('End');
    await expect(current).toContainText('n2 counts entry 1 as stored on n3');
  });
}
