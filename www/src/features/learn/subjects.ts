/** Describes and opens a subject, whether it is a scenario or a lesson. */
import type { Page } from '../../state/context';
import { lessonEntry } from '../../state/lessons/catalogue';
import type { Subject } from './topics';

export interface NamedSubject extends Subject {
  readonly name: string;
  readonly about: string;
}

/** Adds names and descriptions. Scenarios are left out until the core has listed them. */
export function withNames({ scenarios }: Page, subjects: readonly Subject[]): NamedSubject[] {
  return subjects.flatMap((subject) => {
    const found =
      subject.kind === 'lesson'
        ? lessonEntry(subject.id)
        : scenarios.builtIn.find(({ id }) => id === subject.id);
    return found ? { ...subject, name: found.name, about: found.about } : [];
  });
}

/** Opens a subject. A lesson that is already open goes on where it was. */
export async function openSubject(page: Page, { kind, id }: Subject): Promise<void> {
  const { lessons, panel } = page;
  if (kind === 'scenario') await page.openScenario(id);
  else if (lessons.lesson?.id === id && !lessons.progress?.over) panel.close();
  else await lessons.begin(id);
}
