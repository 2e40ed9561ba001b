/** Opens a piece of work from the store, in the run that it belongs to. */
import type { Page } from './context';
import { openSubject } from './course/subjects';
import { RULES } from './rule-texts';
import type { StoredWork } from './work-store.svelte';

export async function continueWork(page: Page, work: StoredWork): Promise<void> {
  const { scenarios, panel } = page;
  const { kind, id = '', origin } = work;
  page.work.choose(work);
  switch (kind) {
    case 'lesson':
      if (page.lessons.lesson?.id !== id) await page.lessons.begin(id);
      return;
    case 'story':
      return openSubject(page, { kind: 'scenario', id, terms: [] });
    case 'answers':
      // A saved run of this exercise would have confirmed answers.
      return scenarios.openOrigin(id);
    case 'comparison':
      await scenarios.returnTo(id);
      return page.compare.openStored();
    case 'scenario':
      await scenarios.returnTo(origin);
      page.editor.load();
      return panel.open('edit');
    case 'exercise':
      await scenarios.returnTo(origin);
      page.draft.load();
      return panel.open('make-exercise');
    case 'logs':
      await scenarios.returnTo(origin);
      return page.customLogs.open();
    case 'rule':
      await scenarios.returnTo(origin);
      for (const { name } of RULES) if (name === id) page.rules.load(name);
      return panel.open('rule');
  }
}
