/** Opens a piece of work from the store, in the run that it belongs to. */
import type { Page } from './context';
import { openSubject } from './course/subjects';
import { RULES } from './rule-texts';
import type { Work } from './work-store.svelte';

export async function continueWork(page: Page, { kind, id = '', origin }: Work): Promise<void> {
  const { scenarios, panel } = page;
  switch (kind) {
    case 'lesson':
      return openSubject(page, { kind, id });
    case 'answers':
      // A saved run of this exercise would have confirmed answers.
      return scenarios.openOrigin(id);
    case 'comparison':
      await scenarios.returnTo(id);
      page.compare.load();
      return page.compare.open();
    case 'scenario':
      await scenarios.returnTo(origin);
      page.editor.load();
      return panel.open('edit');
    case 'exercise':
      await scenarios.returnTo(origin);
      page.draft.load();
      return panel.open('make-exercise');
    case 'rule':
      await scenarios.returnTo(origin);
      for (const { name } of RULES) if (name === id) page.rules.load(name);
      return panel.open('rule');
  }
}
